import Access
import ClusterMap
import Daemon
import Glibc
import Login
import Membership

/// The users that a node's commands act on. A name with a colon is the store's, and any other the identity service's.
struct AllUsers {
    /// `ACCOUNT:USER`
    struct StoreName {
        let account, user: [UInt8]

        /// `nil` for a user of the identity service.
        init?(_ text: String) {
            let bytes = Array(text.utf8)
            guard let colon = bytes.firstIndex(of: UInt8(ascii: ":")) else { return nil }
            account = Array(bytes[..<colon])
            user = Array(bytes[(colon + 1)...])
        }
    }

    let node: AdminNode

    init(_ node: AdminNode) {
        self.node = node
    }

    var directory: ClusterDirectory { ClusterDirectory(node.store.data) }

    /// A request through the cloud port runs in the node itself.
    var isRunning: Bool { node.caller != nil || DirectoryLock.holder(of: node.store.data) != nil }

    /// Whether any node of the cluster has the OpenStack services.
    var hasCloud: Bool { (try? directory.storedMap())?.nodes.contains { $0.cloudDatabase != nil } ?? false }

    /// - Parameter name: of the user who is looked for there, for the error.
    func identityService(for name: String) throws -> IdentityUsers {
        guard hasCloud else {
            throw CommandError(
                "this cluster has no identity service, so a user's name is ACCOUNT:USER, and not \(name.printable)")
        }
        guard isRunning else {
            throw CommandError(
                "\(name.printable) would be a user of the identity service, and this node is not running")
        }
        return IdentityUsers(node: node.store)
    }

    /// What a new key or password descends from, for `ringfort user revoke`; `nil` for a command on the node.
    func maker() throws -> CredentialChain? {
        guard let caller = node.caller else { return nil }
        guard let chain = caller.credential else {
            throw CommandError("a trust cannot create keys or passwords, which would outlast it")
        }
        return chain
    }

    // MARK: The store's users

    func file() throws -> UserFile {
        let store = directory.users(try directory.openOrCreate())
        do { return try store.load() } catch { throw CommandError("\(error)") }
    }

    func user(_ name: StoreName) throws -> UserFile.User {
        let file = try file()
        do { return try file.user(name.account, name.user) } catch { throw CommandError("\(error)") }
    }

    /// Changes the users file, and waits until that is in force on this node.
    func edit<Result>(_ change: (inout UserFile, _ now: UInt64) throws(UserFile.Failure) -> Result) throws -> Result {
        let store = directory.users(try directory.openOrCreate())
        let result: Result
        do {
            result = try store.edit { users throws(UserFile.Failure) in try change(&users, WallClock.system.ticks) }
        } catch {
            throw CommandError("\(store.path): \(error)")
        }
        if isRunning { usleep(2 * UserService.lookMilliseconds * 1000) }
        return result
    }
}

extension AllUsers.StoreName {
    /// Records who has made one of the user's access keys, or without `key` their password.
    func note(maker: CredentialChain?, ofKey key: [UInt8]? = nil, in file: inout UserFile, now: UInt64)
        throws(UserFile.Failure)
    {
        let before = try file.user(account, user)
        var after = before
        after.setMaker(maker, ofKey: key)
        guard after != before else { return }
        try file.change(account, user, now: now) { entry throws(UserFile.Failure) in entry = after }
    }
}
