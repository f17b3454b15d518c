import Glibc
import JSON

/// Compares what MinIO has listed with what its scanner has counted, which with one drive includes unlisted keys.
///
/// An equal count proves nothing, because the scanner lags and skips folders.
struct MinIOCounts {
    let admin: MinIOAdmin
    /// How many keys MinIO has listed in each bucket.
    let listed: [String: Int]

    /// MinIO scans once a minute.
    private static let maxWaitSeconds = 75

    /// - Parameter waits: whether to await the next scan if the last has counted too many, as it has after a deletion.
    func differences(waits: Bool) throws -> [ImportFinding] {
        let info = try admin.readIfAvailable("info")
        guard info?["servers"].items.flatMap({ $0["drives"].items }).count == 1 else { return [] }
        var usage = try admin.readIfAvailable("datausageinfo")
        var updates = Set([usage?["lastUpdate"]?.string])
        // The first new scan may have begun before the deletion.
        for _ in 0..<Self.maxWaitSeconds where waits && updates.count < 3 && !differences(to: usage).isEmpty {
            sleep(1)
            usage = try admin.readIfAvailable("datausageinfo")
            updates.insert(usage?["lastUpdate"]?.string)
        }
        return differences(to: usage)
    }

    private func differences(to usage: JSONValue?) -> [ImportFinding] {
        listed.sorted { $0.key < $1.key }.compactMap { bucket, number in
            guard let count = usage?["bucketsUsageInfo"]?[bucket]?["objectsCount"]?.integer, count > number else {
                return nil
            }
            let reason =
                "MinIO counts \(count - number) key(s) more than it lists. If they were just deleted, try again in a few "
                + "minutes. Otherwise pass --source-drive, which finds and copies them"
            return ImportFinding(kind: .missing, name: "\(S3Location(bucket: bucket))", reason: reason)
        }
    }
}
