/// A user, group, role, policy or provider with its secrets, as `ringfort migrate` carries it between two Ringforts.
///
/// Each store keeps its own administrator, so each of their access keys is an entry of its own.
package struct MovedEntry: Codable, Sendable {
    /// That of a `SharedEntry`, and for an administrator's key `#` and its field.
    package let name: String
    /// `nil` deletes it.
    package let fields: SiteFields?
    package var isDisabled = false
    /// Equal at two stores that have the same.
    package var state = 0
    /// For people.
    package var title = ""
    /// The names of the groups and policies that restrict it.
    package var needs: [String] = []
    /// Entries of a lower rank come first.
    package var rank = 0

    /// Whether a user may read and write the entries of their account, with all secrets.
    package static func mayBeMoved(by user: UserFile.User) -> Bool {
        user.roles.contains(.resellerAdmin) || user.roles.contains(.admin) && (user.isRoot || user.isOwnAdministrator)
    }

    /// Those of the caller's account, and the names of the users who have more rights than the caller.
    package static func all(in file: UserFile, for caller: UserFile.User) -> (entries: [MovedEntry], hidden: [String]) {
        var (entries, hidden) = ([MovedEntry](), [String]())
        let empty = UserFile(clusterKey: ClusterKey(secret: []))
        for var user in file.allPrincipals(of: caller.account) where !user.isOfProject {
            guard let shared = SharedEntry(user, in: file) else { continue }
            guard isWithinRights(user, of: caller) else {
                hidden.append(user.qualifiedName.siteText)
                continue
            }
            user.accessKeys.removeAll { file.revocationTime(of: $0.id.siteText) != nil }
            let fields = user.siteFields
            guard !user.isOwnAdministrator else {
                for (field, line) in fields where field.hasPrefix("key:") {
                    guard var pair = AccessKey(anyLine: line) else { continue }
                    // Both stores may have been started with it.
                    pair.created = 0
                    entries.append(
                        MovedEntry(
                            name: "\(shared.name)#\(field)", fields: [field: line],
                            state: SiteRecord.digest([pair.line]),
                            title: "access key \(pair.id.siteText)"))
                }
                continue
            }
            let needs = shared.missingParts(of: fields, in: empty).filter { $0.find(in: file) != nil }
            let isDisabled = UserLocks.isDisabled(user, in: file)
            entries.append(
                MovedEntry(
                    name: shared.name, fields: fields, isDisabled: isDisabled,
                    state: SiteRecord.digest(of: fields) - (isDisabled ? 1 : 0),
                    title: "\(user.kind.rawValue) \(user.provider?.name ?? user.shortName.siteText)",
                    needs: needs.map(\.name), rank: shared.rank))
        }
        return (entries, hidden)
    }

    private static func isWithinRights(_ user: UserFile.User, of caller: UserFile.User) -> Bool {
        guard user.account == caller.account, !user.isOfProject else { return false }
        if user.isOwnAdministrator { return user.name == caller.name }
        return caller.roles.contains(.resellerAdmin) || caller.roles.isSuperset(of: user.roles) && !user.isRoot
    }

    /// Writes it whole, or throws.
    ///
    /// - Parameter now: in 10-microsecond ticks since 1970.
    package func write(to file: inout UserFile, for caller: UserFile.User, now: UInt64) throws(UserFile.Failure) {
        let words = name.split(separator: "#", maxSplits: 1).map(String.init)
        guard let shared = words.first.flatMap({ SharedEntry(name: $0) }) else { throw .badName }
        let (present, refusal) = (shared.find(in: file), UserFile.Failure.limit("it has more rights than your key"))
        guard present.map({ Self.isWithinRights($0, of: caller) }) ?? true else { throw refusal }
        var wanted = fields
        if words.count == 2 {
            guard let present, present.isOwnAdministrator, words[1].hasPrefix("key:") else { throw .noSuchUser }
            wanted = present.siteFields
            wanted?[words[1]] = fields?[words[1]]
        }
        if let wanted, let problem = shared.fit(wanted, into: file, isWaiting: false).problem { throw .limit(problem) }
        var result = file
        guard try shared.store(wanted, token: nil, changed: nil, in: &result, now: now) else { throw .userExists }
        if let user = shared.find(in: result) {
            guard Self.isWithinRights(user, of: caller), user.isOwnAdministrator == (words.count == 2) else {
                throw refusal
            }
            if user.kind == .user, words.count == 1, UserLocks.isDisabled(user, in: result) != isDisabled {
                try UserLocks.setDisabled(isDisabled, account: user.account, name: user.name, in: &result, now: now)
            }
        }
        file = result
    }
}
