import Cryptography
import HTTPClient
import JSON
import PlatformKit
import Synchronization

/// A panel's call of MinIO's admin API, written as `GET minio:list-users`. It does just what `mc admin` would.
struct MinIOAdminCall {
    /// In the S3 API.
    let path: String
    private let operation: Substring

    private static let prefix = "minio:"
    private static let sealedRequests: Set<Substring> = ["add-user", "add-service-account", "update-service-account"]
    /// Each use of `MinIOSealing` takes 64 MiB.
    private static let sealing = Mutex(())

    /// `nil` for the path of another API.
    init?(_ path: String) {
        guard path.hasPrefix(Self.prefix) else { return nil }
        let rest = path.dropFirst(Self.prefix.count)
        self.path = "s3:/minio/admin/v3/" + rest
        operation = rest.prefix { $0 != "?" }
    }

    /// A string is sent as it is.
    func encode(_ body: JSONValue, secret: String) throws -> [UInt8] {
        let bytes = body.string.map { Array($0.utf8) } ?? body.encoded
        guard Self.sealedRequests.contains(operation) else { return bytes }
        return try Self.sealing.withLock { _ in try MinIOSealing.seal(bytes, password: secret) }
    }

    /// A list of bare names becomes one of objects, as a table's rows are.
    func decode(_ response: HTTPClientResponse, secret: String) throws -> JSONValue {
        guard !response.body.isEmpty else { return .null }
        let bytes =
            response.header("content-type") == "application/json"
            ? response.body : try Self.sealing.withLock { _ in try MinIOSealing.open(response.body, password: secret) }
        let value = try JSONValue(parsing: bytes, depthLimit: 64)
        return value.array.map { names in .array(names.map { ["name": $0] }) } ?? value
    }
}
