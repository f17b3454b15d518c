internal import Access
internal import CDigest
internal import NIOCore

/// The MD5s of small bodies. Those that are whole in one turn of an event loop are hashed together, since sixteen at once take no longer than
/// two one after the other. Bound to its event loop.
final class SmallDigests {
    /// A longer body would keep the others waiting.
    static let longest = 16 << 10
    /// As long as this many of the longest, one after the other, is what all take together, at most; by the width of the processor's vectors.
    #if arch(x86_64)
        private static let worth = 2
    #else
        private static let worth = 4
    #endif

    private let eventLoop: any EventLoop
    private var waiting: [(body: ByteBuffer, upload: ObjectUpload)] = []
    private var isScheduled = false

    init(_ eventLoop: any EventLoop) {
        self.eventLoop = eventLoop
    }

    /// Gives the upload the digest of its body at the end of this turn of the loop, or earlier when as many wait as can be hashed at once.
    func add(_ body: ByteBuffer, for upload: ObjectUpload) {
        waiting.append((body, upload))
        if waiting.count == MD5_LANES { return hashAll() }
        guard !isScheduled else { return }
        isScheduled = true
        eventLoop.assumeIsolated().execute { [self] in
            isScheduled = false
            hashAll()
        }
    }

    private func hashAll() {
        let all = waiting
        waiting.removeAll(keepingCapacity: true)
        let digests = Self.digests(of: all.map(\.body))
        for (index, entry) in all.enumerated() { entry.upload.receive(etag: digests[index]) }
    }

    /// 16 bytes for each of at most `MD5_LANES` bodies.
    static func digests(of bodies: [ByteBuffer]) -> [[UInt8]] {
        let lengths = bodies.map(\.readableBytes)
        guard lengths.reduce(0, +) > worth * (lengths.max() ?? 0) else { return bodies.map(BodyDigest.md5) }
        var pointers: [UnsafePointer<UInt8>?] = []
        pointers.reserveCapacity(bodies.count)
        let digests = [UInt8](count: 16 * bodies.count) { target in
            withPointers(to: bodies[...], &pointers) {
                md5_many(Int32(bodies.count), $0, lengths, target.baseAddress)
            }
        }
        return bodies.indices.map { Array(digests[16 * $0..<16 * ($0 + 1)]) }
    }

    /// Calls with the addresses of all bodies, which are valid meanwhile.
    static func withPointers(
        to bodies: ArraySlice<ByteBuffer>, _ pointers: inout [UnsafePointer<UInt8>?],
        _ body: ([UnsafePointer<UInt8>?]) -> Void
    ) {
        guard let first = bodies.first else { return body(pointers) }
        first.withUnsafeReadableBytes { bytes in
            pointers.append(bytes.baseAddress?.assumingMemoryBound(to: UInt8.self))
            withPointers(to: bodies.dropFirst(), &pointers, body)
        }
    }
}
