import CCrypto
import Encoding
import Glibc
import HTTPClient
import JSON
import S3Protocol
import Synchronization

/// Backups at an S3 or Swift endpoint. Object names need no percent-encoding, apart from slashes in a query.
final class RemoteRepository: BackupRepository {
    private let endpoint: RemoteEndpoint
    private let client = HTTPClient()
    private let session = Mutex<(token: String, storageURL: String)?>(nil)
    /// Whether a deletion has left a delete marker.
    private let keepsVersions = Atomic(false)
    private let deletesVersions = Atomic(true)

    private static let timeout = Duration.seconds(120)
    /// A request that has failed in passing is repeated after each of these pauses.
    private static let pauseMilliseconds: [UInt32] = [100, 200, 400, 800, 1600]
    /// A listing may be truncated before its first key, so many times in a row.
    private static let maxEmptyPages = 10_000
    /// A pack may take any time on a slow link, as long as this much of it moves within the client's idle timeout.
    private static let minProgressBytes = 64 << 10
    /// An upload checks after so many bytes whether it has been cancelled.
    private static let uploadPiece = 256 << 10
    /// The status for a range that a truncated object does not have.
    private static let beyondTheEnd = 416
    private static let tooLarge = BackupError.damaged(
        "An object at the backup target is too large to be part of a backup.")

    init(_ endpoint: RemoteEndpoint) { self.endpoint = endpoint }

    deinit { client.close() }

    var takesPacks: Bool { true }

    func get(_ name: String) throws -> [UInt8]? { try contents(at: "/\(name)") }

    func get(_ name: String, range: Range<Int>, until cancellation: Cancellation, decode: ([UInt8]) throws -> [UInt8])
        throws -> [UInt8]?
    {
        try contents(at: "/\(name)", range: range, until: cancellation).map(decode)
    }

    func contents(at target: String) throws -> [UInt8]? {
        let response = try send("GET", target, allowsMissing: true)
        return response.isSuccess ? response.body : nil
    }

    func contents(at target: String, range: Range<Int>, until cancellation: Cancellation) throws -> [UInt8]? {
        var bytes: [UInt8] = []
        let response = try retrying {
            try sendOnce("GET", target, allowsMissing: true) { request in
                try cancellation.check()
                var request = Self.withoutDeadline(request)
                request.headers.append(HTTPField("Range", "bytes=\(range.lowerBound)-\(range.upperBound - 1)"))
                bytes = []
                bytes.reserveCapacity(range.count)
                var received = 0
                return try client.download(request) { head, piece in
                    try cancellation.check()
                    // A server may ignore the range.
                    let skipped = head.status == 206 ? 0 : max(0, range.lowerBound - received)
                    bytes += piece.dropFirst(skipped).prefix(range.count - bytes.count)
                    received += piece.count
                    guard received <= 2 * PackTable.maxPackBytes else { throw Self.tooLarge }
                }
            }
        }
        return response.isSuccess || response.status == Self.beyondTheEnd ? bytes : nil
    }

    func size(of name: String) throws -> Int? {
        let response = try send("HEAD", "/\(name)", allowsMissing: true)
        return response.isSuccess ? response.header("Content-Length").flatMap { Int($0) } ?? 0 : nil
    }

    func put(_ name: String, _ bytes: [UInt8]) throws { _ = try send("PUT", "/\(name)", body: bytes) }

    func put(_ name: String, parts: [[UInt8]], until cancellation: Cancellation) throws {
        let (digests, length) = (digests(of: parts), Int64(parts.reduce(0) { $0 + $1.count }))
        _ = try retrying {
            try sendOnce("PUT", "/\(name)", digests: digests) { request in
                try cancellation.check()
                var rest = parts.slices(of: Self.uploadPiece)[...]
                let body = HTTPClientBody.stream(length: length) {
                    try cancellation.check()
                    return rest.popFirst().map { Array($0) }
                }
                return try client.send(Self.withoutDeadline(request), body: body)
            }
        }
    }

    func delete(_ name: String) throws { _ = try deleteConfirming(name) }

    /// Where the bucket refuses to delete versions, the object stays behind its marker.
    func deleteConfirming(_ name: String) throws -> Bool {
        let (isConfirmed, leftMarker) = try deleteByName(name)
        guard leftMarker, deletesVersions.load(ordering: .relaxed) else { return isConfirmed }
        keepsVersions.store(true, ordering: .relaxed)
        let versions = ObjectVersions(remote: self)
        do { return try versions.remove(versions.all(of: name)) && isConfirmed } catch BackupError.refused {
            return isConfirmed
        }
    }

    /// It lists versions only after a deletion has shown that the bucket keeps them.
    func purge(prefix: String, poll: () throws -> Void, where isGarbage: (_ name: String) -> Bool) throws {
        guard keepsVersions.load(ordering: .relaxed), deletesVersions.load(ordering: .relaxed) else { return }
        try ObjectVersions(remote: self).purge(prefix: prefix, poll: poll, where: isGarbage)
    }

    func stopDeletingVersions() { deletesVersions.store(false, ordering: .relaxed) }

    func deleteByName(_ name: String) throws -> (isConfirmed: Bool, leftMarker: Bool) {
        let (isConfirmed, response) = try deletion("/\(name)")
        return (isConfirmed, endpoint.api == .s3 && response.header("x-amz-delete-marker") == "true")
    }

    /// Returns false if the first request has failed. Even an error may come from a proxy that has passed it on.
    func sendDeletion(_ target: String) throws -> Bool { try deletion(target).isConfirmed }

    private func deletion(_ target: String) throws -> (isConfirmed: Bool, response: HTTPClientResponse) {
        let began = ContinuousClock.now
        do {
            return (true, try sendOnce("DELETE", target, allowsMissing: true) { try client.send($0) })
        } catch BackupError.unavailable where ContinuousClock.now - began < Self.timeout {
            return (false, try send("DELETE", target, allowsMissing: true))
        }
    }

    func list(prefix: String, after marker: String) throws -> [RepositoryEntry] {
        if endpoint.api == .s3 {
            let query: [S3Parameter] = [("list-type", Array("2".utf8)), ("prefix", Array(prefix.utf8))]
            var position: [S3Parameter] = marker.isEmpty ? [] : [("start-after", Array(marker.utf8))]
            for _ in 0..<Self.maxEmptyPages {
                guard let page = try listing("ListBucketResult", query + position) else {
                    throw BackupError.refused("The backup target did not return an S3 listing.")
                }
                guard page.rows.isEmpty, page.isTruncated == true else {
                    return page.rows.map {
                        RepositoryEntry(name: String(decoding: $0.key, as: UTF8.self), size: $0.size)
                    }.markingEnd(if: page.isTruncated == false)
                }
                guard let next = try? page.next(after: position) else { break }
                position = next
            }
            throw BackupError.refused("The backup target returned an invalid listing.")
        } else {
            let (prefix, marker) = (prefix.replacing("/", with: "%2F"), marker.replacing("/", with: "%2F"))
            let body = try send("GET", "?format=json&limit=1000&marker=\(marker)&prefix=\(prefix)").body
            if body.isEmpty { return [] }
            let invalid = BackupError.refused("The backup target did not return a Swift listing.")
            guard let rows = (try? JSONValue(parsing: body))?.array else { throw invalid }
            return try rows.map { row in
                guard let name = row["name"]?.string else { throw invalid }
                return RepositoryEntry(name: name, size: row["bytes"]?.integer)
            }
        }
    }

    /// Requests a page of an S3 listing. `nil` if the response is not a valid `root`.
    func listing(_ root: StaticString, _ query: [S3Parameter]) throws -> S3ListingPage? {
        // Others' keys in the bucket may have characters that XML cannot carry.
        let body = try send("GET", "?encoding-type=url&" + S3Escaping.query(query)).body
        return S3ResponseBody(body).result(root).flatMap { try? S3ListingPage($0, alwaysDecodes: true) }
    }

    /// `target` is what follows the bucket in the URL.
    func send(
        _ method: String, _ target: String, body: [UInt8]? = nil, allowsMissing: Bool = false
    ) throws -> HTTPClientResponse {
        let digests = digests(of: body.map { [$0] })
        return try retrying {
            try sendOnce(method, target, digests: digests, allowsMissing: allowsMissing) {
                try client.send($0, body: body.map { .bytes($0) } ?? .none)
            }
        }
    }

    private func retrying(_ attempt: () throws -> HTTPClientResponse) throws -> HTTPClientResponse {
        let began = ContinuousClock.now
        for pause in Self.pauseMilliseconds {
            do { return try attempt() } catch BackupError.unavailable(let reason) {
                guard ContinuousClock.now - began < Self.timeout else { throw BackupError.unavailable(reason) }
                usleep(.random(in: pause * 500...pause * 1000))
            }
        }
        return try attempt()
    }

    private func sendOnce(
        _ method: String, _ target: String, digests: [HTTPField]? = nil, allowsMissing: Bool = false,
        through transfer: (HTTPClientRequest) throws -> HTTPClientResponse
    ) throws -> HTTPClientResponse {
        func attempt() throws -> HTTPClientResponse {
            let request = try request(method, target, digests: digests ?? self.digests(of: nil))
            return try Self.translatingErrors { try transfer(request) }
        }
        var response = try attempt()
        if response.status == 401, endpoint.api == .swift {
            session.withLock { $0 = nil }
            response = try attempt()
        }
        guard response.isSuccess || allowsMissing && (Self.isMissing(response) || response.status == Self.beyondTheEnd)
        else { throw Self.failure(response, method) }
        return response
    }

    /// MinIO reports a missing retention with status 400.
    private static func isMissing(_ response: HTTPClientResponse) -> Bool {
        let code = S3ResponseBody(response.body).errorCode
        return response.status == 404 ? code != "NoSuchBucket" : code == "NoSuchObjectLockConfiguration"
    }

    /// The headers with which S3 checks a body.
    private func digests(of parts: [[UInt8]]?) -> [HTTPField] {
        guard endpoint.api == .s3 else { return [] }
        let sha256 = Self.digest(EVP_sha256(), of: parts ?? []).map {
            HTTPField(name: Array("x-amz-content-sha256".utf8), value: ByteText.hex($0))
        }
        // A bucket with object lock refuses a PUT without it.
        let md5 = parts.flatMap { Self.digest(EVP_md5(), of: $0) }.map {
            HTTPField(name: Array("Content-MD5".utf8), value: ByteText.base64($0))
        }
        return [sha256, md5].compactMap { $0 }
    }

    private func request(_ method: String, _ target: String, digests: [HTTPField]) throws -> HTTPClientRequest {
        if endpoint.api == .s3 {
            var request = try Self.request(method, "\(endpoint.url)/\(endpoint.bucket)\(target)")
            request.headers = digests
            request.signing = .init(
                accessKey: endpoint.user, secretKey: endpoint.secret, region: endpoint.region ?? "us-east-1")
            return request
        } else {
            let session = try self.session.withLock { $0 } ?? signIn()
            self.session.withLock { $0 = session }
            var request = try Self.request(method, "\(session.storageURL)/\(endpoint.bucket)\(target)")
            request.headers = [HTTPField("X-Auth-Token", session.token)]
            return request
        }
    }

    private func signIn() throws -> (token: String, storageURL: String) {
        guard !endpoint.url.hasSuffix("/v3") else { return try signInWithKeystone() }
        var request = try Self.request("GET", endpoint.url)
        request.headers = [HTTPField("X-Auth-User", endpoint.user), HTTPField("X-Auth-Key", endpoint.secret)]
        let response = try exchange(request, nil)
        guard let token = response.header("X-Auth-Token"), let url = response.header("X-Storage-Url") else {
            throw Self.failure(response, "signing in")
        }
        return (token, url)
    }

    private func signInWithKeystone() throws -> (token: String, storageURL: String) {
        var request = try Self.request("POST", "\(endpoint.url)/auth/tokens")
        request.headers = [HTTPField("Content-Type", "application/json")]
        let body = """
            {"auth": {"identity": {"methods": ["application_credential"], "application_credential":
            {"id": \(JSONValue.string(endpoint.user).text), "secret": \(JSONValue.string(endpoint.secret).text)}}}}
            """
        let response = try exchange(request, Array(body.utf8))
        guard let token = response.header("X-Subject-Token") else { throw Self.failure(response, "signing in") }
        let catalog = (try? JSONValue(parsing: response.body))?["token"]?["catalog"]?.array ?? []
        let store = catalog.filter { $0["type"]?.string == "object-store" }.flatMap { $0["endpoints"]?.array ?? [] }
            .first {
                $0["interface"]?.string == "public"
                    && (endpoint.region == nil || $0["region_id"]?.string == endpoint.region)
            }
        guard let url = store?["url"]?.string else {
            throw BackupError.refused("The catalog of the backup target has no object store in that region.")
        }
        return (token, url)
    }

    private static func request(_ method: String, _ url: String) throws -> HTTPClientRequest {
        guard let url = HTTPURL(url) else { throw BackupError.refused("The backup target has an invalid URL.") }
        var request = HTTPClientRequest(method, url)
        request.deadline = .now + timeout
        // `sendDeletion` has to know of every attempt.
        request.isRepeatable = method != "DELETE"
        request.expectsContinue = false
        return request
    }

    private static func withoutDeadline(_ request: HTTPClientRequest) -> HTTPClientRequest {
        var request = request
        request.deadline = nil
        request.minProgressBytes = minProgressBytes
        return request
    }

    private func exchange(_ request: HTTPClientRequest, _ body: [UInt8]?) throws -> HTTPClientResponse {
        try Self.translatingErrors { try client.send(request, body: body.map { .bytes($0) } ?? .none) }
    }

    private static func translatingErrors(_ transfer: () throws -> HTTPClientResponse) throws -> HTTPClientResponse {
        do { return try transfer() } catch let error as HTTPClientError {
            guard error.kind != .responseTooLarge else { throw tooLarge }
            throw BackupError.unavailable("The backup target is unreachable: \(error)")
        }
    }

    private static func digest(_ algorithm: OpaquePointer?, of parts: [[UInt8]]) -> [UInt8]? {
        guard let context = EVP_MD_CTX_new() else { return nil }
        defer { EVP_MD_CTX_free(context) }
        var digest = [UInt8](repeating: 0, count: Int(EVP_MAX_MD_SIZE))
        var length: UInt32 = 0
        guard EVP_DigestInit_ex(context, algorithm, nil) == 1,
            parts.allSatisfy({ EVP_DigestUpdate(context, $0, $0.count) == 1 }),
            EVP_DigestFinal_ex(context, &digest, &length) == 1
        else { return nil }
        return Array(digest.prefix(Int(length)))
    }

    /// Keeps only the code of an S3 error, because the rest can repeat the access key.
    private static func failure(_ response: HTTPClientResponse, _ operation: String) -> BackupError {
        let body = S3ResponseBody(response.body)
        let code = body.errorCode.map { " (\($0))" } ?? ""
        let message = "The backup target responded to \(operation) with status \(response.status)\(code)."
        // Swift's rate limiter responds with 498.
        let isPassing = response.status == 498 || body.isTemporaryFailure(status: response.status)
        return isPassing ? .unavailable(message) : .refused(message)
    }
}
