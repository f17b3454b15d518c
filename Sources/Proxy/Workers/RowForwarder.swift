package import Daemon
package import NIOCore
package import StorageWire

/// Forwards the rows that reach a replaced table on this node; see `RowDelivery`.
///
/// Clients' writes wait for it, so it has an event loop for clients and not the sharder's.
package final class RowForwarder: @unchecked Sendable {
    // Unchecked: everything happens on the event loop of `loop`.
    private let loop: ProxyLoop
    private let cluster: @Sendable () -> Cluster

    /// - Parameter cluster: returns the node's current rings.
    package init(
        eventLoop: any EventLoop, workers: WorkerPool, limits: StoreLimits, timestamps: TimestampSource,
        cluster: @escaping @Sendable () -> Cluster
    ) {
        self.cluster = cluster
        loop = ProxyLoop(
            eventLoop: eventLoop, cluster: cluster(), timestamps: timestamps, workers: workers, limits: limits)
    }

    /// From any thread. The future fails with a `StorageFailure`.
    package func forward(_ rows: ForwardedRows) -> EventLoopFuture<Void> {
        loop.eventLoop.flatSubmit { [self] in
            loop.cluster = cluster()
            return loop.future { [loop] in
                do { try await loop.replicas.shards.deliver(rows) } catch { throw StorageFailure(reporting: error) }
            }
        }
    }
}
