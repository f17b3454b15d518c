internal import Access
package import NIOCore

/// Compares a body with what its headers said of it, while it goes by. The MD5 is left to whoever computes the ETag (see `BodyDescription.check`).
///
///     let check = BodyCheck(description, defaultAlgorithm: .crc64nvme)
///     check.update(bytes)                                  // for each piece, without the framing of chunks
///     let checksum = try check.finish(trailer: trailer)    // to be kept with the object
package final class BodyCheck: @unchecked Sendable {
    // Unchecked: one user at a time. An upload may hand it to one worker after another, never to two at once.
    private let description: BodyDescription
    private let algorithm: ChecksumAlgorithm?
    private var checksum: RunningChecksum?
    /// Where a hash is promised that is not the checksum anyway.
    private let hash: RunningDigest?

    /// - Parameter defaultAlgorithm: for clients that ask for no checksum; nil if then there shall be none.
    package init(_ description: BodyDescription, defaultAlgorithm: ChecksumAlgorithm?) {
        self.description = description
        algorithm = description.algorithm ?? defaultAlgorithm
        checksum = algorithm.map { RunningChecksum($0) }
        if case .sha256 = description.payload, algorithm != .sha256 {
            hash = RunningDigest(.sha256)
        } else {
            hash = nil
        }
    }

    /// Whether anything has to be computed.
    package var isNeeded: Bool { checksum != nil || hash != nil }

    package func update(_ piece: ByteBuffer) {
        piece.withUnsafeReadableBytes { bytes in
            checksum?.update(bytes)
            hash?.update(bytes)
        }
    }

    /// The checksum of the body, once all of it went by; this is of no more use then.
    /// - Parameter trailer: what came behind the body.
    /// - Throws: `XAmzContentSHA256Mismatch` or `BadDigest`.
    package func finish(trailer: Checksum?) throws(S3Error) -> Checksum? {
        let value = checksum?.finish()
        if case .sha256(let promised) = description.payload, let digest = hash?.finish() ?? value {
            let computed = ByteText.hex(digest)
            guard computed == promised || computed == promised.lowercased else {
                throw S3Error(
                    .xAmzContentSHA256Mismatch,
                    details: [
                        .init("ClientComputedContentSHA256", promised), .init("S3ComputedContentSHA256", computed),
                    ])
            }
        }
        guard let algorithm, let value else { return nil }
        let computed = Checksum(algorithm, value)
        if let expected = description.checksum ?? trailer, expected != computed {
            throw S3Error(
                .badDigest, "The \(algorithm.rawValue) you specified did not match the calculated checksum.")
        }
        return computed
    }
}
