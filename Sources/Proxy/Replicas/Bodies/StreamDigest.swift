import Daemon
import NIOCore
import Synchronization

/// The MD5 of a body that streams in. Whoever hashes it goes on by himself while there is more, and the event loop only hears how far he is: it
/// may be busy with the bodies of others.
final class StreamDigest: Sendable {
    private struct Queue {
        var pieces: [ByteBuffer] = []
        /// Bytes of the first piece that are hashed.
        var offset = 0
        /// A worker has them, or will.
        var isTaken = false
    }

    private let queue = Mutex(Queue())
    private let digest: any RunningMD5
    /// The same, if it can be hashed together with others.
    let laneDigest: BodyDigest?
    private let lanes: DigestLanes
    private let note: @Sendable (Int) -> Void

    /// - Parameter note: given the bytes of each piece that is hashed, on a worker.
    init(_ digest: any RunningMD5, by lanes: DigestLanes, note: @escaping @Sendable (Int) -> Void) {
        self.digest = digest
        laneDigest = digest as? BodyDigest
        self.lanes = lanes
        self.note = note
        lanes.noteOpen(1)
    }

    deinit { lanes.noteOpen(-1) }

    var waitingPieces: Int { queue.withLock { $0.pieces.count } }

    func add(_ piece: ByteBuffer) {
        let isNext = queue.withLock { queue in
            queue.pieces.append(piece)
            defer { queue.isTaken = true }
            return !queue.isTaken
        }
        guard isNext else { return }
        if laneDigest == nil { lanes.workers.submit(hash) } else { lanes.schedule(self) }
    }

    /// The rest of the first piece that waits.
    var unhashed: ByteBuffer {
        queue.withLock { queue in
            var piece = queue.pieces[0]
            piece.moveReaderIndex(forwardBy: queue.offset)
            return piece
        }
    }

    /// Notes that `length` bytes of `unhashed` are hashed. Returns whether more wait.
    func advance(by length: Int) -> Bool {
        let (finished, isMore) = queue.withLock { queue -> (Int?, Bool) in
            queue.offset += length
            guard queue.offset == queue.pieces[0].readableBytes else { return (nil, true) }
            queue.offset = 0
            queue.isTaken = queue.pieces.count > 1
            return (queue.pieces.removeFirst().readableBytes, queue.isTaken)
        }
        if let finished { note(finished) }
        return isMore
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
        if isMore { lanes.workers.submit(hash) }
    }

    /// 16 bytes, once all that was added is noted.
    func finish() -> [UInt8] { digest.finish() }
}
