import NIOCore
import S3Protocol
import StorageWire

/// How far one destination of one bucket is behind, for operators.
package struct ReplicationReport: Sendable {
    /// `ACCOUNT/BUCKET`
    package var bucket: String
    package var remote: String
    package var remoteBucket: String
    /// For people.
    package var destination: String
    package let isLinkedSite: Bool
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
    package static func all(_ loop: ProxyLoop) async throws(ReplicationFailure) -> [ReplicationReport] {
        let container = ReplicationLease.container
        let policy: UInt8?
        do { policy = try await OwnObjects.firstPolicy(loop, container: container) } catch {
            throw ReplicationFailure(error)
        }
        guard let policy else { return [] }
        let leases = OwnObjects(loop, container: container, policy: policy)
        var reports: [ReplicationReport] = []
        // The leases of a bucket's shards follow the one that was reported last, and need no report of their own.
        var reported = ""
        var names = try await leaseNames(after: "", in: leases)
        while let marker = names.last {
            for name in names {
                if !name.hasPrefix(reported + "/"), let link = try await link(of: name, leases, loop) {
                    reported = ReplicationLease.name(of: link)
                    let report = try await report(link, leases)
                    reports = reports.filter(report.isOther) + [report]
                }
                await loop.takeTurn()
            }
            names = try await leaseNames(after: marker, in: leases)
        }
        return reports.sorted { ($0.bucket, $0.remote) < ($1.bucket, $1.remote) }
    }

    private func isOther(_ report: ReplicationReport) -> Bool {
        (bucket, remote, remoteBucket) != (report.bucket, report.remote, report.remoteBucket)
    }

    private static func leaseNames(after marker: String, in leases: OwnObjects) async throws(ReplicationFailure)
        -> [String]
    {
        do {
            let rows = try await leases.list(prefix: "", after: marker, limit: page)
            return rows.map { String(decoding: $0.name, as: UTF8.self) }
        } catch {
            throw ReplicationFailure(error)
        }
    }

    private static func record(_ name: String, _ leases: OwnObjects) async throws(ReplicationFailure)
        -> ReplicationLease.Record?
    {
        do {
            return try await leases.get(name).flatMap { ReplicationLease.Record(stored: $0) }
        } catch {
            throw ReplicationFailure(error)
        }
    }

    /// Returns `nil` for a lease whose destination is gone.
    private static func link(of name: String, _ leases: OwnObjects, _ loop: ProxyLoop) async throws(ReplicationFailure)
        -> ReplicationLink?
    {
        guard let record = try await record(name, leases) else { return nil }
        let links = try await ReplicationLink.read(loop, Array(record.account.utf8), Array(record.bucket.utf8))
        return links?.first { $0.destination == record.destination }
    }

    /// Adds up the leases of the tables that the bucket has now.
    private static func report(_ link: ReplicationLink, _ leases: OwnObjects) async throws(ReplicationFailure)
        -> ReplicationReport
    {
        let layout: ShardLayout
        do { layout = try await link.loop.replicas.shards.layout(of: link.table) } catch {
            throw ReplicationFailure(error)
        }
        let indices = layout.segments.indices.filter { layout.range(at: $0).objectKeys != nil }
        var records: [ReplicationLease.Record?] = []
        for table in Set(indices.map { layout.segments[$0].table }).sorted() {
            records.append(try await record(ReplicationLease.name(of: link, table: table), leases))
            await link.loop.takeTurn()
        }
        return ReplicationReport(link, records, try await link.countBacklog())
    }

    /// - Parameter leases: `nil` for a shard that no node has begun with.
    private init(_ link: ReplicationLink, _ leases: [ReplicationLease.Record?], _ backlog: ReplicationLink.BacklogSize)
    {
        let records = leases.compactMap { $0 }
        bucket = link.table.path
        remote = link.destination.remote
        isLinkedSite = link.destination.isLinkedSite
        remoteBucket = isLinkedSite ? String(decoding: link.table.container, as: UTF8.self) : link.destination.bucket
        destination = link.destination.title
        self.backlog = backlog.count
        lagSeconds = backlog.oldest.map { max(0, link.now.seconds - $0.seconds) } ?? 0
        problem = backlog.count > 0 ? records.first { !$0.problem.isEmpty }?.problem ?? "" : ""
        isScanning = leases.contains { $0?.isScanning ?? true }
        failed = min(Self.maxFailed, records.reduce(0) { $0 + min(max(0, $1.failed), Self.maxFailed) })
        failedExample = records.first { $0.failed > 0 }?.failedExample ?? ""
        lacksKey = records.contains(where: \.lacksKey)
    }
}
