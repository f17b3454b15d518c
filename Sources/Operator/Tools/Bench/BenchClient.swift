package import HTTPClient
import S3Protocol

/// An S3 endpoint and the keys for it.
package struct BenchEndpoint: Sendable {
    /// Without a final slash.
    let url: String
    let signing: HTTPClientRequest.AWSSigning
    let sessionToken: String?
    let caFile: String?
    let existingBucket: String?

    package init(
        url: String, signing: HTTPClientRequest.AWSSigning, sessionToken: String?, caFile: String?,
        existingBucket: String?
    ) {
        self.url = url
        self.signing = signing
        self.sessionToken = sessionToken
        self.caFile = caFile
        self.existingBucket = existingBucket
    }
}

/// A response that is not the expected one.
struct BenchFailure: Error, CustomStringConvertible {
    let description: String
    /// Of an error response.
    var status: Int?

    init(_ description: String) { self.description = description }

    /// Keeps only letters, digits and dots of the endpoint's error code, which goes to a terminal.
    init(_ response: HTTPClientResponse) {
        let code = (try? XMLElement.parse(response.body))?.value(of: "Code") ?? []
        let printable = code.prefix(64).filter { ($0 | 32) &- 97 < 26 || $0 &- 48 < 10 || $0 == UInt8(ascii: ".") }
        description = "\(response.status)" + (printable.isEmpty ? "" : " " + String(decoding: printable, as: UTF8.self))
        status = response.status
    }
}

/// One connection to the bucket of a benchmark, with path-style requests. For one thread.
final class BenchClient {
    private let endpoint: BenchEndpoint
    private let bucket: String
    private let http: HTTPClient

    init(_ endpoint: BenchEndpoint, bucket: String) {
        (self.endpoint, self.bucket) = (endpoint, bucket)
        http = HTTPClient(HTTPClientConfiguration(caFile: endpoint.caFile))
    }

    deinit { http.close() }

    /// Returns the body of a 2xx response, unless `receive` takes it; throws for any other.
    ///
    /// - Parameter key: needs no percent-encoding; `nil` for the bucket.
    @discardableResult
    func send(
        _ method: String, key: String? = nil, query: [(name: String, value: String)] = [], headers: [HTTPField] = [],
        body: HTTPClientBody = .none, receive: (([UInt8]) throws -> Void)? = nil
    ) throws -> [UInt8] {
        let parameters = query.map { "\($0.name)=\(Self.encoded($0.value))" }.joined(separator: "&")
        let target = "/\(bucket)" + (key.map { "/\($0)" } ?? "") + (query.isEmpty ? "" : "?\(parameters)")
        var request = try HTTPClientRequest(method, url: endpoint.url + target)
        request.headers = headers + (endpoint.sessionToken.map { [HTTPField("x-amz-security-token", $0)] } ?? [])
        request.signing = endpoint.signing
        let response: HTTPClientResponse
        if let receive {
            response = try http.send(request, body: body, receive: receive)
        } else {
            response = try http.send(request, body: body)
        }
        guard response.isSuccess else { throw BenchFailure(response) }
        return response.body
    }

    /// GETs a document of the bucket whose root element must be `root`.
    func document(_ root: StaticString, query: [(name: String, value: String)]) throws -> XMLElement {
        let body = try send("GET", query: query)
        guard let document = try? XMLElement.parse(body), document.has(root) else {
            throw BenchFailure("the response is not a \(root)")
        }
        return document
    }

    private static func encoded(_ text: String) -> String {
        text.utf8.map { byte -> String in
            let isUnreserved = (byte | 32) &- 97 < 26 || byte &- 48 < 10 || "-._~".utf8.contains(byte)
            if isUnreserved { return String(UnicodeScalar(byte)) }
            return (byte < 16 ? "%0" : "%") + String(byte, radix: 16, uppercase: true)
        }.joined()
    }
}

extension XMLElement {
    /// The text of the first child with this name.
    func string(_ name: StaticString) -> String? { value(of: name).map { String(decoding: $0, as: UTF8.self) } }
}
