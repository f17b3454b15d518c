import HTTPClient
import S3Protocol

/// Copies versions and delete markers of a bucket at any S3 endpoint into a Ringfort, with their times.
///
/// `ImportPass` and `ReplicaImport` choose the versions and their ids.
package struct BucketImport: Sendable {
    package struct Report: Sendable {
        package var imported = 0
        package var present = 0
        package var failed = 0
        /// The versions that were not wanted.
        package var leftOut = 0
        package var bytes: Int64 = 0
        /// In a recovery, the versions that wait for an SSE-KMS key, by its name.
        package var waiting: [String: (count: Int, reason: String)] = [:]
    }

    enum Outcome: Sendable {
        case imported(VersionImport)
        case present(VersionImport)
        case failed(String)
        case waiting(RefusedKeys.Refusal)
    }

    let source: any SourceStore
    let from: S3Location
    let client: S3Client
    let bucket: S3Location

    static let parallelKeys = 8
    /// Versions that are listed ahead of their transfer.
    static let batchSize = 1000

    init(_ from: S3Location, at source: any SourceStore, into bucket: S3Location, at client: S3Client) {
        self.source = source
        self.from = from
        self.client = client
        self.bucket = bucket
    }

    func version(_ entry: ObjectEntry, as id: String) -> VersionImport {
        VersionImport(
            entry: entry, source: source, id: id, target: bucket.appending(entry.location.key), client: client)
    }

    /// - Parameters:
    ///   - onBatch: gets versions that are here now, and the totals so far.
    ///   - select: returns the versions of a key that are to be copied, oldest first.
    func copy(
        under prefixes: [S3Location], at source: S3Client, onFailure: (String) -> Void,
        onBatch: ([VersionImport], Report) throws -> Void,
        select: @escaping @Sendable (ObjectHistory) throws -> [VersionImport]
    ) throws -> Report {
        let threads = ThreadBudget(Self.parallelKeys)
        var report = Report()
        var batch: [ObjectHistory] = []
        var listed = 0
        func flush() throws {
            let outcomes = try threads.map(count: batch.count) { [batch] in try copy(select(batch[$0])) }.joined()
            var here: [VersionImport] = []
            for outcome in outcomes {
                switch outcome {
                case .present(let version):
                    report.present += 1
                    here.append(version)
                case .imported(let version):
                    report.imported += 1
                    report.bytes += version.entry.size
                    here.append(version)
                case .failed(let message):
                    report.failed += 1
                    onFailure(message)
                case .waiting(let refusal):
                    report.waiting[refusal.key, default: (0, refusal.reason)].count += 1
                }
            }
            report.leftOut += listed - outcomes.count
            try onBatch(here, report)
            batch = []
            listed = 0
        }
        for prefix in prefixes {
            try source.histories(under: prefix) { history in
                batch.append(history)
                listed += history.entries.count
                if listed >= Self.batchSize { try flush() }
            }
        }
        try flush()
        return report
    }

    /// Newest first, so that an overwritten or deleted version is never current here.
    func copy(_ versions: [VersionImport]) throws -> [Outcome] {
        var outcomes: [Outcome] = []
        for version in versions.reversed() {
            let name = "\(version.entry.location) \(version.entry.versionID ?? "null")"
            if case .failed? = outcomes.first {
                outcomes.append(.failed("\(name): left out, because the current version failed"))
                continue
            }
            if case .waiting(let refusal)? = outcomes.first, versions.last?.recovered?.isNewest == true {
                outcomes.append(.waiting(refusal))
                continue
            }
            do {
                outcomes.append(try version.run() ? .imported(version) : .present(version))
            } catch let refusal as RefusedKeys.Refusal {
                outcomes.append(.waiting(refusal))
            } catch  where !error.isOutage {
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
            return (entry, VersionStamp(ticks: ticks, tieBreak: tieBreak).text)
        }
    }
}
