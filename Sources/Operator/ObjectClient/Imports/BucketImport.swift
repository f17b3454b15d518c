import HTTPClient
import LocalNode
import S3Protocol

/// Copies every version and delete marker of a bucket at any S3 endpoint into a Ringfort, with their times.
///
/// A version's new id follows from its time and its old id, so a second run copies only what is missing.
package struct BucketImport: Sendable {
    package struct Report: Sendable {
        package var imported = 0
        package var present = 0
        package var failed = 0
        package var bytes: Int64 = 0
    }

    private enum Outcome: Sendable {
        case imported(bytes: Int64)
        case present
        case failed(String)
    }

    private let source: S3Client
    private let from: S3Location
    private let client: S3Client
    private let bucket: S3Location

    private static let parallelKeys = 8
    /// Versions that are listed ahead of their transfer.
    private static let batchSize = 1000

    package init(_ from: S3Location, at source: S3Client, into bucket: S3Location, at client: S3Client) {
        self.source = source
        self.from = from
        self.client = client
        self.bucket = bucket
    }

    /// Goes on after the failure of one version, and throws if others would fail too.
    package func run(onFailure: (String) -> Void) throws -> Report {
        try checkBuckets()
        let threads = ThreadBudget(Self.parallelKeys)
        var report = Report()
        var batch: [ObjectHistory] = []
        var listed = 0
        func flush() throws {
            for outcome in try threads.map(count: batch.count, { [batch] in try copy(batch[$0]) }).joined() {
                switch outcome {
                case .present: report.present += 1
                case .imported(let bytes):
                    report.imported += 1
                    report.bytes += bytes
                case .failed(let message):
                    report.failed += 1
                    onFailure(message)
                }
            }
            batch = []
            listed = 0
        }
        try source.histories(under: from) { history in
            batch.append(history)
            listed += history.entries.count
            if listed >= Self.batchSize { try flush() }
        }
        try flush()
        return report
    }

    private func checkBuckets() throws {
        func id(of bucket: S3Location, at client: S3Client) throws -> Substring? {
            try client.send(S3Request("GET", bucket.root, query: ["versioning": ""]))
                .header("x-ringfort-buckets")?.split(separator: " ").first
        }
        guard let own = try id(of: bucket, at: client) else {
            throw CommandError("the destination cannot keep the times of versions: it must be a current Ringfort")
        }
        guard try Bucket(bucket, client).versioning() == .on else {
            throw CommandError("the bucket \(bucket.bucket) needs versioning; turn it on first")
        }
        guard try S3Failure.ignoring(403, in: { try id(of: from, at: source) }) != own else {
            throw CommandError("the source is the bucket \(bucket.bucket) itself")
        }
    }

    /// Newest first, so that an overwritten or deleted version is never current here.
    private func copy(_ history: ObjectHistory) throws -> [Outcome] {
        var outcomes: [Outcome] = []
        for (entry, id) in history.importIDs.reversed() {
            let name = "\(entry.location) \(entry.versionID ?? "null")"
            if case .failed? = outcomes.first {
                outcomes.append(.failed("\(name): left out, because the current version failed"))
                continue
            }
            let version = VersionImport(
                entry: entry, source: source, id: id, target: bucket.appending(entry.location.key), client: client)
            do {
                outcomes.append(try version.run() ? .imported(bytes: entry.size) : .present)
            } catch  where !(error is HTTPClientError) && !client.isTemporary(error) {
                outcomes.append(.failed("\(name): \(error)"))
            }
        }
        return outcomes
    }
}

extension ObjectHistory {
    /// Ringfort's ids for the versions, oldest first: the time in units of 10 microseconds, and 13 bits of the old id.
    var importIDs: [(entry: ObjectEntry, id: String)] {
        let ordered = entries.reversed().sorted {
            ($0.isLatest ? 1 : 0, $0.milliseconds) < ($1.isLatest ? 1 : 0, $1.milliseconds)
        }
        var ticks: Int64 = 0
        return ordered.map { entry in
            ticks = max(ticks + 1, entry.milliseconds * 100)
            let digest = Checksum(.md5, of: Array((entry.versionID ?? "null").utf8)).value
            let tieBreak = digest.prefix(2).reduce(0) { $0 << 8 | Int($1) } >> 3
            let fraction = String(100_000 + ticks % 100_000).dropFirst()
            return (entry, "\(ticks / 100_000).\(fraction)_\(String(tieBreak, radix: 16))")
        }
    }
}
