import Glibc
import HTTPClient
import S3Protocol
import Synchronization
import Throttling

/// Sends signed requests to one endpoint and retries temporary failures. It blocks; any number of threads may use it.
package final class S3Client: Sendable {
    package let endpoint: S3Endpoint
    let http: HTTPClient
    let uploadChecksums: OptionalHeaders
    let downloadChecksums: OptionalHeaders
    let partCopyConditions = OptionalHeaders("if-match")
    let deleteConditions = OptionalHeaders("if-match")
    let tagging = OptionalHeaders("x-amz-tagging")
    private let signer: RequestSigner
    private let deadline: ContinuousClock.Instant?
    private let hasResponded = Atomic(false)
    private let hasEchoedChecksum = Atomic(false)

    private static let backoff = Backoff(first: Duration.milliseconds(200), limit: .seconds(10))

    /// - Parameter deadline: for all requests together. With one, nothing is retried.
    package init(_ endpoint: S3Endpoint, deadline: ContinuousClock.Instant? = nil) {
        self.endpoint = endpoint
        self.deadline = deadline
        var configuration = HTTPClientConfiguration(caFile: endpoint.caFile)
        configuration.verifiesCertificates = endpoint.verifiesCertificates
        http = HTTPClient(configuration)
        uploadChecksums = OptionalHeaders("checksum", areAccepted: endpoint.acceptsChecksums)
        downloadChecksums = OptionalHeaders("checksum", areAccepted: endpoint.acceptsChecksums)
        signer = RequestSigner(
            accessKey: Array(endpoint.accessKey.utf8), secretKey: Array(endpoint.secretKey.utf8),
            region: endpoint.region)
    }

    /// Whether the endpoint has shown that it checks CRC32C. Older ones ignore the header.
    var verifiesCRC: Bool { hasEchoedChecksum.load(ordering: .relaxed) }

    /// Returns a successful response. `body` makes a new stream for each attempt.
    @discardableResult
    func send(_ request: S3Request, body: (() -> HTTPClientBody)? = nil) throws -> HTTPClientResponse {
        try retrying { try sendOnce(request, body: body?()) }
    }

    /// Returns the response's document, whose root element must be `root`.
    func document(_ root: StaticString, _ request: S3Request) throws -> XMLElement {
        try retrying {
            let response = try sendOnce(request, body: nil)
            let body = S3ResponseBody(response.body)
            if body.isError { throw S3Failure(response, from: endpoint) }
            guard let document = body.result(root) else { throw S3Failure.malformed("expected a \(root)") }
            return document
        }
    }

    /// Makes one attempt, and passes the head of a successful response to `receive` with each piece of its body.
    func stream(_ request: S3Request, receive: (HTTPClientResponse, [UInt8]) throws -> Void) throws {
        let response = try http.download(signed(request), receive: receive)
        guard response.isSuccess else { throw S3Failure(response, from: endpoint) }
    }

    /// Repeats `attempt` after temporary failures, with exponential backoff and jitter.
    func retrying<Value>(exceptAfter finalStatus: Int? = nil, _ attempt: () throws -> Value) throws -> Value {
        var pause = Self.backoff.first
        for _ in 1..<(deadline == nil ? endpoint.maxAttempts : 1) {
            do { return try attempt() } catch  where isTemporary(error) {
                if let failure = error as? S3Failure, failure.status == finalStatus { throw failure }
                usleep(UInt32(pause / .microseconds(1) * Double.random(in: 0.5...1)))
                pause = Self.backoff.delay(following: pause)
            }
        }
        return try attempt()
    }

    func isTemporary(_ error: any Error) -> Bool {
        guard let error = error as? HTTPClientError else { return (error as? S3Failure)?.isTemporary == true }
        switch error.kind {
        case .timedOut, .interrupted: return true
        // A wrong address or an untrusted certificate is reported at once.
        case .unreachable: return endpoint.waitsForServer || hasResponded.load(ordering: .relaxed)
        case .invalidRequest, .responseTooLarge, .badRedirect, .cancelled: return false
        }
    }

    func sendOnce(_ request: S3Request, body: HTTPClientBody? = nil) throws -> HTTPClientResponse {
        let content = body ?? request.body.map(HTTPClientBody.bytes) ?? HTTPClientBody.none
        let response = try http.send(signed(request), body: content)
        hasResponded.store(true, ordering: .relaxed)
        guard response.isSuccess else { throw S3Failure(response, from: endpoint) }
        if !verifiesCRC,
            response.bytes(of: "x-amz-checksum-crc32c") ?? response.bytes(of: "x-amz-checksum-algorithm") != nil
        {
            hasEchoedChecksum.store(true, ordering: .relaxed)
        }
        return response
    }

    private func signed(_ request: S3Request) throws -> HTTPClientRequest {
        let (host, path) = endpoint.address(of: request.location)
        let target = request.query.isEmpty ? path : path + "?" + request.encodedQuery
        var headers = request.headers + [HTTPField("Host", host)]
        if let token = endpoint.sessionToken { headers.append(HTTPField("x-amz-security-token", token)) }
        var signed = try HTTPClientRequest(request.method, url: endpoint.scheme + host + target, deadline: deadline)
        signed.headers = signer.sign(
            method: request.method, target: Array(target.utf8), headers: headers.map { ($0.name, $0.value) },
            now: ObjectTime.now.seconds
        ).map { HTTPField(name: $0.name, value: $0.value) }
        // An alias of `mc` without keys is for public buckets.
        if endpoint.accessKey.isEmpty { signed.headers = headers }
        signed.headers += endpoint.operatorHeaders
        return signed
    }
}
