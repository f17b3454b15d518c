/// Marks of revoked credentials and of tokens that were signed out.
///
/// Each is an entry of its own, so no concurrent change of a user undoes it. Like the mark of a suspended account, it
/// has the form of a group, which earlier releases store and pass on.
extension UserFile {
    static let revocationAccount = Array("ringfort.revoked".utf8)
    /// Beyond this many unexpired marks, a sign-out ends all of the user's tokens instead.
    static let maxSignOutsPerUser = 100
    /// Of expired marks. Each sign-out adds only one.
    static let maxRemovalsPerSignOut = 8
    private static let markDigest = MessageAuthenticator(key: revocationAccount)

    /// When an id was last revoked, in 10-microsecond ticks since 1970.
    package func revocationTime(of id: String) -> UInt64? { mark(Self.markName("id", id))?.changed }

    /// A number that changes whenever one of the ids is revoked, and is 0 if none was.
    ///
    /// A link is valid while this is what it was when the link was made, so no clocks are compared.
    package func revocationStamp(of ids: [String]) -> UInt64 { ids.reduce(0) { $0 &+ (revocationTime(of: $1) ?? 0) } }

    /// Ends a key, session or token for good, and the links that it or a user has made so far.
    package mutating func markRevoked(_ id: String, now: UInt64) throws(Failure) {
        try setMark(Self.markName("id", id), to: "\(now)", now: now)
    }

    /// Whether a token of the store was revoked or signed out.
    func hasEnded(token id: String) -> Bool { revocationTime(of: id) != nil || mark(Self.markName("out", id)) != nil }

    /// Ends one token, but not the links that were made with it.
    ///
    /// - Parameter expiry: of the token, in seconds since 1970.
    mutating func signOut(token id: String, of user: User, expiry: UInt64, now: UInt64) throws(Failure) {
        try SignOut(id: id, user: user, expiry: expiry).apply(to: &self, now: now)
    }

    static func markName(_ purpose: String, _ id: String) -> [UInt8] {
        Array("\(purpose)-\(CredentialChain.hex(markDigest.code(Array(id.utf8)).prefix(16)))".utf8)
    }

    func mark(_ name: [UInt8]) -> User? {
        self[Self.revocationAccount + [UInt8(ascii: ":")] + PrincipalKind.group.name(name)]
    }

    mutating func setMark(_ name: [UInt8], to value: String, now: UInt64) throws(Failure) {
        let (account, key) = (Self.revocationAccount, Array(value.utf8))
        guard let known = mark(name) else {
            return try add(.group, account: account, name: name, key: key, roles: .service, now: now)
        }
        try setKey(account: account, name: known.name, key: key, now: now)
    }
}

extension UserFile.User {
    /// Of the mark of a sign-out: when the token expires, in seconds since 1970, and whose it is.
    var signOut: (expiry: UInt64, owner: [UInt8])? {
        guard account == UserFile.revocationAccount, name.starts(with: "group/out-".utf8) else { return nil }
        let fields = key.split(separator: 32)
        guard fields.count == 2, let expiry = UInt64(String(decoding: fields[0], as: UTF8.self)) else { return nil }
        return (expiry, Array(fields[1]))
    }
}

/// The end of one token.
private struct SignOut {
    let id: String
    let user: UserFile.User
    let expiry: UInt64

    func apply(to users: inout UserFile, now: UInt64) throws(UserFile.Failure) {
        guard !users.hasEnded(token: id) else { return }
        // The margin is for nodes whose clocks are behind.
        let cutoff = max(now / UserFile.ticksPerSecond, 86_400) - 86_400
        for name in users.index.signOuts(expiredBefore: cutoff, limit: UserFile.maxRemovalsPerSignOut) {
            if let mark = users[name] { try users.remove(account: mark.account, name: mark.name, now: now) }
        }
        let owner = UserFile.markName("by", user.chain.id)
        let own = users.index.names(with: .signOut(owner: owner), in: UserFile.revocationAccount).compactMap {
            users[$0]?.signOut
        }
        guard own.count(where: { $0.expiry >= cutoff }) < UserFile.maxSignOutsPerUser, Self.hasRoom(in: users) else {
            return try users.setRoles(account: user.account, name: user.name, roles: user.roles, now: now)
        }
        try users.setMark(
            UserFile.markName("out", id), to: "\(expiry) \(String(decoding: owner, as: UTF8.self))", now: now)
    }

    /// Sign-outs must leave names for users, suspensions and revocations, also while no name is freed.
    private static func hasRoom(in users: UserFile) -> Bool {
        let used = users.index.accounts[UserFile.revocationAccount]?.names ?? 0
        return used < users.capacity.names / 5 && users.entries.count < users.capacity.names / 10 * 9
    }
}
