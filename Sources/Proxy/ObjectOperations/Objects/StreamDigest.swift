import Daemon
import NIOCore
import Synchronization

/// The MD5 of a body that streams in. Whoever hashes it goes on by himself while there is more, and the event loop only hears how far he is: it
/// may be busy with the bodies of others.
final class StreamDigest: Sendable {
    private struct Queue {
        var pieces: [ByteBuffer] = []
        /// A worker has them, or will.
        var isTaken = false
    }

    private let queue = Mutex(Queue())
    private let digest: any RunningMD5
    private let workers: WorkerPool
    private let note: @Sendable (Int) -> Void

    /// - Parameter note: given the bytes of each piece that is hashed, on a worker.
    init(_ digest: any RunningMD5, by workers: WorkerPool, note: @escaping @Sendable (Int) -> Void) {
        self.digest = digest
        self.workers = workers
        self.note = note
    }

    func add(_ piece: ByteBuffer) {
        let isNext = queue.withLock { queue in
            queue.pieces.append(piece)
            defer { queue.isTaken = true }
            return !queue.isTaken
        }
        if isNext { workers.submit(hash) }
    }

    /// What waits now; then it is the turn of others first.
    @Sendable private func hash(_: WorkerPool.Activity) {
        let pieces = queue.withLock { queue in
            defer { queue.pieces = [] }
            return queue.pieces
        }
        for piece in pieces {
            digest.update(piece)
            note(piece.readableBytes)
        }
        let isMore = queue.withLock { queue in
            queue.isTaken = !queue.pieces.isEmpty
            return queue.isTaken
        }
        if isMore { workers.submit(hash) }
    }

    /// 16 bytes, once all that was added is noted.
    func finish() -> [UInt8] { digest.finish() }
}
