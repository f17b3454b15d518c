import HTTPClient
import JSON
import Synchronization

/// Backups at an S3 or Swift endpoint. Object names need no percent-encoding, apart from slashes in a query.
final class RemoteRepository: BackupRepository {
    private let endpoint: RemoteEndpoint
    private let client = HTTPClient()
    private let session = Mutex<(token: String, storageURL: String)?>(nil)

    private static let timeout = Duration.seconds(120)

    init(_ endpoint: RemoteEndpoint) { self.endpoint = endpoint }

    deinit { client.close() }

    func get(_ name: String) throws -> [UInt8]? {
        let response = try send("GET", "/\(name)", allowsMissing: true)
        return response.isSuccess ? response.body : nil
    }

    func contains(_ name: String) throws -> Bool { try send("HEAD", "/\(name)", allowsMissing: true).isSuccess }
    func put(_ name: String, _ bytes: [UInt8]) throws { _ = try send("PUT", "/\(name)", body: bytes) }
    func delete(_ name: String) throws { _ = try send("DELETE", "/\(name)", allowsMissing: true) }

    func list(prefix: String, after marker: String) throws -> [String] {
        let (prefix, marker) = (prefix.replacing("/", with: "%2F"), marker.replacing("/", with: "%2F"))
        switch endpoint.api {
        case .s3:
            // In the order that the signature needs. Our keys hold nothing that XML escapes.
            let query = "?list-type=2&prefix=\(prefix)" + (marker.isEmpty ? "" : "&start-after=\(marker)")
            let document = String(decoding: try send("GET", query).body, as: UTF8.self)
            let tags = document.split(separator: "<")
            guard tags.contains(where: { $0.hasPrefix("ListBucketResult") }) else {
                throw BackupError.refused("The backup target did not return an S3 listing.")
            }
            return tags.filter { $0.hasPrefix("Key>") }.map { String($0.dropFirst(4)) }
        case .swift:
            let body = try send("GET", "?format=plain&limit=1000&marker=\(marker)&prefix=\(prefix)").body
            return body.split(separator: 10).map { String(decoding: $0, as: UTF8.self) }
        }
    }

    private func send(
        _ method: String, _ target: String, body: [UInt8]? = nil, allowsMissing: Bool = false
    ) throws -> HTTPClientResponse {
        var response = try exchange(request(method, target, body: body), body)
        if response.status == 401, endpoint.api == .swift {
            session.withLock { $0 = nil }
            response = try exchange(request(method, target, body: body), body)
        }
        guard response.isSuccess || allowsMissing && response.status == 404 else {
            throw Self.failure(response, method)
        }
        return response
    }

    private func request(_ method: String, _ target: String, body: [UInt8]?) throws -> HTTPClientRequest {
        switch endpoint.api {
        case .s3:
            var request = try Self.request(method, "\(endpoint.url)/\(endpoint.bucket)\(target)")
            request.headers = [HTTPField("x-amz-content-sha256", ChunkHash(of: body ?? []).hex)]
            request.signing = .init(
                accessKey: endpoint.user, secretKey: endpoint.secret, region: endpoint.region ?? "us-east-1")
            return request
        case .swift:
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
        return request
    }

    private func exchange(_ request: HTTPClientRequest, _ body: [UInt8]?) throws -> HTTPClientResponse {
        do { return try client.send(request, body: body.map { .bytes($0) } ?? .none) } catch {
            throw BackupError.unavailable("The backup target is unreachable: \(error)")
        }
    }

    private static func failure(_ response: HTTPClientResponse, _ operation: String) -> BackupError {
        let message = "The backup target responded to \(operation) with status \(response.status)."
        return [408, 429, 498, 500, 502, 503, 504].contains(response.status) ? .unavailable(message) : .refused(message)
    }
}
