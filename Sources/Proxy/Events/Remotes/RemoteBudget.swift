import NIOCore

/// Limits what a node sends to one remote at once. Buckets get their turns in order. Bound to its event loop.
final class TransferSlots {
    let capacity: Int
    private let executor: LoopExecutor
    private var free: Int
    private var waiting = CircularBuffer<(count: Int, start: () -> Void)>()

    init(_ executor: LoopExecutor, capacity: Int) {
        self.executor = executor
        self.capacity = capacity
        free = capacity
    }

    /// - Parameter count: at most `capacity`.
    func acquire(_ count: Int) async {
        await executor.wait(until: { start in
            waiting.append((count, start))
            release(0)
        })
    }

    func release(_ count: Int) {
        free += count
        while let next = waiting.first, next.count <= free {
            waiting.removeFirst()
            free -= next.count
            next.start()
        }
    }
}

/// What all buckets share that a node sends to one remote. Bound to its event loop.
struct RemoteBudget {
    let pace = TransferPace()
    /// Small objects are limited by round trips, and share the devices' commits, so many keys run at once.
    let keys: TransferSlots
    /// Each streamed body has buffers and a part of the bandwidth, so few of those run at once.
    let streams: TransferSlots

    /// A longer body is streamed.
    static let maxBufferedBody = 64 << 10

    init(_ executor: LoopExecutor) {
        keys = TransferSlots(executor, capacity: 256)
        streams = TransferSlots(executor, capacity: 32)
    }
}
