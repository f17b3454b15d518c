import NIOCore
import Ring
import S3Protocol
import StorageWire

/// Adds changed keys to backlogs by group commit. Bound to its event loop.
///
/// A lone change is written at once. Those that arrive during a write share the next one, as a `BacklogGroup`. Each
/// caller gets the outcome of the write that has its key, so nothing is acknowledged before it is in the backlog.
final class BacklogWriter {
    typealias Completion = (StorageFailure?) -> Void

    /// What the changes of a group have in common.
    private struct Route: Hashable {
        var bucket: PathHash
        /// With the policy, this tells a bucket from a recreated one; see `BucketAdmission`.
        var generation: Timestamp?
        var policy: UInt8
        var destination: RemoteDestination
        /// Another node may send the keys of another shard. If this is out of date, the worker separates them.
        var shard: PathHash?
        var reserveAccess: ReserveAccess
    }

    private struct Batch {
        var group = BacklogGroup()
        /// The first of its keys.
        var object: ObjectTarget
        var completions: [Completion] = []
        var timer: Scheduled<Void>?
    }

    /// Exists while one of its writes is under way.
    private final class Queue {
        let route: Route
        var writes = 0
        var waiting: Batch?

        init(_ route: Route) { self.route = route }
    }

    private var queues: [Route: Queue] = [:]

    /// How long a change waits for an earlier write, which may hang on a sick device.
    private static let maxDelay = TimeAmount.milliseconds(20)

    /// Call it after the change of the key.
    func add(_ loop: ProxyLoop, for object: ObjectTarget, to destination: RemoteDestination, then: @escaping Completion)
    {
        guard let bucket = object.bucket, BacklogGroup.isUsed(beside: object) else {
            return BacklogEntry.add(loop, for: object, to: destination, then: then)
        }
        let route = Route(
            bucket: bucket.hash, generation: bucket.head.start, policy: bucket.head.policy, destination: destination,
            shard: loop.shards[object.containerHash]?.table(of: object.object), reserveAccess: object.reserveAccess)
        let queue = queues[route] ?? Queue(route)
        if queue.waiting?.group.append(object.object) == true {
            queue.waiting?.completions.append(then)
            return
        }
        var batch = Batch(object: object, completions: [then])
        guard batch.group.append(object.object) else {
            return BacklogEntry.add(loop, for: object, to: destination, then: then)
        }
        queues[route] = queue
        guard queue.writes > 0 else { return write(batch, of: queue, loop) }
        batch.timer = loop.eventLoop.assumeIsolated().scheduleTask(in: Self.maxDelay) { [self] in flush(queue, loop) }
        let full = queue.waiting
        queue.waiting = batch
        if let full { write(full, of: queue, loop) }
    }

    private func flush(_ queue: Queue, _ loop: ProxyLoop) {
        if let batch = queue.waiting.take() { write(batch, of: queue, loop) }
    }

    private func write(_ batch: Batch, of queue: Queue, _ loop: ProxyLoop) {
        batch.timer?.cancel()
        queue.writes += 1
        batch.group.write(loop, beside: batch.object, to: queue.route.destination) { [self] failure in
            queue.writes -= 1
            if queue.writes == 0, queue.waiting == nil { queues[queue.route] = nil }
            flush(queue, loop)
            for completion in batch.completions { completion(failure) }
        }
    }
}
