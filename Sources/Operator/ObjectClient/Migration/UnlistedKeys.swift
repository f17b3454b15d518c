import Daemon
import Glibc
import JSON
import LocalNode

/// Looks for keys such as `a/b` beside an object `a`, which MinIO serves and never lists.
struct UnlistedKeys {
    /// What was found, and what could not be examined.
    struct Outcome {
        var findings: [ImportFinding] = []
        var unchecked: [String] = []
    }

    let source: S3Client
    let client: S3Client
    /// How many keys MinIO has listed in each bucket.
    let listed: [String: Int]

    /// MinIO scans once a minute.
    private static let maxWaitSeconds = 75
    private static let metadataFile = "xl.meta"
    /// Ends the name of the directory of a key that ends with a slash.
    private static let folderSuffix = "__XLDIR__"

    /// With one drive, MinIO's scanner counts such keys. With several it does not.
    ///
    /// - Parameter waits: whether to await the next scan if the last has counted too many, as it has after a deletion.
    func compareCounts(waits: Bool) throws -> Outcome {
        let admin = MinIOAdmin(source)
        let info = try admin.readIfAvailable("info")
        let drives = info?["servers"].items.flatMap { $0["drives"].items }.count
        let first = try drives == 1 ? admin.readIfAvailable("datausageinfo") : nil
        func count(of bucket: String, in usage: JSONValue?) -> Int {
            usage?["bucketsUsageInfo"]?[bucket]?["objectsCount"]?.integer ?? 0
        }
        var usage = first
        var updates = Set([first?["lastUpdate"]?.string])
        // The first new scan may have begun before the deletion.
        for _ in 0..<Self.maxWaitSeconds where waits && updates.count < 3 {
            guard listed.contains(where: { count(of: $0.key, in: usage) > $0.value }) else { break }
            sleep(1)
            usage = try admin.readIfAvailable("datausageinfo")
            updates.insert(usage?["lastUpdate"]?.string)
        }
        var (outcome, uncounted) = (Outcome(), [String]())
        for (bucket, number) in listed.sorted(by: { $0.key < $1.key }) {
            let surplus = count(of: bucket, in: usage) - number
            if surplus < 0 { uncounted.append(bucket) }
            guard surplus > 0 else { continue }
            let reason =
                "MinIO counts \(surplus) key(s) more than it lists. If they were just deleted, try again in a few minutes. "
                + "Otherwise find them with --source-drive"
            outcome.findings.append(
                ImportFinding(kind: .missing, name: "\(S3Location(bucket: bucket))", reason: reason))
        }
        if !uncounted.isEmpty {
            outcome.unchecked = [
                "keys such as a/b beside an object a, which MinIO does not list, in \(uncounted.abridged) (see --source-drive)"
            ]
        }
        return outcome
    }

    /// Reads the names in MinIO's directories. A key that somebody has copied by its name is no difference.
    func find(on drives: [String]) throws -> Outcome {
        var outcome = Outcome()
        for bucket in listed.keys.sorted() {
            var hidden: [String: Set<String>] = [:]
            for drive in drives {
                try walk("\(drive)/\(bucket)", key: "", below: nil) { hidden[$1, default: []].insert($0) }
            }
            for (object, keys) in hidden.sorted(by: { $0.key < $1.key }) {
                let missing = try keys.sorted().filter { try differs(S3Location(bucket: bucket, key: ObjectKey($0))) }
                guard !missing.isEmpty else { continue }
                let reason =
                    "MinIO does not list \(missing.count) key(s) below this object: \(missing.abridged). Rename the object "
                    + "there, remove all its versions, and run this again"
                let name = S3Location(bucket: bucket, key: ObjectKey(object)).description
                outcome.findings.append(ImportFinding(kind: .missing, name: name, reason: reason))
            }
        }
        return outcome
    }

    private func differs(_ location: S3Location) throws -> Bool {
        func head(_ client: S3Client) throws -> ObjectEntry? {
            try S3Failure.ignoring(404) { try client.head(ObjectEntry(location: location)).entry }
        }
        guard let original = try head(source) else { return false }
        let copy = try head(client)
        return copy?.size != original.size || copy?.etag != original.etag
    }

    /// - Parameter object: the outermost object among the directories above.
    private func walk(
        _ path: String, key: String, below object: String?, found: (_ key: String, _ object: String) -> Void
    ) throws {
        let names: [String]
        do { names = try DirectoryListing.names(in: path) } catch {
            // Beside the directories of keys there are the parts of objects, and both may go at any time.
            guard key.isEmpty || ![ENOTDIR, ENOENT].contains(error.code) else { return }
            throw CommandError("--source-drive: \(path) cannot be read: \(String(cString: strerror(error.code)))")
        }
        let isObject = !key.isEmpty && names.contains(Self.metadataFile)
        if isObject, let object {
            found(key.hasSuffix(Self.folderSuffix) ? key.dropLast(Self.folderSuffix.count) + "/" : key, object)
        }
        for name in names where name != Self.metadataFile {
            try walk(
                "\(path)/\(name)", key: key.isEmpty ? name : "\(key)/\(name)", below: object ?? (isObject ? key : nil),
                found: found)
        }
    }
}
