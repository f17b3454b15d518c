import Glibc
import Logging
import ObjectClient

/// The buckets that a start creates.
extension MinIOStart {
    /// A client of this node, as the root user.
    ///
    /// - Parameter port: one on loopback, without TLS.
    func rootClient(port: Int, maxAttempts: Int) throws -> S3Client {
        let (url, user, password) = ("http://127.0.0.1:\(port)", MinIORoot.userName, server.root.password)
        var variables = [
            "AWS_ENDPOINT_URL": url, "AWS_ACCESS_KEY_ID": user, "AWS_SECRET_ACCESS_KEY": password,
            "AWS_MAX_ATTEMPTS": "\(maxAttempts)", "ST_AUTH": url + "/auth/v1.0", "ST_USER": user, "ST_KEY": password,
        ]
        variables["AWS_REGION"] = server.region?.filter {
            $0.isASCII && ($0.isLetter || $0.isNumber || "-_".contains($0))
        }
        return S3Client(try S3Endpoint(EndpointSettings { variables[$0] }))
    }

    /// Creates those of `MINIO_DEFAULT_BUCKETS`, and turns the folders that a start script has made into buckets.
    ///
    /// - Parameter foreign: the folders that are MinIO's.
    func createBuckets(port: Int, besides foreign: Set<String>, logger: Logger) throws {
        let client = try rootClient(port: port, maxAttempts: 2)
        for bucket in server.defaultBuckets {
            _ = createBucket(bucket.name, access: bucket.access, with: client, logger: logger)
        }
        for (name, path) in volumes.bucketFolders where !foreign.contains(name) {
            guard createBucket(name, with: client, logger: logger) else { continue }
            // An empty folder that stayed would bring a deleted bucket back.
            guard rmdir(path) != 0, errno == ENOTEMPTY else { continue }
            logger.warning(
                "The files in a bucket's folder are not served; upload them with `ringfort sync`",
                metadata: ["path": "\(path)"])
        }
    }

    /// Returns whether it exists now. A failure is no reason not to serve the other buckets.
    private func createBucket(_ name: String, access: String? = nil, with client: S3Client, logger: Logger) -> Bool {
        do {
            let bucket = Bucket(try S3Location(parsing: S3Location.scheme + name), client)
            guard try !bucket.exists() else { return true }
            try bucket.create()
            if let access = access.flatMap(Bucket.AnonymousAccess.init(named:)) {
                try bucket.setAnonymousAccess(access, prefix: "")
            }
            return true
        } catch {
            logger.error("Failed to create a bucket", metadata: ["bucket": "\(name)", "error": "\(error)"])
            return false
        }
    }
}
