import Access
import S3Protocol
import StorageWire

/// Operations of IAM on users with their access keys, groups and roles.
extension ServiceRequest {
    private static let sessionLengths: ClosedRange<UInt64> = 3600...43_200
    private static let longestDescription = 1000

    func listAll(_ kind: PrincipalKind) throws(ServiceError) {
        try allow(on: kind.arn(place.account, path: UserFile.User.root, name: []))
        let prefix = optional("PathPrefix") ?? UserFile.User.root
        let all = users.principals(kind, of: place.account)
        try list("\(kind.noun)s", all.filter { !$0.isRoot && $0.path.starts(with: prefix) })
    }

    func get(_ kind: PrincipalKind) throws(ServiceError) {
        let found = try subject(kind, orCaller: kind == .user)
        answer { $0.add(found) }
    }

    func create(_ kind: PrincipalKind) throws(ServiceError) {
        let entry = try newEntry(kind)
        guard kind == .role else { return add(entry) { _ in } respond: { $0.add($1) } }
        let (document, trust) = try trust("AssumeRolePolicyDocument")
        let terms = RoleTerms(
            trust: document, longestSession: try longestSession() ?? Self.sessionLengths.lowerBound,
            description: try description() ?? [])
        check(trust) { [self] in add(entry) { $0.terms = terms } respond: { $0.add($1) } }
    }

    /// A user, group, role or managed policy that the caller may create.
    struct NewEntry {
        let kind: PrincipalKind
        let name, path, key: [UInt8]
    }

    func newEntry(_ kind: PrincipalKind) throws(ServiceError) -> NewEntry {
        let account = place.account
        let name = try required(kind.field)
        let path = optional("Path") ?? UserFile.User.root
        try allow(on: kind.arn(account, path: path, name: name))
        try refuse("PermissionsBoundary", "Tags.member.1.Key")
        guard users.principals(kind, of: account).count < kind.quota else {
            let plural = kind == .policy ? "managed policies" : "\(kind.rawValue)s"
            throw ServiceError("LimitExceeded", 409, "An account has \(kind.quota) \(plural) at most.")
        }
        // Nobody knows it: it is no use until somebody sets another one.
        guard let key = try? RandomBytes.makeKeyText() else { throw ServiceError(.badKey) }
        return NewEntry(kind: kind, name: name, path: path, key: key)
    }

    func add(
        _ entry: NewEntry, fill: @escaping @Sendable (inout UserFile.User) -> Void,
        respond: @escaping (inout XMLWriter, UserFile.User) -> Void
    ) {
        let (account, kind, name) = (place.account, entry.kind, entry.name)
        let isOfProject = s3.signer?.isOfProject ?? false
        let now = gateway.timestamps.wallTicks()
        edit { users throws(UserFile.Failure) in
            guard users.principal(kind, name, of: account) == nil else { throw .userExists }
            try users.add(kind, account: account, name: name, key: entry.key, roles: [], now: now)
            try users.setPath(entry.path, account: account, name: kind.name(name), now: now)
            try users.change(account, kind.name(name), now: now) { made throws(UserFile.Failure) in
                made.isOfProject = isOfProject
                fill(&made)
            }
            return try users.user(account, kind.name(name))
        } _: { xml, made in
            respond(&xml, made)
        }
    }

    func rename(_ kind: PrincipalKind, to field: StaticString) throws(ServiceError) {
        let old = try subject(kind, changes: true)
        let path = optional("NewPath")
        let name = optional(field) ?? old.shortName
        try allow(on: kind.arn(old.account, path: path ?? old.path, name: name))
        let now = gateway.timestamps.wallTicks()
        edit { users throws(UserFile.Failure) in
            guard users.principal(kind, name, of: old.account)?.name ?? old.name == old.name else { throw .userExists }
            if let path { try users.setPath(path, account: old.account, name: old.name, now: now) }
            if name != old.shortName { try users.rename(account: old.account, name: old.name, to: name, now: now) }
        }
    }

    func delete(_ kind: PrincipalKind) throws(ServiceError) {
        let old = try subject(kind, changes: true)
        // A user leaves his groups with that.
        let members = kind == .group ? members(of: old) : []
        guard old.accessKeys.isEmpty, old.policies.isEmpty, attachedPolicies(of: old).isEmpty, members.isEmpty else {
            throw ServiceError(
                "DeleteConflict", 409,
                "The \(kind.rawValue) still has access keys, policies or members: remove them first.")
        }
        let now = gateway.timestamps.wallTicks()
        edit { users throws(UserFile.Failure) in try users.remove(account: old.account, name: old.name, now: now) }
    }

    // MARK: Groups

    func members(of group: UserFile.User) -> [UserFile.User] {
        let id = group.id
        return users.principals(.user, of: group.account).filter { $0.groups.contains(id) }
    }

    func getGroup() throws(ServiceError) {
        let group = try subject(.group)
        try list("Users", members(of: group), of: group, by: \.name) { $0.addFields(of: $1) }
    }

    func setMembership(_ isMember: Bool) throws(ServiceError) {
        let group = try subject(.group)
        let id = group.id
        guard let user = users.principal(.user, try required("UserName"), of: place.account), !user.isRoot else {
            throw PrincipalKind.user.missing
        }
        try expectMayChange([group, user])
        change(user) { user throws(UserFile.Failure) in
            user.groups = user.groups.filter { $0 != id } + (isMember ? [id] : [])
            guard user.groups.count <= UserFile.User.maximumGroups else { throw .tooManyGroups }
        }
    }

    // MARK: Roles

    func updateRole() throws(ServiceError) {
        let role = try subject(.role, changes: true)
        let (seconds, text) = (try longestSession(), try description())
        change(role) { role throws(UserFile.Failure) in
            if let seconds { role.terms?.longestSession = seconds }
            if let text { role.terms?.description = text }
        }
    }

    func updateTrust() throws(ServiceError) {
        let role = try subject(.role, changes: true)
        let (document, trust) = try trust("PolicyDocument")
        check(trust) { [self] in change(role) { role throws(UserFile.Failure) in role.terms?.trust = document } }
    }

    private func trust(_ field: StaticString) throws(ServiceError) -> (document: [UInt8], policy: TrustPolicy) {
        let document = TrustPolicy.storedText(try required(field))
        do throws(S3Error) {
            let policy = try TrustPolicy(document)
            for provider in policy.providers where registeredProvider(provider) == nil {
                let shown = SavedText.quoted(provider.arn)
                throw S3Error(.malformedPolicy, "Invalid principal in policy: this account has no provider \(shown)")
            }
            return (document, policy)
        } catch { throw ServiceError(error) }
    }

    private func longestSession() throws(ServiceError) -> UInt64? {
        try number("MaxSessionDuration", in: Self.sessionLengths)
    }

    func description() throws(ServiceError) -> [UInt8]? {
        guard let text = optional("Description") else { return nil }
        guard text.count <= Self.longestDescription, text.isUTF8,
            text.allSatisfy({ $0 >= 32 || [9, 10, 13].contains($0) })
        else { throw .invalid("Description is a text of \(Self.longestDescription) bytes at most.") }
        return text
    }

    // MARK: Access keys

    func performForKey() throws(ServiceError) {
        let user = try subject(.user, changes: action != "ListAccessKeys", orCaller: true)
        let now = gateway.timestamps.wallTicks()
        switch action {
        case "ListAccessKeys":
            return try list("AccessKeyMetadata", user.accessKeys, by: \.id) { $0.addFields(of: $1, user: user.name) }
        case "CreateAccessKey":
            return edit { users throws(UserFile.Failure) in
                try users.addAccessKey(account: user.account, name: user.name, now: now)
            } _: { xml, pair in
                xml.add("AccessKey") { xml in
                    xml.addFields(of: pair, user: user.name)
                    xml.add("SecretAccessKey", pair.secret)
                }
            }
        default: break
        }
        let id = try required("AccessKeyId")
        guard action == "UpdateAccessKey" else {
            return edit { users throws(UserFile.Failure) in
                try users.removeAccessKey(id, account: user.account, name: user.name, now: now)
            }
        }
        let status = self["Status"]
        guard status == "Active" || status == "Inactive" else { throw .invalid("Status is Active or Inactive.") }
        edit { users throws(UserFile.Failure) in
            try users.setAccessKey(
                id, isActive: status == "Active", account: user.account, name: user.name, now: now)
        }
    }
}

extension XMLWriter {
    mutating func add(_ principal: UserFile.User) { add(named: principal.kind.noun) { $0.addFields(of: principal) } }

    mutating func addFields(of principal: UserFile.User) {
        add("Path", principal.path)
        add(principal.kind.field, principal.shortName)
        add(principal.kind.noun + "Id", principal.id)
        add("Arn", principal.arn)
        add("CreateDate", SwiftTimestamp.s3(principal.created))
        guard let terms = principal.terms else { return }
        add("AssumeRolePolicyDocument", PercentEncoding.encoded(terms.trust))
        add("MaxSessionDuration", terms.longestSession)
        if !terms.description.isEmpty { add("Description", terms.description) }
    }

    fileprivate mutating func addFields(of pair: AccessKey, user: [UInt8]) {
        add("UserName", user)
        add("AccessKeyId", pair.id)
        add("Status", pair.isActive ? "Active" : "Inactive")
        add("CreateDate", SwiftTimestamp.s3(pair.created))
    }
}
