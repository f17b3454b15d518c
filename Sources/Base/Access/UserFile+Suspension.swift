/// The users, roles and keys of a suspended account cannot sign in or sign, and its buckets are not replicated.
///
/// The mark is an entry of this file, so it reaches every node as fast as a removed user does. It has the form of a group,
/// which earlier releases store and pass on, and a role, which no group that IAM creates has.
extension UserFile {
    private static let suspensionGroup = Array("ringfort.suspended".utf8)
    private static let suspensionName = PrincipalKind.group.name(suspensionGroup)

    /// `account` has no `AUTH_`.
    package func isSuspended(_ account: [UInt8]) -> Bool {
        self[account + [UInt8(ascii: ":")] + Self.suspensionName].map(Self.isSuspension) ?? false
    }

    /// Also if it is the account of a linked site's project that is disabled or deleted there.
    package func isSuspendedAtAnySite(_ account: [UInt8]) -> Bool {
        isSuspended(account)
            || account != SiteIdentities.firstProject && SiteIdentities(self).isEnabled(project: account) == false
    }

    /// By name.
    package var suspendedAccounts: [[UInt8]] { index.suspended.values }

    /// The accounts that have a user, a group, a role or a provider.
    package var accountsWithPrincipals: Set<[UInt8]> { Set(index.accounts.map { $0.key }.filter(hasPrincipals)) }

    package func hasPrincipals(_ account: [UInt8]) -> Bool {
        index.accounts[account]?.liveNames ?? 0 > (index.suspended[account] == nil ? 0 : 1)
    }

    /// The users, groups, roles and providers of an account, by name.
    package func allPrincipals(of account: [UInt8]) -> [User] {
        let all = entries.values(withPrefix: account + [UInt8(ascii: ":")])
        return all.filter { !$0.isRemoved && !Self.isSuspension($0.user) }.map(\.user)
    }

    /// `now` is in 10-microsecond ticks since 1970.
    package mutating func setSuspended(_ isSuspended: Bool, account: [UInt8], now: UInt64) throws(Failure) {
        guard self.isSuspended(account) != isSuspended else { return }
        if self[account + [UInt8(ascii: ":")] + Self.suspensionName] != nil {
            try remove(account: account, name: Self.suspensionName, now: now)
        }
        guard isSuspended else { return }
        let key: [UInt8]
        do { key = try RandomBytes.makeKeyText() } catch { throw .cryptography(error) }
        try add(.group, account: account, name: Self.suspensionGroup, key: key, roles: .service, now: now)
    }

    static func isSuspension(_ entry: User) -> Bool { entry.roles == .service && entry.name == suspensionName }
}

extension UserDirectory {
    /// By its name in the store, with `AUTH_`.
    package func isSuspended(storageAccount name: [UInt8], now: UInt64) -> Bool {
        guard name.starts(with: StorageAccount.resellerPrefix) else { return false }
        return users(now: now) { $0.isSuspendedAtAnySite(Array(name.dropFirst(StorageAccount.resellerPrefix.count))) }
    }
}
