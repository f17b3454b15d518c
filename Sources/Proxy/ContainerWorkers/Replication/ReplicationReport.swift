import NIOCore
import S3Protocol
import StorageWire

/// How far one destination of one bucket is behind, for operators.
package struct ReplicationReport: Sendable {
    /// `ACCOUNT/BUCKET`
    package var bucket: String
    package var remote: String
    package var remoteBucket: String
    /// Counted up to `maxBacklog`.
    package var backlog: Int
    /// The age of the oldest change that waits.
    package var lagSeconds: Int64
    /// Why changes are waiting; empty if nothing has failed.
    package var problem: String
    /// Whether the bucket is being searched for versions that are not in the backlog yet.
    package var isScanning: Bool
    /// Keys with a version that was given up or lacks its lock, counted up to `maxFailed`; and one of them with its reason.
    package var failed: Int
    package var failedExample: String
    /// Whether the remote has stored the replica of an SSE-KMS object without SSE-KMS.
    package var lacksKey: Bool

    package static let maxBacklog = ReplicationLink.maxCounted
    package static let maxFailed = FailedKeys.maxCount
    private static let page = 1000

    /// Reads the reports of all destinations that a worker has begun with. Backlogs are counted now.
    package static func all(
        _ loop: ProxyLoop, then: @escaping (Result<[ReplicationReport], ReplicationFailure>) -> Void
    ) {
        OwnObjects.firstPolicy(loop, container: ReplicationLease.container) { result in
            result.mapError { ReplicationFailure($0) }.orFail(then) { policy in
                guard let policy else { return then(.success([])) }
                read(
                    OwnObjects(loop, container: ReplicationLease.container, policy: policy), after: "", last: "", [],
                    then: then)
            }
        }
    }

    /// - Parameter last: the lease of the bucket and destination that was read last.
    private static func read(
        _ leases: OwnObjects, after marker: String, last: String, _ earlier: [ReplicationReport],
        then: @escaping ReplicationCallback<[ReplicationReport]>
    ) {
        var (reports, last) = (earlier, last)
        leases.list(prefix: "", after: marker, limit: page) { result in
            result.mapError { ReplicationFailure($0) }.orFail(then) { rows in
                let names = rows.map { String(decoding: $0.name, as: UTF8.self) }
                guard let marker = names.last else {
                    return then(.success(reports.sorted { ($0.bucket, $0.remote) < ($1.bucket, $1.remote) }))
                }
                leases.loop.forEach(names[...]) { name, next in
                    guard !name.hasPrefix(last + "/") else { return next(.success(())) }
                    link(of: name, leases) { result in
                        result.orFail(next) { link in
                            guard let link else { return next(.success(())) }
                            last = ReplicationLease.name(of: link)
                            report(link, leases) { result in
                                next(result.map { report in reports = reports.filter(report.isOther) + [report] })
                            }
                        }
                    }
                } then: { result in
                    result.orFail(then) { read(leases, after: marker, last: last, reports, then: then) }
                }
            }
        }
    }

    private func isOther(_ report: ReplicationReport) -> Bool {
        (bucket, remote, remoteBucket) != (report.bucket, report.remote, report.remoteBucket)
    }

    private static func record(
        _ name: String, _ leases: OwnObjects, then: @escaping ReplicationCallback<ReplicationLease.Record?>
    ) {
        leases.get(name, range: { 0..<$0 }) { result in
            then(result.map { $0.flatMap { ReplicationLease.Record(stored: $0) } }.mapError { ReplicationFailure($0) })
        }
    }

    /// Yields `nil` for a lease whose destination is gone.
    private static func link(
        of name: String, _ leases: OwnObjects, then: @escaping ReplicationCallback<ReplicationLink?>
    ) {
        record(name, leases) { result in
            result.orFail(then) { record in
                guard let record else { return then(.success(nil)) }
                ReplicationLink.read(leases.loop, Array(record.account.utf8), Array(record.bucket.utf8)) { result in
                    then(result.map { $0?.first { $0.destination == record.destination } })
                }
            }
        }
    }

    /// Adds up the leases of the tables that the bucket has now.
    private static func report(
        _ link: ReplicationLink, _ leases: OwnObjects, then: @escaping ReplicationCallback<ReplicationReport>
    ) {
        ShardDirectory(link.loop, link.table).read { result in
            result.mapError { ReplicationFailure($0) }.orFail(then) { layout in
                let indices = layout.segments.indices.filter { layout.range(at: $0).objectKeys != nil }
                let tables = Set(indices.map { layout.segments[$0].table }).sorted()
                var records: [ReplicationLease.Record?] = []
                link.loop.forEach(tables[...]) { table, next in
                    record(ReplicationLease.name(of: link, table: table), leases) {
                        next($0.map { records.append($0) })
                    }
                } then: { result in
                    result.orFail(then) { link.countBacklog { then($0.map { ReplicationReport(link, records, $0) }) } }
                }
            }
        }
    }

    /// - Parameter leases: `nil` for a shard that no node has begun with.
    private init(_ link: ReplicationLink, _ leases: [ReplicationLease.Record?], _ backlog: ReplicationLink.Backlog) {
        let records = leases.compactMap { $0 }
        bucket = link.table.path
        remote = link.destination.remote
        remoteBucket = link.destination.bucket
        self.backlog = backlog.count
        lagSeconds = backlog.oldest.map { max(0, link.now.seconds - $0.seconds) } ?? 0
        problem = backlog.count > 0 ? records.first { !$0.problem.isEmpty }?.problem ?? "" : ""
        isScanning = leases.contains { $0?.isScanning ?? true }
        failed = min(Self.maxFailed, records.reduce(0) { $0 + min(max(0, $1.failed), Self.maxFailed) })
        failedExample = records.first { $0.failed > 0 }?.failedExample ?? ""
        lacksKey = records.contains(where: \.lacksKey)
    }
}
