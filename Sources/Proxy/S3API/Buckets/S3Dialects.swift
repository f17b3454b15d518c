import Daemon
import HTTPServer
import Proxy
import S3Protocol
import StorageWire

/// Our additions to S3 for a bucket's dialect. GetBucketVersioning shows it in a header.
enum S3Dialects {
    static let header: StaticString = "x-ringfort-dialect"

    /// `PUT ?ringfort-dialect`. There is no way to `s3`, because stored ACLs would begin to grant access.
    static func put(_ request: ProxyRequest, _ permit: BucketPermit) async throws -> ProxyResponse {
        guard let dialect = try named(by: request), dialect.ignoresACLs else {
            throw S3Error(.invalidArgument, "A bucket can only be changed to MinIO's dialect.")
        }
        guard dialect == dialect.available(in: request.cluster) else {
            throw S3Error(.invalidRequest, "Ignoring leading slashes needs `ringfort upgrade finish`.")
        }
        if dialect == .minio, try await permit.readHead().hasRulesForLeadingSlash {
            throw S3Error(
                .invalidRequest,
                "The bucket's policy or lifecycle names keys with a leading slash. Make it cover them without the slash."
            )
        }
        if dialect == .minio, try await permit.hasKeysWithLeadingSlash() {
            throw S3Error(
                .invalidBucketState, "The bucket has objects, versions or uploads whose keys begin with a slash.")
        }
        try await permit.setItem(dialect.item.name, dialect.item.value)
        return request.response(.ok)
    }

    static func named(by request: ProxyRequest) throws(S3Error) -> BucketDialect? {
        guard let name = request.head.value(of: header) else { return nil }
        guard let dialect = BucketDialect(name) else { throw S3Error(.invalidArgument, "\(header) is s3 or minio.") }
        return dialect
    }
}

extension BucketDialect {
    /// The same as `key`. As at MinIO, a key of only slashes is an error.
    func requireKey(_ given: [UInt8]) throws(S3Error) -> [UInt8] {
        let key = key(given)
        guard !key.isEmpty else { throw S3Error(.invalidArgument, "In this bucket, a key is more than slashes.") }
        return key
    }
}
