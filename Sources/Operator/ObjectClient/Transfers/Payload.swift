import Encoding
import HTTPClient
import S3Protocol

/// The body of an object or a part. A range of a file is read again for each use, so that it takes no memory.
enum Payload {
    case bytes([UInt8])
    case file(OpenFile, Range<Int64>)

    var size: Int {
        switch self {
        case .bytes(let bytes): bytes.count
        case .file(_, let range): range.count
        }
    }

    func checksum(_ algorithm: ChecksumAlgorithm) throws -> Checksum {
        switch self {
        case .bytes(let bytes): return Checksum(algorithm, of: bytes)
        case .file(let file, let range):
            var running = RunningChecksum(algorithm)
            try file.scan(range) { chunk in chunk.withUnsafeBytes { running.update($0) } }
            return Checksum(algorithm, running.finish())
        }
    }

    /// Sends it with a checksum, so that the endpoint refuses damaged bytes before they replace anything.
    @discardableResult
    func send(_ request: S3Request, _ context: TransferContext) throws -> StoredPart {
        var request = request
        let crc = context.client.endpoint.acceptsChecksums ? try checksum(.crc32c).base64.text : nil
        if let crc { request.headers.append(HTTPField("x-amz-checksum-crc32c", crc)) }
        if crc == nil || !context.client.verifiesCRC {
            request.headers.append(HTTPField("Content-MD5", try checksum(.md5).base64.text))
        }
        // A retry does not count its bytes again.
        var reported = 0
        func report(_ sent: Int) {
            context.progress.advance(bytes: max(sent - reported, 0))
            reported = max(sent, reported)
        }
        let response = try context.client.send(request) { body(report) }
        report(size)
        guard let etag = response.header("ETag") else { throw S3Failure.malformed("it lacks an ETag") }
        return StoredPart(etag: etag, crc: context.client.verifiesCRC ? crc : nil)
    }

    private func body(_ report: @escaping (_ sent: Int) -> Void) -> HTTPClientBody {
        switch self {
        case .bytes(let bytes): return .bytes(bytes)
        case .file(let file, let range):
            var rest = range
            return .stream(length: Int64(range.count)) {
                guard !rest.isEmpty else { return nil }
                report(range.count - rest.count)
                let chunk = rest.piece(0, of: OpenFile.chunkSize)
                rest = chunk.upperBound..<range.upperBound
                return try file.read(chunk)
            }
        }
    }
}

extension Checksum {
    init(_ algorithm: ChecksumAlgorithm, of bytes: [UInt8]) {
        var running = RunningChecksum(algorithm)
        bytes.withUnsafeBytes { running.update($0) }
        self.init(algorithm, running.finish())
    }

    var hex: String { ByteText.hex(value).text }

    static func sha256Hex(_ text: String) -> String { Checksum(.sha256, of: Array(text.utf8)).hex }
}
