package import Access
internal import CDigest
package import NIOCore

/// What makes the ETag of a body that comes in pieces.
package protocol RunningMD5: AnyObject, Sendable {
    /// The next bytes.
    func update(_ bytes: ByteBuffer)
    /// The 16 bytes of the body's MD5. To be called once for it.
    func finish() -> [UInt8]
}

extension SeriesMD5: RunningMD5 {
    package func update(_ bytes: ByteBuffer) { bytes.withUnsafeReadableBytes { update($0) } }
}

/// Random bytes in place of a body's MD5, which is then not computed. Decision 106 says where that is allowed.
package final class OpaqueETag: RunningMD5 {
    private let bytes: [UInt8]

    /// - Parameter bytes: 16, like an MD5.
    init(_ bytes: [UInt8]) { self.bytes = bytes }

    package func update(_ bytes: ByteBuffer) {}

    package func finish() -> [UInt8] { bytes }
}

/// A running MD5 over a body: the object's ETag.
package final class BodyDigest: RunningMD5, @unchecked Sendable {
    // Unchecked: one user at a time. An upload hands it to one worker after another, never to two at once.
    private var state = md5_begin()

    /// Of the same bytes, while they are in the processor's cache anyway.
    private var sha256State: SHA256State?

    package init(withSHA256: Bool = false) { sha256State = withSHA256 ? sha256_begin() : nil }

    package func update(_ bytes: ByteBuffer) {
        guard sha256State == nil else { return Self.update([self], with: [bytes], length: bytes.readableBytes) }
        bytes.withUnsafeReadableBytes { md5_add(&state, $0.baseAddress, $0.count) }
    }

    /// 32 bytes, if it was made `withSHA256`.
    package var sha256: [UInt8]? {
        sha256State.map { state in
            [UInt8](count: 32) { sha256_end(state, $0.baseAddress?.assumingMemoryBound(to: UInt8.self)) }
        }
    }

    /// Adds the first `length` bytes of one piece to each of at most `MD5_STREAMS` digests.
    static func update(_ digests: [BodyDigest], with pieces: [ByteBuffer], length: Int) {
        var states = digests.map(\.state)
        var pointers: [UnsafePointer<UInt8>?] = []
        let signed = digests.indices.filter { digests[$0].sha256State != nil }
        var signedStates = digests.compactMap(\.sha256State)
        SmallDigests.withPointers(to: pieces[...], &pointers) { pointers in
            md5_add_to_each(Int32(digests.count), &states, pointers, length)
            sha256_add_to_each(Int32(signed.count), &signedStates, signed.map { pointers[$0] }, length)
        }
        for (index, state) in zip(signed, signedStates) { digests[index].sha256State = state }
        for (digest, state) in zip(digests, states) { digest.state = state }
    }

    /// 16 bytes; the digest is of no more use after this.
    package func finish() -> [UInt8] {
        [UInt8](count: 16) { md5_end(state, $0.baseAddress?.assumingMemoryBound(to: UInt8.self)) }
    }

    /// The MD5 of no bytes.
    static let ofEmptyBody = md5([])

    /// Of a whole body.
    static func md5(_ body: ByteBuffer) -> [UInt8] {
        let digest = BodyDigest()
        digest.update(body)
        return digest.finish()
    }

    package static func md5(_ bytes: [UInt8]) -> [UInt8] {
        let digest = BodyDigest()
        bytes.withUnsafeBytes { md5_add(&digest.state, $0.baseAddress, $0.count) }
        return digest.finish()
    }
}
