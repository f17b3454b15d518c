package import Proxy
internal import Synchronization

/// The rings that a proxy works with: those of today, and those that operations under way began with.
package final class RingsInUse: Sendable {
    private struct Entry {
        /// Lives as long as an operation has it.
        weak var cluster: Cluster.Lifetime?
        var version: UInt64
    }

    private let entries: Mutex<[Entry]>

    package init(_ cluster: Cluster, version: UInt64) {
        entries = Mutex([Entry(cluster: cluster.lifetime, version: version)])
    }

    /// Operations begin with these from now on.
    package func add(_ cluster: Cluster, version: UInt64) {
        entries.withLock { $0.append(Entry(cluster: cluster.lifetime, version: version)) }
    }

    /// The version of the oldest.
    package var oldest: UInt64 {
        entries.withLock { entries in
            entries.removeAll { $0.cluster == nil }
            return entries.map(\.version).min() ?? 0
        }
    }
}
