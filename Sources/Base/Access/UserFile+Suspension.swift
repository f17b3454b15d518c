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

    /// In no order.
    package var suspendedAccounts: [[UInt8]] {
        entries.values.filter { !$0.isRemoved && Self.isSuspension($0.user) }.map(\.user.account)
    }

    /// The accounts that have a user, a group, a role or a provider.
    package var accountsWithPrincipals: Set<[UInt8]> {
        Set(entries.values.lazy.filter { !$0.isRemoved && !Self.isSuspension($0.user) }.map(\.user.account))
    }

    /// The users, groups, roles and providers of an account, in no order.
    package func allPrincipals(of account: [UInt8]) -> [User] {
        entries.values.filter { !$0.isRemoved && $0.user.account == account && !Self.isSuspension($0.user) }.map(\.user)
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
        return users(now: now) { $0.isSuspended(Array(name.dropFirst(StorageAccount.resellerPrefix.count))) }
    }
}
