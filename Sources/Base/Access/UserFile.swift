/// The v1 users: a small text file that the command line edits and every proxy reads.
///
///     ringfort-users 8
///     log 5d0e...
///     test:tester .admin 1f0c... 170000000000000 170000000000000 <sealed key>
///     test:gone removed 90be... 170000000000000 170000100000000 <sealed nothing>
///
/// Each name is a register of its own: the newest line counts, whichever node it was written on, and a removed user leaves a line that says
/// so. See `Documentation/formats/users.md`.
package struct UserFile: Sendable {
    /// One user; or a group or a role, by its `kind`.
    package struct User: Sendable, Equatable {
        package var account: [UInt8]
        package var name: [UInt8]
        package var roles: UserRoles
        /// 10-microsecond ticks since 1970.
        package var created: UInt64
        /// The same; above the change before, whatever the clock says.
        package var changed: UInt64
        /// Drawn anew with every change; tokens of older generations are void.
        package var generation: UInt64
        /// The secret key: S3 signatures need it back.
        package var key: [UInt8]
        /// Pairs of the user's own, in the order in which they were made.
        package var accessKeys: [AccessKey] = []
        package var policies: [NamedPolicy] = []
        /// Where he stands among the users of the account, as AWS has it; it gives him nothing.
        package var path = Self.root
        /// They count as his own do.
        package var attached: [ManagedPolicy] = []
        /// The names of the account's own managed policies that are attached.
        package var attachedCustom: [[UInt8]] = []
        /// The ids of those that he is in.
        package var groups: [[UInt8]] = []
        /// Of a role.
        package var terms: RoleTerms?
        /// Of an OpenID Connect provider.
        package var provider: WebIdentityProvider?
        /// Of a customer managed policy.
        package var versions: PolicyVersions?
        /// Whether a project of the identity service has created it.
        package var isOfProject = false
        /// See `setMaker(_:ofKey:)`.
        var makers: [[UInt8]: CredentialChain] = [:]
        var site: SiteMark?
        /// Oldest first.
        var siteEdits: [SiteEdit] = []

        package static let root = [UInt8(ascii: "/")]

        /// `account:name`
        package var qualifiedName: [UInt8] {
            account + [UInt8(ascii: ":")] + name
        }

        /// What requests of this user may do.
        package var identity: Identity {
            var identity = Identity.user(account: account, name: name, roles: roles)
            if isOfProject {
                // Swift's ACLs mean the project's members, and any of them could choose this name.
                identity.groups = []
                identity.memberships = []
            }
            return identity
        }
    }

    /// Why a file or a change was refused.
    package enum Failure: Error, Equatable, CustomStringConvertible {
        case notAUserFile
        /// Of another version than this program knows.
        case unknownVersion(Int)
        case damagedLine(Int)
        /// A sealed key that this cluster key does not open, or that belongs to another line.
        case wrongClusterKey(line: Int)
        case tooManyUsers
        case tooLarge
        case badName
        case badKey
        case userExists
        case noSuchUser
        case tooManyAccessKeys
        case noSuchAccessKey
        case badPolicy
        case tooManyPolicies
        case noSuchPolicy
        case tooManyGroups
        case noSuchVersion
        /// These two have the message for the user.
        case limit(String)
        case inUse(String)
        case cryptography(CryptographyError)

        package var description: String {
            switch self {
            case .notAUserFile: "not a users file"
            case .unknownVersion(let found):
                "the users file has format \(found), and this program knows \(UserFile.version): \(found > UserFile.version ? "a newer" : "an older") ringfort wrote it. Start that one"
            case .damagedLine(let line): "line \(line) is damaged"
            case .wrongClusterKey(let line): "the key in line \(line) belongs to another cluster or user"
            case .tooManyUsers: "there are \(UserFile.maximumUsers) users at most, recently removed ones included"
            case .tooLarge: "the users file is too large"
            case .badName:
                "a name of a user, group, role or policy has 1 to \(UserFile.maximumNameLength) bytes, no blanks, "
                    + "none of :,/% and no leading period"
            case .badKey: "not a key: 1 to \(UserFile.maximumKeyLength) printable characters"
            case .userExists: "there is such a user"
            case .noSuchUser: "there is no such user"
            case .tooManyAccessKeys: "a user has \(User.maximumAccessKeys) access keys at most: remove one first"
            case .noSuchAccessKey: "the user has no such access key"
            case .badPolicy:
                "a policy has a name of up to \(NamedPolicy.longestName) letters, digits and +=,.@_-, and up to \(NamedPolicy.limit) bytes"
            case .tooManyPolicies: "the policies of a user have \(NamedPolicy.limit) bytes together at most"
            case .noSuchPolicy: "the user has no such policy"
            case .tooManyGroups: "a user is in \(User.maximumGroups) groups at most"
            case .noSuchVersion: "the policy has no such version"
            case .limit(let message), .inUse(let message): message
            case .cryptography(let error): "\(error)"
            }
        }
    }

    /// Names that may be added, removed ones included.
    package static let maximumUsers = 100_000
    /// Names that are read: two nodes may have added their last ones at the same moment, and both have to end with all of them.
    static let maximumEntries = 2 * maximumUsers
    package static let maximumFileSize = 64 << 20
    /// Of all entries in a file with appended changes. The excess is for denials and other nodes' entries.
    package static let maxStoredBytes = 3 * maximumFileSize
    /// The same with the changes that have been superseded.
    package static let maxFileLength = maxStoredBytes / 2 * 3 + UserLog.minGarbage
    package static let maximumNameLength = 128
    package static let maximumKeyLength = 256
    /// Units of `User.created` and `changed` in a second.
    package static let ticksPerSecond: UInt64 = 100_000
    /// No time is above it, so that there is always a later one.
    static let maximumTime: UInt64 = 1 << 60

    let box: SealedBox
    /// Tells this cluster's `SiteIdentities` from those of other sites.
    let siteName: [UInt8]
    /// What the limits of additions derive from. Tests lower it.
    var capacity = (names: UserFile.maximumUsers, bytes: UserFile.maximumFileSize)
    /// By qualified name.
    private(set) var entries = ByteTree<UserEntry>()
    /// Qualified names by their own ids, and those of their access keys.
    private(set) var owners = ByteTree<[UInt8]>()
    private(set) var index = UserIndex()
    private(set) var history = UserHistory()
    /// By bucket.
    private(set) var freed = [FreedNames?](repeating: nil, count: UserFile.bucketCount)
    /// The latest removal in each bucket. A mark that frees it can be on its way, and must not cover a new entry.
    private var removals = [UInt64](repeating: 0, count: UserFile.bucketCount)
    /// Where the reading of the file has ended; `nil` after any other change.
    var log: UserLog?
    /// The names that have changed since `UserStore` set it.
    var unsaved: Set<[UInt8]>?
    /// A digest for each bucket of names: equal where two nodes know the same.
    package private(set) var digests = [UInt64](repeating: 0, count: UserFile.bucketCount)

    /// No users yet.
    package init(clusterKey: ClusterKey) {
        box = SealedBox(key: clusterKey.derive("users file"))
        siteName = ByteText.hex(Array(clusterKey.derive("site name").prefix(8)))
    }

    /// All users by name.
    package var list: [User] {
        entries.values.filter { !$0.isRemoved && $0.user.kind == .user }.map(\.user)
    }

    /// Whether nobody is known, not even a user that was removed.
    package var isEmpty: Bool { entries.isEmpty }

    /// The user of this `account:name`.
    package subscript(qualifiedName: [UInt8]) -> User? {
        entries[qualifiedName].flatMap { $0.isRemoved ? nil : $0.user }
    }

    /// The user, group or role of this `id`.
    package func principal(id: [UInt8]) -> User? {
        owners[id].flatMap { entries[$0] }.flatMap { $0.id == id && !$0.isRemoved ? $0.user : nil }
    }

    /// The user who signs with an id, and with which secret: `account:name` with the user's key, or one of his access keys.
    package func signer(_ id: [UInt8]) -> (user: User, secret: [UInt8])? {
        guard !id.contains(UInt8(ascii: ":")) else { return self[id].flatMap { $0.kind == .user ? ($0, $0.key) : nil } }
        guard let user = owners[id].flatMap({ self[$0] }), user.kind == .user,
            let pair = user.accessKeys.first(where: { $0.id == id && $0.isActive })
        else { return nil }
        return (user, pair.secret)
    }

    // MARK: Changing

    /// Adds a user whose name is not taken.
    /// - Parameter now: 10-microsecond ticks since 1970.
    package mutating func add(
        _ kind: PrincipalKind = .user, account: [UInt8], name: [UInt8], key: [UInt8], roles: UserRoles, now: UInt64
    ) throws(Failure) {
        guard Self.isName(account), Self.isName(name) else { throw .badName }
        guard Self.isKey(key) else { throw .badKey }
        var user = User(
            account: account, name: kind.name(name), roles: roles, created: 0, changed: 0, generation: 0, key: key)
        let known = entries[user.qualifiedName]
        guard known?.isRemoved ?? true else { throw .userExists }
        // A file without free names must not keep an account from being suspended.
        let isMark = Self.isSuspension(user) || account == Self.revocationAccount
        let maxNames = isMark ? capacity.names / 2 * 3 : capacity.names
        guard known != nil || entries.count < maxNames else { throw .tooManyUsers }
        user.created = time(now, of: user.qualifiedName)
        // A user's id derives from this time, which stands still while the clock is behind a removal.
        while kind == .user, !user.isRoot, user.created > now, user.created < Self.maximumTime, owners[user.id] != nil {
            user.created += 1
        }
        try write(user, isRemoved: false, now: user.created)
    }

    /// Removes a user. What stays says so to nodes that still have the user.
    /// - Parameter now: 10-microsecond ticks since 1970.
    /// - Parameter successor: the name that the user has got instead.
    package mutating func remove(
        account: [UInt8], name: [UInt8], forwardingTo successor: [UInt8]? = nil, now: UInt64
    ) throws(Failure) {
        let old = try user(account, name)
        let key = successor.map { Forwarding(base: old.changed, name: $0).text } ?? []
        let user = User(account: account, name: name, roles: [], created: old.created, changed: 0, generation: 0, key: key)
        // Generation 0 is the mark that `wasRemovedWithDenials` reads.
        try write(user, isRemoved: true, now: now, keepsTokens: hasDenials(old))
    }

    /// Replaces the key, which voids the user's tokens.
    package mutating func setKey(account: [UInt8], name: [UInt8], key: [UInt8], now: UInt64) throws(Failure) {
        guard Self.isKey(key) else { throw .badKey }
        var user = try user(account, name)
        user.key = key
        try write(user, isRemoved: false, now: now)
    }

    /// Replaces the roles, which voids the user's tokens.
    package mutating func setRoles(account: [UInt8], name: [UInt8], roles: UserRoles, now: UInt64) throws(Failure) {
        var user = try user(account, name)
        user.roles = roles
        try write(user, isRemoved: false, now: now)
    }

    /// Adds a pair with which the user signs requests of the S3 API. Tokens stay good.
    package mutating func addAccessKey(
        account: [UInt8], name: [UInt8], now: UInt64
    ) throws(Failure) -> AccessKey {
        let isOfProject = try user(account, name).isOfProject
        let pair: AccessKey
        do { pair = try AccessKey(created: now, isOfProject: isOfProject) } catch { throw .cryptography(error) }
        try change(account, name, now: now) { user throws(Failure) in
            guard user.plainKeyCount < User.maximumAccessKeys else { throw .tooManyAccessKeys }
            user.accessKeys.append(pair)
        }
        return pair
    }

    /// Takes a pair away: what is signed with it is refused from then on.
    package mutating func removeAccessKey(
        _ id: [UInt8], account: [UInt8], name: [UInt8], now: UInt64
    ) throws(Failure) {
        try change(account, name, now: now) { user throws(Failure) in
            guard let index = user.accessKeys.firstIndex(where: { $0.id == id }) else { throw .noSuchAccessKey }
            user.accessKeys.remove(at: index)
            user.setMaker(nil, ofKey: id)
        }
    }

    /// Lets a pair rest, or wakes it again.
    package mutating func setAccessKey(
        _ id: [UInt8], isActive: Bool, account: [UInt8], name: [UInt8], now: UInt64
    ) throws(Failure) {
        try change(account, name, now: now) { user throws(Failure) in
            guard let index = user.accessKeys.firstIndex(where: { $0.id == id }) else { throw .noSuchAccessKey }
            user.accessKeys[index].isActive = isActive
        }
    }

    /// Changes what tokens don't depend on.
    package mutating func change(
        _ account: [UInt8], _ name: [UInt8], now: UInt64, _ body: (inout User) throws(Failure) -> Void
    ) throws(Failure) {
        var user = try user(account, name)
        try body(&user)
        try write(user, isRemoved: false, now: now, keepsTokens: true)
    }

    /// A user that is there.
    package func user(_ account: [UInt8], _ name: [UInt8]) throws(Failure) -> User {
        guard let user = self[account + [UInt8(ascii: ":")] + name] else { throw .noSuchUser }
        return user
    }

    /// Makes this the newest that is known of the name.
    mutating func write(
        _ user: User, isRemoved: Bool, now: UInt64, keepsTokens: Bool = false
    ) throws(Failure) {
        var user = user
        user.changed = time(now, of: user.qualifiedName)
        if !isRemoved { user.siteEdits = SiteEdit.all(afterWriting: user, to: self) }
        if !keepsTokens { user.generation = try Self.generation() }
        let entry: UserEntry
        do { entry = try UserEntry(user, isRemoved: isRemoved, box: box) } catch { throw .cryptography(error) }
        let growth = entry.chargedBytes - (entries[user.qualifiedName]?.chargedBytes ?? 0)
        let isMark = user.account == FreedNames.account || user.account == Self.revocationAccount
        let isExempt = isRemoved || isMark || Self.isSuspension(user)
        guard isExempt || growth <= 0 || index.chargedBytes + growth <= capacity.bytes else { throw .tooLarge }
        put(entry)
    }

    /// Replaces what is known of a name.
    mutating func put(_ entry: UserEntry) {
        replace(entry.user.qualifiedName, with: entry)
        guard let mark = FreedNames(entry.user) else { return }
        freed[mark.bucket] = mark
        for name in index.buckets[mark.bucket].values where entries[name].map(mark.covers) == true {
            replace(name, with: nil)
        }
    }

    private mutating func replace(_ name: [UInt8], with entry: UserEntry?) {
        let bucket = Self.bucket(of: name)
        history.append(name, bucket: bucket, digestBefore: digests[bucket])
        unsaved?.insert(name)
        log = nil
        if let known = entries[name] {
            digests[bucket] ^= known.digest
            index.update(known, isPresent: false)
            // One who got another name has taken them along.
            for id in known.ids where owners[id] == name { owners[id] = nil }
        }
        entries[name] = entry
        guard let entry else { return }
        digests[bucket] ^= entry.digest
        index.update(entry, isPresent: true)
        if entry.isRemoved { removals[bucket] = max(removals[bucket], entry.user.changed) }
        for id in entry.ids { owners[id] = name }
    }

    /// A change is later than what it changes, also when it is made on a node whose clock is behind.
    func time(_ now: UInt64, of name: [UInt8]) -> UInt64 {
        let bucket = Self.bucket(of: name)
        let horizon = max(freed[bucket]?.horizon ?? 0, removals[bucket] + 1)
        let next = entries[name].map { $0.user.changed + (siteHorizon == nil ? 1 : Self.siteStep) } ?? 1
        return min(max(now, next, horizon), Self.maximumTime)
    }

    private static func generation() throws(Failure) -> UInt64 {
        do { return try RandomBytes.makeUInt64() } catch { throw .cryptography(error) }
    }

    // MARK: Asking

    /// The user of `account:name` when `key` is right. An unknown name costs the same comparison.
    package func authenticate(qualifiedName: [UInt8], key: [UInt8]) -> User? {
        let user = self[qualifiedName]
        let expected = MessageAuthenticator(key: Self.comparisonKey).code(user?.key ?? Self.comparisonKey)
        let given = MessageAuthenticator(key: Self.comparisonKey).code(key)
        let isEqual = expected.withUnsafeBytes { left in given.withUnsafeBytes { equalInConstantTime(left, $0) } }
        return isEqual && user?.kind == .user ? user : nil
    }

    /// Keys are compared by their digests, so that their lengths do not show either.
    private static let comparisonKey = Array("ringfort key comparison".utf8)

    // MARK: Text

    static let magic = "ringfort-users "
    static let version = 8
    /// Seconds instead of ticks, and no removed users.
    static let oldestVersion = 1

    /// The users that `text` lists.
    /// - Parameter known: users under the same key: a line that stands there as it is need not be opened, which is most of the work.
    package init(parsing text: [UInt8], clusterKey: ClusterKey, knowing known: UserFile? = nil) throws(Failure) {
        self.init(clusterKey: clusterKey)
        try UserFileText.read(text, into: &self, knowing: known)
    }

    /// What is known of a name, if it is this line.
    func entry(of line: ArraySlice<UInt8>) -> UserEntry? {
        let known = entries[Array(line.prefix { $0 != UInt8(ascii: " ") })]
        return known.flatMap { $0.line.elementsEqual(line) ? $0 : nil }
    }

    /// The file's content.
    package func serialized() -> [UInt8] { UserFileText.write(self, before: []) }

    /// Names stand in ACLs and URLs: no blanks, controls, colons, commas, slashes or percent signs, no leading period.
    static func isName(_ name: [UInt8]) -> Bool {
        (1...maximumNameLength).contains(name.count) && String(validating: name, as: UTF8.self) != nil
            && name[0] != UInt8(ascii: ".")
            && name.allSatisfy { $0 > 32 && $0 != 127 && !":,/%".utf8.contains($0) }
    }

    static func isKey(_ key: [UInt8]) -> Bool {
        (1...maximumKeyLength).contains(key.count) && key.allSatisfy { $0 >= 32 && $0 != 127 }
    }
}
