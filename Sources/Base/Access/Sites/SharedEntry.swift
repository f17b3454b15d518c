/// An entry of the users file, as both sites of a link name it. The name stays when a user or a group is renamed.
///
///     mark switch-4f1c…         policy photos readers        group photos RFID…        user photos ann 1700…
package struct SharedEntry: Hashable, Sendable {
    /// In the order in which they are copied: what restricts comes before what it restricts.
    private enum Kind: String, CaseIterable {
        case mark, policy, group, user
    }

    package let name: String
    private let kind: Kind
    private let account: [UInt8]
    /// A group's id, or else the entry's first name.
    private let key: [UInt8]
    /// Tells a user or a role from namesakes; `nil` for an administrator.
    private let created: UInt64?

    /// Stands for the marks that disable administrators, whose names differ between sites.
    private static let ownSwitches = UserFile.User.administrators.map { Array("switch:".utf8) + $0 }

    private init(_ kind: Kind, _ account: [UInt8], _ key: [UInt8], created: UInt64? = nil) {
        self.kind = kind
        self.account = account
        self.key = key
        self.created = created
        let words = [account, key].map { PercentEncoding.encoded($0).siteText }
        name = ([kind.rawValue] + words + [created].compactMap { $0.map { "\($0)" } }).joined(separator: " ")
    }

    package init?(name: String) {
        let words = name.utf8.split(separator: 32).map { PercentEncoding.decoded($0) }
        guard 3...4 ~= words.count, let kind = Kind(rawValue: words[0].siteText), UserFile.isName(words[1]),
            (kind == .mark) == (words[1] == UserFile.revocationAccount)
        else { return nil }
        self.init(kind, words[1], words[2], created: words.dropFirst(3).first.flatMap { UInt64($0.siteText) })
        guard self.name == name else { return nil }
    }

    /// `nil` for what stays at its site: suspensions, sign-outs, and the file's own notes.
    init?(_ user: UserFile.User, in file: UserFile) {
        guard !UserFile.isSuspension(user), user.account != FreedNames.account else { return nil }
        guard user.account != UserFile.revocationAccount else {
            let name = user.shortName
            guard name.starts(with: "id-".utf8) || name.starts(with: "switch-".utf8) else { return nil }
            let own = Self.ownSwitches.first { Self(.mark, user.account, $0).markName(in: file) == name }
            self.init(.mark, user.account, own ?? name)
            return
        }
        switch user.kind {
        case .policy: self.init(.policy, user.account, user.shortName)
        case .group: self.init(.group, user.account, user.id)
        case .user, .role, .provider:
            guard !user.isOwnAdministrator else {
                self.init(.user, user.account, user.name)
                return
            }
            self.init(.user, user.account, user.site?.origin ?? user.name, created: user.created)
        }
    }

    package var rank: Int { Kind.allCases.firstIndex(of: kind) ?? 0 }

    /// For people: `user photos:ann`.
    package func title(_ record: SiteRecord) -> String {
        let name = record["name"] ?? (kind == .policy ? PrincipalKind.policy.name(key) : key)
        let noun = kind == .mark ? "revocation" : PrincipalKind(of: name).rawValue
        return
            "\(noun) \(account.siteText):\(name.split(separator: UInt8(ascii: "/")).last.map(Array.init)?.siteText ?? "")"
    }

    private var isAdministrator: Bool { kind == .user && created == nil }

    /// Links end when the time of such a mark changes, so it is not rewritten for a token.
    private var isRevokedID: Bool { kind == .mark && key.starts(with: "id-".utf8) }

    private func qualified(_ name: [UInt8]) -> [UInt8] { account + [UInt8(ascii: ":")] + name }

    private func markName(in file: UserFile) -> [UInt8]? {
        guard Self.ownSwitches.contains(key) else { return key }
        return file[Array(key.dropFirst("switch:".utf8.count))].map(UserLocks.switchName)
    }

    // MARK: Reading

    func find(in file: UserFile) -> UserFile.User? {
        let candidates: [UserFile.User?] =
            switch kind {
            case .mark: [markName(in: file).flatMap(file.mark)]
            case .policy: [file[qualified(PrincipalKind.policy.name(key))]]
            case .group: [file.principal(id: key)]
            case .user: [file[qualified(key)]] + file.index.names(with: .origin(key), in: account).map { file[$0] }
            }
        return candidates.compactMap { $0 }.filter { SharedEntry($0, in: file) == self }.max { $0.changed < $1.changed }
    }

    func fields(of user: UserFile.User) -> SiteFields { kind == .mark ? ["mark": user.key] : user.siteFields }

    /// - Parameters:
    ///   - record: tells its tombstone from that of a namesake.
    ///   - names: those that it has had here.
    package func state(in file: UserFile, _ record: SiteRecord = SiteRecord(), names: [[UInt8]] = []) -> SiteState {
        guard let user = find(in: file) else { return absence(in: file, record, names) }
        var state = SiteState(fields(of: user))
        state.token = user.site?.token
        state.edits = user.siteEdits
        state.mayDeny = { [self] field, value in
            var holder = blank
            holder.set(siteFields: [field: value])
            // A group that this site lacks may deny anything.
            return file.hasDenials(holder) || file.groups(of: holder).count < holder.groups.count
                || holder.versions != nil || holder.terms != nil
        }
        state.carriesToken = !isRevokedID
        state.stamp = Int(user.changed)
        state.time = state.stamp
        if kind == .policy || kind == .mark || isAdministrator { state.birth = Int(user.created) }
        return state
    }

    private func absence(in file: UserFile, _ record: SiteRecord, _ names: [[UInt8]]) -> SiteState {
        // A site can be without its administrator. The other then keeps its own, without the shared keys.
        var state = SiteState(isAdministrator ? [:] : nil)
        state.carriesToken = !isAdministrator && !isRevokedID
        guard kind != .mark else { return state }
        let first = kind == .policy ? PrincipalKind.policy.name(key) : key
        let name = qualified(names.first ?? record["name"] ?? first)
        if let entry = file.entries[name] {
            state.stamp = Int(entry.user.changed)
            state.isCertain = entry.isRemoved && kind == .policy
        } else if let mark = file.freed[UserFile.bucket(of: name)], !mark.keeps(name), !isAdministrator {
            state.stamp = Int(mark.horizon)
        }
        if kind != .policy, let created = created ?? record["created"].flatMap({ UInt64($0.siteText) }) {
            let known = (names + [record["name"] ?? first, first]).compactMap { file.entries[qualified($0)] }
            state.isFinal = known.contains { $0.isRemoved && $0.user.created == created }
        }
        state.time = state.stamp
        if isAdministrator { state.birth = state.stamp }
        return state
    }

    /// The groups and policies that the fields name, and that this site lacks.
    package func missingParts(of fields: SiteFields, in file: UserFile) -> [SharedEntry] {
        var user = blank
        user.set(siteFields: fields)
        let parts =
            user.groups.map { Self(.group, account, $0) } + user.attachedCustom.map { Self(.policy, account, $0) }
        return parts.filter { $0.find(in: file) == nil }
    }

    // MARK: Writing

    private var blank: UserFile.User {
        UserFile.User(account: account, name: [], roles: [], created: 0, changed: 0, generation: 0, key: [])
    }

    /// What this site can have of the fields, and why that is not all. Without fields, it cannot have the entry.
    ///
    /// - Parameter isWaiting: whether a group or policy, which may deny something, has not arrived.
    package func fit(_ fields: SiteFields, into file: UserFile, isWaiting: Bool) -> (
        fields: SiteFields?, problem: String?
    ) {
        guard kind != .mark else { return (markName(in: file) == nil ? nil : fields, nil) }
        let present = find(in: file)
        guard present != nil || !isAdministrator else { return ([:], nil) }
        var (user, problem) = (present ?? blank, String?.none)
        user.set(siteFields: fields.filter { $0.key != "held" })
        if let other = file.principal(user.kind, user.shortName, of: account), other != present,
            user.name != present?.name
        {
            problem = "this site has another \(user.kind.rawValue) of that name. Delete one of them"
            guard let present else { return (nil, problem) }
            user.name = present.name
        }
        // The keys that are here come first, so that none of them is pushed out.
        let wanted = user.accessKeys
        func isHere(_ pair: AccessKey) -> Bool {
            present?.accessKeys.contains { ($0.id, $0.secret) == (pair.id, pair.secret) } == true
        }
        user.accessKeys = []
        for pair in wanted.filter(isHere) + wanted.filter({ !isHere($0) }) {
            let isTaken = file.owners[pair.id].map { $0 != present?.qualifiedName } ?? false
            let isFree = !isTaken && !user.accessKeys.contains { $0.id == pair.id }
            user.accessKeys.append(pair)
            guard !isFree || !user.keysFit else { continue }
            user.accessKeys.removeLast()
            problem =
                "the access key \(pair.id.siteText) "
                + (isFree ? "is one too many" : "has another owner or secret here")
        }
        var room = NamedPolicy.limit - CommonPolicy.denyingAll.count
        let isTooLong = user.policies.reduce(0) { $0 + $1.document.count } > (isWaiting ? room : NamedPolicy.limit)
        if isWaiting || isTooLong {
            user.policies = user.policies.filter { policy in
                room -= policy.document.count
                return room >= 0
            }
            user.policies.append(UserFile.User.heldPolicy)
            problem =
                "everything is denied to it, because "
                + (isWaiting
                    ? "one of its groups or policies has not arrived" : "its inline policies are too long together")
        }
        return (user.siteFields, problem)
    }

    /// Returns false, and changes nothing, unless the entry is still in that state.
    ///
    /// - Parameter now: in 10-microsecond ticks since 1970.
    package func apply(_ write: SiteWrite, over state: SiteState, to file: inout UserFile, now: UInt64)
        throws(UserFile.Failure) -> Bool
    {
        let present = find(in: file)
        guard present.map({ Int($0.changed) }) == (state.fields == nil ? nil : state.stamp) else { return false }
        // It may have arrived from another node, and been deleted, since it was read.
        var record = SiteRecord()
        record.registers = (write.fields ?? [:]).mapValues { SiteRecord.Register(value: $0) }
        guard present != nil || !absence(in: file, record, []).isFinal else { return false }
        let changed = write.stamp.map { UInt64(clamping: $0 + write.attempt) }
        return try store(write.fields, token: write.token, changed: changed, in: &file, now: now)
    }

    /// Returns false if its name is taken.
    ///
    /// - Parameter changed: `nil` for the present time.
    func store(_ fields: SiteFields?, token: String?, changed: UInt64?, in file: inout UserFile, now: UInt64)
        throws(UserFile.Failure) -> Bool
    {
        let present = find(in: file)
        guard let fields else {
            if let present, !isAdministrator { try file.remove(account: account, name: present.name, now: now) }
            return true
        }
        var user = present ?? blank
        if kind != .mark {
            user.set(siteFields: fields)
        } else if let name = markName(in: file) {
            (user.name, user.key, user.roles) = (PrincipalKind.group.name(name), fields["mark"] ?? [], .service)
            if present == nil { user.created = now }
        }
        user.site = token.map { .init(token: $0, origin: kind == .user ? key : user.name) } ?? user.site
        if token == nil, kind == .user, user.name != key { user.site = .init(token: "-", origin: key) }
        let isSameName = user.name == present?.name
        guard isSameName || file[user.qualifiedName] == nil else { return false }
        guard SharedEntry(user, in: file) == self else { throw .badName }
        if let present, !isSameName {
            try file.remove(account: account, name: present.name, forwardingTo: user.name, now: now)
        }
        let keepsTokens = present?.key == user.key && present?.roles == user.roles
        user.changed = file.time(max(now, changed ?? 0), of: user.qualifiedName)
        // This node may only be lagging, and a client's later change on another must win.
        if let changed, isSameName || changed > file.entries[user.qualifiedName]?.user.changed ?? 0 {
            let freed = file.freed[UserFile.bucket(of: user.qualifiedName)]
            user.changed = max(changed, freed.flatMap { $0.keeps(user.qualifiedName) ? nil : $0.horizon } ?? 0)
        }
        user.siteEdits = changed == nil ? SiteEdit.all(afterWriting: user, to: file) : []
        try file.putChecked(user, keepsTokens: keepsTokens)
        // Disabling ends tokens and sessions for good, and those are each site's own.
        if kind == .mark, !keepsTokens,
            let locked = file.list.first(where: {
                user.key.elementsEqual("off".utf8) && UserLocks.switchName(of: $0) == user.shortName
            })
        {
            try file.write(locked, isRemoved: false, now: now)
        }
        return true
    }
}

extension UserFile {
    /// Adds an entry with its own time, after checking that every node can read it.
    fileprivate mutating func putChecked(_ given: User, keepsTokens: Bool) throws(Failure) {
        var user = given
        guard entries[user.qualifiedName] != nil || entries.count < Self.maximumEntries else { throw .tooManyUsers }
        let line: [UInt8]
        do {
            if !keepsTokens { user.generation = try RandomBytes.makeUInt64() }
            line = try UserEntry(user, isRemoved: false, box: box).line
        } catch {
            throw .cryptography(error)
        }
        let entry = try UserEntry(parsing: line[...], number: 1, box: box)
        guard entry.user.siteFields == user.siteFields else { throw .badKey }
        put(entry)
    }
}
