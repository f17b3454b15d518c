import Access
import Daemon
import Dashboard
import HTTPServer
import JSON
import NIOCore
import PlatformKit

extension StoreAccess {
    /// The users and accounts of this node's store. `caller` tells who has a token of the identity service.
    init(
        proxy: ProxyAssembly, grants: AccountGrants, administration: StoreAdministration?,
        caller: @escaping @Sendable (String) throws -> Caller?
    ) {
        let users = proxy.users
        let clock = proxy.clock.forStore
        let keySessions = KeySessions(users: users) { UInt64(clamping: clock.ticks) }
        @Sendable func administrator(_ token: String) throws -> Caller {
            guard let caller = try caller(token), caller.isAdmin, caller.program == nil, caller.trust == nil else {
                throw Fault(403, "Only an administrator who has signed in as themselves can open other accounts.")
            }
            return caller
        }
        /// The owner of an account, if they have signed in to the identity service as themselves.
        @Sendable func owner(_ token: String) throws -> (user: UserFile.User, credential: CredentialChain?)? {
            let now = UInt64(clamping: clock.seconds)
            guard let caller = try caller(token), caller.user.id.utf8.count == StorePerson.idLength,
                caller.program == nil, caller.trust == nil, let identity = users.verify(token.utf8, now: now),
                let user = users.users(now: now, { StorePeople($0).user(behind: identity) }),
                user.roles.contains(.admin)
            else { return nil }
            return (user, identity.credential)
        }
        self.init(
            port: proxy.listener.address.port,
            user: { token in
                let now = UInt64(clamping: clock.seconds)
                let name = token.hasPrefix("AUTH_tk") ? users.verify(token.utf8, now: now)?.user : nil
                guard let signer = name.flatMap({ try? users.signer($0, now: now) }) ?? keySessions.resume(token),
                    let user = signer.user
                else { return nil }
                let keys = AccountKeys(
                    token: name == nil ? nil : Array(token.utf8), accessKey: signer.accessKey, secret: signer.secret)
                return (
                    String(decoding: user.qualifiedName, as: UTF8.self), String(decoding: user.account, as: UTF8.self),
                    keys, signer
                )
            },
            accounts: { token in
                _ = try administrator(token)
                let names = users.users(now: UInt64(clamping: clock.seconds)) {
                    Set($0.list.filter { !$0.isOfProject }.map(\.account))
                }
                return names.map { String(decoding: $0, as: UTF8.self) }
            },
            grant: { token, account in
                if let (user, credential) = try owner(token), user.account.elementsEqual(account.utf8) {
                    var identity = user.identity
                    (identity.credential, identity.hasPolicies) = (credential, true)
                    return try grants.issue(for: identity, key: user.key)
                }
                let user = try administrator(token).user
                var identity = Identity(
                    user: Array(user.id.utf8), ownedAccounts: [StorageAccount.name(of: account.utf8)], groups: [],
                    memberships: [.init(project: Array(account.utf8), user: Array(user.id.utf8))],
                    isResellerAdmin: false, isService: false)
                identity.userName = Array(user.name.utf8)
                guard let own = users.verify(token.utf8, now: UInt64(clamping: clock.seconds)) else {
                    throw Fault(503, "The store could not verify your token. Try again.")
                }
                identity.principals = own.principals
                identity.isVisiting = identity.ownedAccounts != own.ownedAccounts
                identity.credential = own.credential
                return try grants.issue(for: identity)
            },
            signOut: { token in
                do throws(UserStore.Failure) {
                    try keySessions.end(token)
                    try users.signOut(token: Array(token.utf8), now: UInt64(clamping: clock.ticks))
                } catch {
                    throw Fault(503, "The store could not end your session. Try again.", detail: "\(error)")
                }
            },
            share: { token, account, linkKey, expiry in
                let now = UInt64(clamping: clock.seconds)
                guard let maker = users.verify(token.utf8, now: now)?.credential else {
                    throw Fault(503, "The store could not verify your token. Try again.")
                }
                let parameter = try users.beginShareLink(
                    in: Array(account.utf8), madeBy: maker, expiry: expiry, now: now)
                return (String(decoding: parameter, as: UTF8.self), users.key(ofShareLink: parameter, linkKey: linkKey))
            })
        ownAccount = { token in try owner(token).map { String(decoding: $0.user.account, as: UTF8.self) } }
        isMinIO = { users.users(now: UInt64(clamping: clock.seconds), \.hasHadMinIORoot) }
        key = { keySessions.signer(Array($0.utf8)) }
        beginKeySession = { try keySessions.begin($0) }
        linkKeys = { try keySessions.linkKeys(of: $0, seconds: $1) }
        if let administration { status = { try administration.ask(administration.status) } }
    }
}
