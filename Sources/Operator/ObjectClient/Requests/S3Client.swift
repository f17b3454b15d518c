import Glibc
import HTTPClient
import LocalNode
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
    /// Those of the buckets that the endpoint has said are not in its own region. Empty text stands for the service.
    private let regions = Mutex<[String: String]>([:])
    private let isSource: Bool
    private let deadline: ContinuousClock.Instant?
    private let hasResponded = Atomic(false)
    private let hasEchoedChecksum = Atomic(false)

    private static let backoff = Backoff(first: Duration.milliseconds(200), limit: .seconds(10))
    private static let maxObjectFailures = 3

    /// - Parameter deadline: for all requests together. With one, nothing is retried.
    package convenience init(_ endpoint: S3Endpoint, deadline: ContinuousClock.Instant? = nil) {
        self.init(endpoint, deadline: deadline, isSource: false)
    }

    private init(_ endpoint: S3Endpoint, deadline: ContinuousClock.Instant?, isSource: Bool) {
        self.isSource = isSource
        self.endpoint = endpoint
        self.deadline = deadline
        var configuration = HTTPClientConfiguration(caFile: endpoint.caFile)
        configuration.verifiesCertificates = endpoint.verifiesCertificates
        http = HTTPClient(configuration)
        uploadChecksums = OptionalHeaders("checksum", areAccepted: endpoint.acceptsChecksums)
        downloadChecksums = OptionalHeaders("checksum", areAccepted: endpoint.acceptsChecksums)
    }

    /// A client that soon gives up on an object that fails while its bucket responds, and reports that as no outage.
    ///
    /// MinIO reports a damaged object with 503, or by ending the response early.
    var asSource: S3Client { isSource ? self : S3Client(endpoint, deadline: deadline, isSource: true) }

    /// Whether the endpoint has shown that it checks CRC32C. Older ones ignore the header.
    var verifiesCRC: Bool { hasEchoedChecksum.load(ordering: .relaxed) }

    /// Returns a successful response. `body` makes a new stream for each attempt.
    @discardableResult
    func send(_ request: S3Request, body: (() -> HTTPClientBody)? = nil) throws -> HTTPClientResponse {
        try retrying(about: request.location) { try sendOnce(request, body: body?()) }
    }

    /// Returns the response's document, whose root element must be `root`.
    func document(_ root: StaticString, _ request: S3Request) throws -> XMLElement {
        try retrying(about: request.location) {
            let response = try sendOnce(request, body: nil)
            let body = S3ResponseBody(response.body)
            if body.isError { throw S3Failure(response, from: endpoint) }
            guard let document = body.result(root) else { throw S3Failure.malformed("expected a \(root)") }
            return document
        }
    }

    /// Makes one attempt, and passes the head of a successful response to `receive` with each piece of its body.
    func stream(_ request: S3Request, receive: (HTTPClientResponse, [UInt8]) throws -> Void) throws {
        _ = try exchange(request) { try http.download($0, receive: receive) }
    }

    /// Repeats `attempt` after temporary failures, with exponential backoff and jitter.
    ///
    /// - Parameter location: what it asks for; see `asSource`.
    func retrying<Value>(
        about location: S3Location? = nil, exceptAfter finalStatus: Int? = nil, _ attempt: () throws -> Value
    ) throws -> Value {
        var pause = Self.backoff.first
        var attemptsLeft = deadline == nil ? endpoint.maxAttempts : 1
        var ownFailures = 0
        var knowsRegion = false
        while true {
            do { return try attempt() } catch let failure as S3Failure where failure.region != nil && !knowsRegion {
                knowsRegion = true
            } catch  where isTemporary(error) {
                let failure = error as? S3Failure
                if let failure, failure.status == finalStatus { throw failure }
                attemptsLeft -= 1
                let isThrottled = failure?.code == "SlowDown" || failure?.status == 429
                if isSource, !isThrottled, let location, !location.key.isEmpty, serves(location.root) {
                    ownFailures += 1
                    guard ownFailures < Self.maxObjectFailures, attemptsLeft > 0 else {
                        throw CommandError("the source cannot deliver it, although it responds otherwise: \(error)")
                    }
                }
                guard attemptsLeft > 0 else { throw error }
                usleep(UInt32(pause / .microseconds(1) * Double.random(in: 0.5...1)))
                pause = Self.backoff.delay(following: pause)
            }
        }
    }

    private func serves(_ bucket: S3Location) -> Bool {
        do { _ = try sendOnce(S3Request("HEAD", bucket)) } catch { return !error.isOutage }
        return true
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
        let response = try exchange(request) { try http.send($0, body: content) }
        if !verifiesCRC,
            response.bytes(of: "x-amz-checksum-crc32c") ?? response.bytes(of: "x-amz-checksum-algorithm") != nil
        {
            hasEchoedChecksum.store(true, ordering: .relaxed)
        }
        return response
    }

    /// Returns a successful response. If the endpoint asks for another region, the next attempt is signed for that.
    private func exchange(_ request: S3Request, _ send: (HTTPClientRequest) throws -> HTTPClientResponse) throws
        -> HTTPClientResponse
    {
        let bucket = request.location?.bucket ?? ""
        let region = regions.withLock { $0[bucket] } ?? endpoint.region
        let response = try send(signed(request, for: region))
        hasResponded.store(true, ordering: .relaxed)
        guard !response.isSuccess else { return response }
        let failure = S3Failure(response, from: endpoint, signed: region)
        if let named = failure.region { regions.withLock { $0[bucket] = named } }
        throw failure
    }

    private func signed(_ request: S3Request, for region: String) throws -> HTTPClientRequest {
        let signer = RequestSigner(
            accessKey: Array(endpoint.accessKey.utf8), secretKey: Array(endpoint.secretKey.utf8), region: region)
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
