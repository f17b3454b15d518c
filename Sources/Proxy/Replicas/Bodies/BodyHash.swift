import NIOCore

/// The MD5 of a body that is only read, computed off the event loop. Bound to its event loop.
final class BodyHash {
    private var digest: StreamDigest?
    private var unhashed = 0
    private let window: Int
    private let executor: LoopExecutor
    private let onPause: (Bool) -> Void
    private var completion: (([UInt8]) -> Void)?

    /// - Parameter onPause: told to stop and go on adding.
    init(_ loop: ReplicaLoop, onPause: @escaping (Bool) -> Void) {
        self.onPause = onPause
        executor = loop.executor
        window = loop.limits.uploadWindow
        let note: (Int) -> Void = { [weak self] in self?.noteHashed($0) }
        digest = StreamDigest(BodyDigest(), by: loop.digestLanes) {
            [note = NIOLoopBound(note, eventLoop: loop.eventLoop), eventLoop = loop.eventLoop] bytes in
            eventLoop.execute { note.value(bytes) }
        }
    }

    func add(_ chunk: ByteBuffer) {
        guard chunk.readableBytes > 0 else { return }
        unhashed += chunk.readableBytes
        digest?.add(chunk)
        if unhashed >= window { onPause(true) }
    }

    /// Returns 16 bytes, once the rest is hashed.
    func finish() async -> [UInt8] {
        let md5: [UInt8] = await executor.wait { then in
            completion = then
            noteHashed(0)
        }
        // The digest's progress reaches it only through a weak reference.
        return withExtendedLifetime(self) { md5 }
    }

    private func noteHashed(_ bytes: Int) {
        unhashed -= bytes
        if unhashed == 0, let digest, let completion = completion.take() { return completion(digest.finish()) }
        if unhashed < window { onPause(false) }
    }
}
