internal import Access
private import Glibc
package import NIOCore

/// Compares a body with what its headers said of it, while it goes by. The MD5 is left to whoever computes the ETag (see `BodyDescription.check`).
///
///     var check = BodyCheck(description, defaultAlgorithm: .crc64nvme)
///     check.update(bytes)                                  // for each piece, without the framing of chunks
///     var checksum = try check.finish(trailer: trailer)    // to be kept with the object
package struct BodyCheck {
    private let payload: PayloadPromise
    /// What the headers say that the checksum is.
    private let promised: Checksum?
    private let algorithm: ChecksumAlgorithm?
    private var checksum: RunningChecksum?
    /// Where a hash is promised that is not the checksum anyway.
    private var hash: RunningDigest?
    private var isHashDeferred = false

    /// - Parameter defaultAlgorithm: for clients that ask for no checksum; nil if then there shall be none.
    package init(_ description: BodyDescription, defaultAlgorithm: ChecksumAlgorithm?) {
        payload = description.payload
        promised = description.checksum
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

    /// Leaves the payload's SHA-256 to the caller, who has to `check` it. False if none is computed for its own sake.
    package mutating func deferHash() -> Bool {
        isHashDeferred = hash.take() != nil
        return isHashDeferred
    }

    /// - Parameter sha256: of the body, unless this has computed it.
    /// - Throws: `XAmzContentSHA256Mismatch`.
    package func check(sha256: [UInt8]?) throws(S3Error) {
        guard case .sha256(let promised) = payload, let computed = contradiction(of: promised, sha256) else { return }
        throw S3Error(
            .xAmzContentSHA256Mismatch,
            details: [.init("ClientComputedContentSHA256", promised), .init("S3ComputedContentSHA256", computed)])
    }

    package mutating func update(_ piece: ByteBuffer) {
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
        if !isHashDeferred { try check(sha256: value) }
        guard let algorithm, let value else { return nil }
        let computed = Checksum(algorithm, value)
        if let expected = promised ?? trailer, expected != computed {
            throw S3Error(
                .badDigest, "The \(algorithm.rawValue) you specified did not match the calculated checksum.")
        }
        return computed
    }

    /// The digits of the body's SHA-256, if they are not these.
    ///
    /// - Parameter checksum: is that hash where no other was computed.
    private func contradiction(of promised: [UInt8], _ checksum: [UInt8]?) -> [UInt8]? {
        let length = DigestAlgorithm.sha256.length
        return withUnsafeTemporaryAllocation(byteCount: 3 * length, alignment: 8) { room in
            let digest = UnsafeMutableRawBufferPointer(rebasing: room[..<length])
            let digits = UnsafeMutableRawBufferPointer(rebasing: room[length...])
            if let hash { hash.finish(into: digest) } else { digest.copyBytes(from: checksum ?? []) }
            ByteText.write(hex: UnsafeRawBufferPointer(digest), to: digits)
            let isSame = promised.count == digits.count && memcmp(promised, digits.baseAddress!, digits.count) == 0
            return isSame || digits.elementsEqual(promised.lowercased) ? nil : Array(digits)
        }
    }
}
