import Daemon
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
        func named(_ name: String) throws -> Bucket {
            Bucket(try S3Location(parsing: S3Location.scheme + name), client)
        }
        // It names a bucket from before its creation until it has its policy.
        let mark = volumes.data + "/default-bucket.pending"
        let pending = try AtomicFile.read(mark, limit: 100).map { String(decoding: $0, as: UTF8.self) }
        let defaults = server.defaultBuckets
        for wanted in defaults.filter({ $0.name == pending }) + defaults.filter({ $0.name != pending }) {
            let bucket = try named(wanted.name)
            let exists: Bool
            do { exists = try bucket.exists() } catch  where pending != wanted.name {
                // A store without its quorum has to start all the same, and its health check fails.
                logger.error(
                    "Failed to look for a bucket", metadata: ["bucket": "\(wanted.name)", "error": "\(error)"])
                continue
            }
            guard !exists || pending == wanted.name else { continue }
            do {
                try AtomicFile.write(Array(wanted.name.utf8), to: mark)
                if !exists { try bucket.create() }
                if let access = wanted.access.flatMap(Bucket.AnonymousAccess.init(named:)) {
                    try bucket.setAnonymousAccess(access, prefix: "")
                }
            } catch {
                throw CommandError(
                    "cannot create the bucket \(wanted.name): \(error). To start without it, remove it from "
                        + "MINIO_DEFAULT_BUCKETS")
            }
        }
        if unlink(mark) == 0 { try AtomicFile.syncDirectory(volumes.data) }
        for (name, path) in volumes.bucketFolders where !foreign.contains(name) {
            do {
                if try !named(name).exists() { try named(name).create() }
            } catch {
                // It may be anybody's folder, and is no reason not to serve.
                logger.error(
                    "Failed to create a bucket for a folder", metadata: ["path": "\(path)", "error": "\(error)"])
                continue
            }
            // An empty folder that stayed would bring a deleted bucket back.
            guard rmdir(path) != 0, errno == ENOTEMPTY else { continue }
            logger.warning(
                "The files in a bucket's folder are not served; upload them with `ringfort sync`",
                metadata: ["path": "\(path)"])
        }
    }
}
