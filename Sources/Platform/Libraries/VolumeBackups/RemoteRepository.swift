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

    private static let timeout = Duration.seconds(120)
    /// A request that has failed in passing is repeated after each of these pauses.
    private static let pauseMilliseconds: [UInt32] = [100, 200, 400, 800, 1600]
    /// A listing may be truncated before its first key, so many times in a row.
    private static let maxEmptyPages = 10_000

    init(_ endpoint: RemoteEndpoint) { self.endpoint = endpoint }

    deinit { client.close() }

    func get(_ name: String) throws -> [UInt8]? {
        let response = try send("GET", "/\(name)", allowsMissing: true)
        return response.isSuccess ? response.body : nil
    }

    func size(of name: String) throws -> Int? {
        let response = try send("HEAD", "/\(name)", allowsMissing: true)
        return response.isSuccess ? response.header("Content-Length").flatMap { Int($0) } ?? 0 : nil
    }

    func put(_ name: String, _ bytes: [UInt8]) throws { _ = try send("PUT", "/\(name)", body: bytes) }
    func delete(_ name: String) throws { _ = try deleteConfirming(name) }
    func deleteConfirming(_ name: String) throws -> Bool { try sendDeletion("/\(name)") }

    /// Returns false if the first request has failed. Even an error may come from a proxy that has passed it on.
    func sendDeletion(_ target: String) throws -> Bool {
        let began = ContinuousClock.now
        do {
            _ = try sendOnce("DELETE", target, body: nil, allowsMissing: true)
            return true
        } catch BackupError.unavailable where ContinuousClock.now - began < Self.timeout {
            _ = try send("DELETE", target, allowsMissing: true)
            return false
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
                    }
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
        let began = ContinuousClock.now
        for pause in Self.pauseMilliseconds {
            do {
                return try sendOnce(method, target, body: body, allowsMissing: allowsMissing)
            } catch BackupError.unavailable(let reason) {
                guard ContinuousClock.now - began < Self.timeout else { throw BackupError.unavailable(reason) }
                usleep(.random(in: pause * 500...pause * 1000))
            }
        }
        return try sendOnce(method, target, body: body, allowsMissing: allowsMissing)
    }

    private func sendOnce(_ method: String, _ target: String, body: [UInt8]?, allowsMissing: Bool) throws
        -> HTTPClientResponse
    {
        var response = try exchange(request(method, target, body: body), body)
        if response.status == 401, endpoint.api == .swift {
            session.withLock { $0 = nil }
            response = try exchange(request(method, target, body: body), body)
        }
        guard response.isSuccess || allowsMissing && Self.isMissing(response) else {
            throw Self.failure(response, method)
        }
        return response
    }

    /// MinIO reports a missing retention with status 400.
    private static func isMissing(_ response: HTTPClientResponse) -> Bool {
        let code = S3ResponseBody(response.body).errorCode
        return response.status == 404 ? code != "NoSuchBucket" : code == "NoSuchObjectLockConfiguration"
    }

    private func request(_ method: String, _ target: String, body: [UInt8]?) throws -> HTTPClientRequest {
        if endpoint.api == .s3 {
            var request = try Self.request(method, "\(endpoint.url)/\(endpoint.bucket)\(target)")
            request.headers = [HTTPField("x-amz-content-sha256", ChunkHash(of: body ?? []).hex)]
            // A bucket with object lock refuses a PUT without it.
            if let digest = body.flatMap(Self.md5) {
                request.headers.append(
                    HTTPField("Content-MD5", String(decoding: ByteText.base64(digest), as: UTF8.self)))
            }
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
        return request
    }

    private func exchange(_ request: HTTPClientRequest, _ body: [UInt8]?) throws -> HTTPClientResponse {
        do { return try client.send(request, body: body.map { .bytes($0) } ?? .none) } catch {
            guard (error as? HTTPClientError)?.kind != .responseTooLarge else {
                throw BackupError.damaged("An object at the backup target is too large to be part of a backup.")
            }
            throw BackupError.unavailable("The backup target is unreachable: \(error)")
        }
    }

    private static func md5(_ bytes: [UInt8]) -> [UInt8]? {
        var digest = [UInt8](repeating: 0, count: 16)
        return EVP_Digest(bytes, bytes.count, &digest, nil, EVP_md5(), nil) == 1 ? digest : nil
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
