import CCrypto
import Encoding
import Glibc
import HTTPClient
import JSON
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
        let (prefix, marker) = (prefix.replacing("/", with: "%2F"), marker.replacing("/", with: "%2F"))
        if endpoint.api == .s3 {
            var position = marker.isEmpty ? ("", "") : ("", "&start-after=\(marker)")
            for _ in 0..<Self.maxEmptyPages {
                // In the order that the signature needs. Our keys hold nothing that XML escapes.
                let body = try send("GET", "?\(position.0)list-type=2&prefix=\(prefix)\(position.1)").body
                let tags = String(decoding: body, as: UTF8.self).split(separator: "<")
                guard tags.contains(where: { $0.hasPrefix("ListBucketResult") }) else {
                    throw BackupError.refused("The backup target did not return an S3 listing.")
                }
                let keys = Self.values(of: "Key", in: tags)
                guard keys.isEmpty, Self.values(of: "IsTruncated", in: tags) == ["true"] else {
                    let sizes = Self.values(of: "Size", in: tags)
                    return keys.indices.map {
                        RepositoryEntry(name: keys[$0], size: sizes.count == keys.count ? Int(sizes[$0]) : nil)
                    }
                }
                guard let token = Self.values(of: "NextContinuationToken", in: tags).first else { break }
                position = ("continuation-token=\(Self.queryValue(xml: token))&", "")
            }
            throw BackupError.refused("The backup target returned an invalid listing.")
        } else {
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

    private static func values(of element: String, in tags: [Substring]) -> [String] {
        tags.filter { $0.hasPrefix(element + ">") }.map { String($0.dropFirst(element.count + 1)) }
    }

    private static func queryValue(xml text: String) -> String {
        let entities = [("&lt;", "<"), ("&gt;", ">"), ("&quot;", "\""), ("&apos;", "'"), ("&amp;", "&")]
        return S3Text.escaped(entities.reduce(text) { $0.replacing($1.0, with: $1.1) }.utf8)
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
        response.status == 404 ? code(response) != "NoSuchBucket" : code(response) == "NoSuchObjectLockConfiguration"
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

    /// Only the code of an S3 error, because the rest can repeat the access key. Empty if there is none.
    private static func code(_ response: HTTPClientResponse) -> String {
        let tags = String(decoding: response.body.prefix(4096), as: UTF8.self).split(separator: "<")
        return String(
            (values(of: "Code", in: tags).first ?? "").filter { $0.isASCII && ($0.isLetter || $0.isNumber) }.prefix(64))
    }

    private static func failure(_ response: HTTPClientResponse, _ operation: String) -> BackupError {
        let code = code(response)
        let message =
            "The backup target responded to \(operation) with status \(response.status)\(code.isEmpty ? "" : " (\(code))")."
        let isPassing =
            [408, 429, 498, 500, 502, 503, 504].contains(response.status)
            || ["RequestTimeout", "OperationAborted", "BadDigest"].contains(code)
        return isPassing ? .unavailable(message) : .refused(message)
    }
}
