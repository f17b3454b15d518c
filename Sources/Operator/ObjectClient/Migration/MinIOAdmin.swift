import Cryptography
import HTTPClient
import JSON
import LocalNode
import S3Protocol

/// Sends requests to MinIO's admin API, at a MinIO or at a Ringfort.
struct MinIOAdmin: Sendable {
    /// An error response.
    struct Failure: Error, CustomStringConvertible {
        let status: Int
        var code: String?
        let description: String
    }

    let client: S3Client

    private static let maxResponseBytes = 256 << 20
    private static let maxMessageLength = 300

    init(_ client: S3Client) { self.client = client }

    /// Returns the response's body.
    @discardableResult
    func send(_ method: String, _ route: String, _ query: [String: String] = [:], body: [UInt8] = []) throws -> [UInt8]
    {
        let endpoint = client.endpoint
        // The empty region tells a Ringfort that this is not for a bucket named `minio`.
        let signer = RequestSigner(
            accessKey: Array(endpoint.accessKey.utf8), secretKey: Array(endpoint.secretKey.utf8), region: "")
        let parameters = query.isEmpty ? "" : "?" + S3Request(method, nil, query: query).encodedQuery
        let target = "/minio/admin/v3/" + route + parameters
        var headers = [HTTPField("Host", endpoint.url.authority), HTTPField("\(MinIOSealing.quickHeader)", "1")]
        if let token = endpoint.sessionToken { headers.append(HTTPField("x-amz-security-token", token)) }
        return try client.retrying {
            var request = try HTTPClientRequest(method, url: endpoint.scheme + endpoint.url.authority + target)
            request.maxResponseBytes = Self.maxResponseBytes
            request.headers = signer.sign(
                method: method, target: Array(target.utf8), headers: headers.map { ($0.name, $0.value) },
                now: ObjectTime.now.seconds, payloadHash: Array(Checksum(.sha256, of: body).hex.utf8)
            ).map { HTTPField(name: $0.name, value: $0.value) }
            request.headers += endpoint.operatorHeaders
            let response = try client.http.send(request, body: method == "GET" ? HTTPClientBody.none : .bytes(body))
            guard !response.isSuccess else { return response.body }
            let failure = S3Failure(response, from: endpoint)
            if failure.isTemporary { throw failure }
            let document = try? JSONValue(parsing: response.body)
            let message = document?["Message"]?.string
            throw Failure(
                status: response.status, code: document?["Code"]?.string,
                description: message.map { String($0.prefix(Self.maxMessageLength)) } ?? failure.description)
        }
    }

    /// For a body that the API wants encrypted with the caller's secret key.
    @discardableResult
    func send(_ method: String, _ route: String, _ query: [String: String] = [:], sealing body: JSONValue) throws
        -> [UInt8]
    {
        try send(method, route, query, body: MinIOSealing.seal(body.encoded, password: password, isQuick: true))
    }

    /// `nil` if the server lacks the route, the key may not use it, or a proxy keeps it closed.
    func readIfAvailable(_ route: String, _ query: [String: String] = [:], isSealed: Bool = false) throws -> JSONValue?
    {
        do { return try read(route, query, isSealed: isSealed) } catch is Failure { return nil }
    }

    /// `nil` if there is no such thing.
    func read(_ route: String, _ query: [String: String] = [:], isSealed: Bool = false) throws -> JSONValue? {
        do { return try document(route, query, isSealed: isSealed) } catch let failure as Failure
            where failure.status == 404
        {
            return nil
        }
    }

    func document(_ route: String, _ query: [String: String] = [:], isSealed: Bool = false) throws -> JSONValue {
        try parse(send("GET", route, query), of: route, isSealed: isSealed)
    }

    func parse(_ body: [UInt8], of route: String, isSealed: Bool) throws -> JSONValue {
        let text = isSealed ? try MinIOSealing.open(body, password: password) : body
        guard let document = try? JSONValue(parsing: text) else {
            throw CommandError("the response to \(route) is not JSON")
        }
        return document
    }

    var password: String { client.endpoint.secretKey }
}
