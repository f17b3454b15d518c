import NIOCore
import Proxy
import StorageWire

/// Reads the parts of the form in a request's body.
final class FormBody {
    private let request: ProxyRequest
    private var parser: MultipartParser

    init(_ request: ProxyRequest, boundary: [UInt8]) throws(OperationError) {
        guard let parser = MultipartParser(boundary: boundary) else {
            throw UploadForm.invalid(MultipartParser.Problem.start.rawValue)
        }
        self.request = request
        self.parser = parser
    }

    /// Skips to the next part, and returns its headers. Returns `nil` at the end, and must not be called after that.
    func nextPart() async throws -> [MetadataItem]? {
        while case let event = try await nextEvent(), event != .end {
            if case .part(let headers) = event { return headers }
        }
        return nil
    }

    /// The next bytes of the current part; `nil` at its end.
    func nextBytes() async throws -> ByteBuffer? {
        if case .bytes(let bytes) = try await nextEvent() { bytes } else { nil }
    }

    /// The current part as the value of a field, which is cut off if it is too long.
    func readValue() async throws -> [UInt8] {
        var value: [UInt8] = []
        while let bytes = try await nextBytes() {
            value += bytes.readableBytesView.prefix(UploadForm.longestValue - value.count)
        }
        return value
    }

    private func nextEvent() async throws -> MultipartParser.Event {
        while true {
            switch parser.next() {
            case .failure(let problem)?: throw UploadForm.invalid(problem.rawValue)
            case let event?: return event
            case nil: if let chunk = try await request.nextChunk() { parser.feed(chunk) } else { parser.finish() }
            }
        }
    }
}
