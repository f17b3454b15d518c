/// Bitnami's image of MinIO has no command line. Variables stand for it, and name the buckets to create.
package enum BitnamiForm {
    /// An entry of `MINIO_DEFAULT_BUCKETS`.
    package struct DefaultBucket: Equatable, Sendable {
        package let name: String
        /// What everybody may do in a new one, in the words of `mc anonymous set`.
        package let access: String?
    }

    private static let accesses = ["none", "private", "download", "upload", "public"]
    private static let usualData = "/bitnami/minio/data"
    private static let maxBuckets = 1000

    /// The words after `minio` that the variables stand for.
    static func words(_ variables: inout MinIOVariables, isInUse: (String) -> Bool) throws -> [String] {
        guard try !isYes(variables.take("MINIO_DISTRIBUTED_MODE_ENABLED")) else {
            throw MinIOCommandLine.severalServers
        }
        // Ringfort always follows the variables of the root user, and needs no client to create buckets.
        for name in ["MINIO_FORCE_NEW_KEYS", "MINIO_SKIP_CLIENT", "MINIO_STARTUP_TIMEOUT"] {
            _ = try variables.take(name)
        }
        // The older images have their data in /data.
        let data = try variables.take("MINIO_DATA_DIR") ?? (isInUse(usualData) ? usualData : "/data")
        let port = try variables.take("MINIO_API_PORT_NUMBER") ?? variables.take("MINIO_PORT_NUMBER") ?? "9000"
        let consolePort = try variables.take("MINIO_CONSOLE_PORT_NUMBER") ?? "9001"
        let (address, console) = (try variables.take("MINIO_ADDRESS"), try variables.take("MINIO_CONSOLE_ADDRESS"))
        let certificates = try variables.take("MINIO_CERTS_DIR") ?? "/certs"
        if try variables.take("MINIO_SCHEME")?.lowercased() == "https", !isInUse(certificates) {
            throw CommandError("MINIO_SCHEME is https, but \(certificates) has no certificate")
        }
        return [
            "server", data, "--address=\(address ?? ":" + port)", "--console-address=\(console ?? ":" + consolePort)",
            "--certs-dir=\(certificates)",
        ]
    }

    static func defaultBuckets(_ variables: inout MinIOVariables) throws -> [DefaultBucket] {
        let entries = try variables.take("MINIO_DEFAULT_BUCKETS")?.split { $0 == "," || $0 == ";" || $0.isWhitespace }
        guard let entries else { return [] }
        guard entries.count <= maxBuckets else {
            throw CommandError("MINIO_DEFAULT_BUCKETS names more than \(maxBuckets) buckets")
        }
        return try entries.map { entry in
            let parts = entry.split(separator: ":").map(String.init)
            guard let name = parts.first, MinIOServer.isBucketName(name), parts.count <= 2,
                parts.dropFirst().allSatisfy(accesses.contains)
            else {
                throw CommandError(
                    "MINIO_DEFAULT_BUCKETS: \(entry.debugDescription) is not BUCKET or BUCKET:ACCESS, with a valid "
                        + "name and one of \(accesses.joined(separator: ", "))")
            }
            return DefaultBucket(name: name, access: parts.dropFirst().first)
        }
    }

    private static func isYes(_ value: String?) -> Bool { ["yes", "true", "1"].contains(value?.lowercased()) }
}
