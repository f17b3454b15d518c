import NIOCore

/// The MD5 of a body that is only read, computed off the event loop. Bound to its event loop.
final class BodyHash {
    private var digest: StreamDigest?
    private var unhashed = 0
    private let window: Int
    private let onPause: (Bool) -> Void
    private var completion: (([UInt8]) -> Void)?

    /// - Parameter onPause: told to stop and go on adding.
    init(_ loop: ProxyLoop, onPause: @escaping (Bool) -> Void) {
        self.onPause = onPause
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

    /// Yields 16 bytes.
    func finish(then: @escaping ([UInt8]) -> Void) {
        // The closure keeps it until the rest is hashed.
        completion = { [self] md5 in withExtendedLifetime(self) { then(md5) } }
        noteHashed(0)
    }

    private func noteHashed(_ bytes: Int) {
        unhashed -= bytes
        if unhashed == 0, let digest, let completion = completion.take() { return completion(digest.finish()) }
        if unhashed < window { onPause(false) }
    }
}
