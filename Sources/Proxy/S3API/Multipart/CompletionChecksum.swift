import Access
import HTTPServer
import NIOCore
import Proxy
import S3Protocol
import StorageWire

/// The checksum of the whole object that a CompleteMultipartUpload request expects.
struct CompletionChecksum {
    private let algorithm: ChecksumAlgorithm
    private let text: [UInt8]

    /// `nil` if the request has none.
    init?(_ head: RequestHead) {
        var found: (algorithm: ChecksumAlgorithm, text: [UInt8])?
        head.forEachField { name, value in
            guard name.hasPrefixIgnoringCase("x-amz-checksum-"),
                let algorithm = ChecksumAlgorithm(header: name.map(ASCII.lower))
            else { return }
            found = (algorithm, Array(value))
        }
        guard let found else { return nil }
        (algorithm, text) = found
    }

    /// Fails with `BadDigest` unless the parts have this checksum.
    ///
    /// If the upload names no algorithm, a full-object or a composite checksum of any algorithm will do. The parts are
    /// read only if their own checksums do not decide it.
    ///
    /// - Parameter read: passes on the bytes of a part.
    func verify(
        _ parts: [TableRow], kind: ChecksumKind?,
        read: (TableRow, _ onChunk: @escaping (ByteBuffer) -> Void) async throws -> Void
    ) async throws {
        let kinds = kind.map { [$0] } ?? [true, false].map { ChecksumKind(algorithm, isFullObject: $0) }
        let known = kinds.compactMap { ObjectChecksum(of: parts, $0) }.filter { $0.algorithm == algorithm }
        if known.contains(where: { matches($0.text) }) { return }
        guard kind == nil, known.count < kinds.count else { throw mismatch }
        var whole = RunningChecksum(algorithm)
        var checksums: [Checksum] = []
        for part in parts {
            var own = RunningChecksum(algorithm)
            try await read(part) { chunk in
                chunk.withUnsafeReadableBytes { bytes in
                    whole.update(bytes)
                    own.update(bytes)
                }
            }
            checksums.append(Checksum(algorithm, own.finish()))
        }
        let computed = [Checksum(algorithm, whole.finish()).base64, Checksum.composite(checksums)]
        guard computed.compactMap({ $0 }).contains(where: matches) else { throw mismatch }
    }

    /// The number of parts after a composite checksum is optional.
    private func matches(_ computed: [UInt8]) -> Bool {
        text == computed || text.elementsEqual(computed.prefix { $0 != UInt8(ascii: "-") })
    }

    private var mismatch: S3Error {
        S3Error(.badDigest, "The \(algorithm.rawValue) you specified did not match the calculated checksum.")
    }
}
