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
                read(OwnObjects(loop, container: ReplicationLease.container, policy: policy), after: "", [], then: then)
            }
        }
    }

    private static func read(
        _ leases: OwnObjects, after marker: String, _ earlier: [ReplicationReport],
        then: @escaping ReplicationCallback<[ReplicationReport]>
    ) {
        var reports = earlier
        leases.list(prefix: "", after: marker, limit: page) { result in
            result.mapError { ReplicationFailure($0) }.orFail(then) { rows in
                let names = rows.map { String(decoding: $0.name, as: UTF8.self) }
                guard let last = names.last else {
                    return then(.success(reports.sorted { ($0.bucket, $0.remote) < ($1.bucket, $1.remote) }))
                }
                leases.loop.forEach(names[...]) { name, next in
                    read(leases, name) { next($0.map { reports += $0 }) }
                } then: { result in
                    result.orFail(then) { read(leases, after: last, reports, then: then) }
                }
            }
        }
    }

    /// Yields nothing for a lease whose destination is gone.
    private static func read(
        _ leases: OwnObjects, _ name: String, then: @escaping ReplicationCallback<[ReplicationReport]>
    ) {
        leases.get(name, range: { 0..<$0 }) { result in
            result.mapError { ReplicationFailure($0) }.orFail(then) { stored in
                guard let record = stored.flatMap({ ReplicationLease.Record(stored: $0) }) else {
                    return then(.success([]))
                }
                ReplicationLink.read(leases.loop, Array(record.account.utf8), Array(record.bucket.utf8)) { result in
                    result.orFail(then) { links in
                        guard let link = links?.first(where: { $0.destination == record.destination }) else {
                            return then(.success([]))
                        }
                        link.countBacklog { then($0.map { [ReplicationReport(link, record, $0)] }) }
                    }
                }
            }
        }
    }

    private init(_ link: ReplicationLink, _ record: ReplicationLease.Record, _ backlog: ReplicationLink.Backlog) {
        bucket = link.table.path
        remote = link.destination.remote
        remoteBucket = link.destination.bucket
        self.backlog = backlog.count
        lagSeconds = backlog.oldest.map { max(0, link.now.seconds - $0.seconds) } ?? 0
        problem = backlog.count > 0 ? record.problem : ""
        isScanning = record.isScanning
        failed = record.failed
        failedExample = record.failedExample
    }
}
