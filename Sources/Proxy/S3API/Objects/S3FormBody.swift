import Access
import HTTPServer
import NIOCore
import Proxy
import S3Protocol
import StorageWire

/// Reads the body of PostObject: first its fields, then its file.
struct S3FormBody {
    private let request: ProxyRequest
    private var parser: MultipartParser

    private final class Discarder: BodyConsumer {
        func receive(_ chunk: ByteBuffer) {}
        func receiveEnd() {}
    }

    init(of request: ProxyRequest) throws(S3Error) {
        let type = ParameterizedValue(request.head.value(of: "content-type") ?? [])
        guard type.value.equalsIgnoringCase("multipart/form-data") else {
            throw S3Error(.malformedPOSTRequest, "The body of a POST of an object is multipart/form-data.")
        }
        guard let parser = MultipartParser(boundary: type["boundary"] ?? []) else {
            throw S3Error(.malformedPOSTRequest)
        }
        self.request = request
        self.parser = parser
    }

    /// Reads up to the first byte of the file.
    mutating func readFields() async throws -> PostForm {
        var form = PostForm()
        while true {
            guard case .part(let headers) = try await next() else { continue }
            let disposition = ParameterizedValue(headers.value(of: "content-disposition") ?? [])
            let name = disposition["name"] ?? []
            guard !name.equalsIgnoringCase("file") else {
                form.substitute(filename: disposition["filename"] ?? [])
                return form
            }
            var value: [UInt8] = []
            while case .bytes(let bytes) = try await next() {
                value += bytes.readableBytesView.prefix(PostForm.limit + 1 - value.count)
            }
            if !name.isEmpty { try form.append(name, value) }
        }
    }

    /// Passes on the file. Whatever follows it is ignored.
    mutating func readFile(into writer: ObjectWriter) async throws {
        while case .bytes(let bytes) = try await next() { try await writer.write(bytes) }
        request.streamBody(to: Discarder())
        request.setBodyPaused(false)
    }

    private mutating func next() async throws -> MultipartParser.Event {
        while true {
            switch parser.next() {
            case .end?: throw S3Error(.invalidArgument, "POST requires exactly one file upload per request.")
            case .failure(let problem)?: throw S3Error(.malformedPOSTRequest, problem.rawValue)
            case let event?: return event
            case nil: if let chunk = try await request.nextChunk() { parser.feed(chunk) } else { parser.finish() }
            }
        }
    }
}

/// Checks the size and the checksums of a form's file, and stores the checksum with it.
final class S3FormFile: BodyFilter {
    /// Set once the file is whole.
    private(set) var checksum: ObjectChecksum?
    private let lengths: PostPolicy.LengthRange?
    private let description: BodyDescription
    private var bodyCheck: BodyCheck
    private var size: UInt64 = 0

    /// - Parameter fields: they have the checksums that PutObject has in headers.
    init(fields: [MetadataItem], lengths: PostPolicy.LengthRange?) throws(S3Error) {
        let empty = UnsafeRawBufferPointer(start: nil, count: 0)
        var headers = SignableRequest(method: empty, target: empty)
        for field in fields {
            field.name.withUnsafeBytes { name in field.value.withUnsafeBytes { headers.append(name: name, value: $0) } }
        }
        self.lengths = lengths
        description = try BodyDescription(headers, payload: .unsigned, contentLength: 0)
        bodyCheck = BodyCheck(description, defaultAlgorithm: try ChecksumKind(fields)?.algorithm ?? .crc64nvme)
    }

    func take(_ chunk: ByteBuffer, _ bytes: (ByteBuffer) -> Void) throws {
        size += UInt64(chunk.readableBytes)
        guard size <= min(lengths?.most ?? .max, S3ObjectWrite.largest) else { throw S3Error(.entityTooLarge) }
        bodyCheck.update(chunk)
        bytes(chunk)
    }

    func finish() throws {
        try lengths?.check(size)
        checksum = try bodyCheck.finish(trailer: nil).map(ObjectChecksum.init)
    }

    func check(md5: [UInt8]) throws {
        guard description.md5 ?? md5 == md5 else { throw S3Error(.badDigest) }
    }

    func amend(_ metadata: ObjectMetadata) -> ObjectMetadata {
        var metadata = metadata
        if let checksum { metadata.set(checksum) }
        return metadata
    }
}
