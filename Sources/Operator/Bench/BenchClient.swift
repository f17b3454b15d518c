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

    init(_ response: HTTPClientResponse) {
        description = "\(response.status)" + (S3ResponseBody(response.body).errorCode.map { " \($0)" } ?? "")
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
        let parameters = S3Escaping.query(query.map { ($0.name, Array($0.value.utf8)) })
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
        guard let document = S3ResponseBody(try send("GET", query: query)).result(root) else {
            throw BenchFailure("the response is not a \(root)")
        }
        return document
    }
}
