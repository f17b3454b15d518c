import Access

/// A response with any status.
package struct HTTPClientResponse: Sendable {
    package var status: Int
    package var headers: [HTTPField]
    /// Empty if the body was streamed.
    package var body: [UInt8]

    package init(status: Int, headers: [HTTPField] = [], body: [UInt8] = []) {
        self.status = status
        self.headers = headers
        self.body = body
    }

    package var isSuccess: Bool { (200..<300).contains(status) }

    /// The first header of this name, in any case.
    package func header(_ name: String) -> String? { bytes(of: name).map { String(decoding: $0, as: UTF8.self) } }

    package func bytes(of name: String) -> [UInt8]? { headers.first { $0.isNamed(name) }?.value }
}

/// Why a request got no complete response. The message holds no path, query or header value.
package struct HTTPClientError: Error, Equatable, Sendable, CustomStringConvertible {
    package enum Kind: Sendable {
        /// Nothing was sent.
        case invalidRequest
        /// Nothing was sent: resolution, connection or TLS failed, or no address of the host is allowed.
        case unreachable
        /// The deadline or the idle timeout passed. The server may have acted on the request.
        case timedOut
        /// The connection failed, or the response is malformed or incomplete. The server may have acted.
        case interrupted
        case responseTooLarge
        case badRedirect
        case cancelled
    }

    package let kind: Kind
    package let description: String

    package init(_ kind: Kind, _ description: String) {
        self.kind = kind
        self.description = description
    }

    static let cancelled = HTTPClientError(.cancelled, "the request was cancelled")
    static let outOfMemory = HTTPClientError(.unreachable, "libcurl could not be initialized")
}

/// Collects the header lines that libcurl delivers into the head of the final response.
struct ResponseHeadParser {
    /// Set once the head of a response with a status of 200 or more is complete.
    private(set) var head: HTTPClientResponse?
    private var current: HTTPClientResponse?
    private var size = 0

    /// Of all heads and trailers of one exchange.
    static let maxBytes = 256 << 10

    mutating func receive(_ rawLine: some Collection<UInt8>) throws(HTTPClientError) {
        size += rawLine.count
        guard size <= Self.maxBytes else {
            throw HTTPClientError(.responseTooLarge, "the response headers exceed \(Self.maxBytes) bytes")
        }
        guard head == nil else { return }
        let line = Self.trimmed(rawLine)
        guard var response = current else {
            let words = line.split(separator: 32)
            guard words.count >= 2, let status = Int(String(decoding: words[1], as: UTF8.self)) else {
                throw HTTPClientError(.interrupted, "the response has no valid status line")
            }
            current = HTTPClientResponse(status: status)
            return
        }
        current = nil
        if line.isEmpty {
            if response.status >= 200 { head = response }
            return
        }
        if rawLine.first == 32 || rawLine.first == 9, !response.headers.isEmpty {
            // A folded line continues the previous value (RFC 9112 5.2).
            response.headers[response.headers.count - 1].value += [32] + line
        } else if let colon = line.firstIndex(of: UInt8(ascii: ":")) {
            response.headers.append(HTTPField(name: Array(line[..<colon]), value: Self.trimmed(line[(colon + 1)...])))
        }
        current = response
    }

    private static func trimmed(_ bytes: some Collection<UInt8>) -> [UInt8] {
        Array(Array(bytes).trimming { $0 == 32 || $0 == 9 || $0 == 13 || $0 == 10 })
    }
}
