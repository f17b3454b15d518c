import NIOCore
import Ring
import S3Protocol
import StorageWire

/// Adds changed keys to backlogs by group commit. Bound to its event loop.
///
/// A lone change is written at once. Those that arrive during a write share the next one, as a `BacklogGroup`. Each
/// caller gets the outcome of the write that has its key, so nothing is acknowledged before it is in the backlog.
final class BacklogWriter {
    /// What the changes of a group have in common.
    struct Route: Hashable {
        let bucket: PathHash
        /// With the policy, this distinguishes a bucket from a recreated one.
        let generation: Timestamp?
        let policy: UInt8
        let destination: RemoteDestination
        /// Another node may send the keys of another shard. If this is out of date, the worker separates them.
        let shard: PathHash?
        let reserveAccess: ReserveAccess
    }

    /// The keys of one write. The task that brought the first key makes the write, and the others wait for it.
    private final class Batch {
        var group = BacklogGroup()
        var followers: [(OperationError?) -> Void] = []
    }

    /// Exists while one of its writes is under way.
    private final class Queue {
        var writes = 0
        var waiting: (batch: Batch, timer: Scheduled<Void>, start: () -> Void)?

        /// Starts the write of the waiting batch.
        func flush() {
            guard let (_, timer, start) = waiting.take() else { return }
            timer.cancel()
            writes += 1
            start()
        }
    }

    /// How long a change waits for an earlier write, which may hang on a sick device.
    private static let maxDelay = TimeAmount.milliseconds(20)

    private var queues: [Route: Queue] = [:]

    /// Returns when a group with the key is stored. Returns `false` at once for a key that fits into no group.
    ///
    /// - Parameter write: stores a group. It is called only if this key is the first of its group.
    func add(
        _ key: [UInt8], to route: Route, on loop: ReplicaLoop,
        write: (BacklogGroup) async throws(OperationError) -> Void
    ) async throws(OperationError) -> Bool {
        let queue = queues[route] ?? Queue()
        if let batch = queue.waiting?.batch, batch.group.append(key) {
            try await loop.executor.wait { batch.followers.append($0) }.check()
            return true
        }
        let batch = Batch()
        guard batch.group.append(key) else { return false }
        queues[route] = queue
        if queue.writes == 0 {
            queue.writes += 1
        } else {
            await loop.executor.wait(until: { start in
                let timer = loop.eventLoop.assumeIsolated().scheduleTask(in: Self.maxDelay) { queue.flush() }
                // A batch that is waiting has had no room for this key.
                queue.flush()
                queue.waiting = (batch, timer, start)
            })
        }
        var failure: OperationError?
        do throws(OperationError) { try await write(batch.group) } catch { failure = error }
        queue.writes -= 1
        if queue.writes == 0, queue.waiting == nil { queues[route] = nil }
        queue.flush()
        for follower in batch.followers { follower(failure) }
        try failure.check()
        return true
    }
}
