import Access
import Daemon
package import LocalNode
import Synchronization

/// Tells a node's workers which accounts are suspended. It opens the users only once a worker asks, since a node without
/// replicated buckets may need them for nothing else.
package final class SuspendedAccounts: Sendable {
    private let directory: ClusterDirectory
    private let users = Mutex<UserDirectory?>(nil)

    package init(_ directory: ClusterDirectory) { self.directory = directory }

    /// False as long as the users cannot be read.
    @Sendable package func contains(_ account: [UInt8]) -> Bool {
        let now = UInt64(clamping: WallClock.system.seconds)
        let known = users.withLock { users in
            if users == nil, let identity = try? directory.open() {
                users = try? UserDirectory(store: directory.users(identity), clusterKey: identity.accessKey, now: now)
            }
            return users
        }
        return known?.isSuspended(storageAccount: account, now: now) ?? false
    }
}
