import Daemon
package import NIOCore
import Ring
import StorageWire

/// Finds the listings that are lost, and rebuilds listings from the objects. See Documentation/design/consistency.md.
///
/// It blocks, and throws a `StorageFailure` if a device does not respond. Its memory grows with the number of buckets,
/// and not with that of objects.
package struct ListingRepair {
    /// The outcome for one bucket.
    package struct Report: Sendable {
        package let bucket: BucketName
        package var losses: [ListingLoss] = []
        /// What it lists now. Versions and parts are rows, but not objects.
        package var rows: Int64 = 0
        package var objects: Int64 = 0
        package var bytes: Int64 = 0
        /// Rows whose objects are gone, and the keys of the first `maxNames` of them.
        package var removed = 0
        package var removedKeys: [String] = []
        /// Objects that it could not list, and the keys of the first `maxNames` of them; see `BucketRebuild.check`.
        package var unlisted = 0
        package var unlistedKeys: [String] = []
        /// Objects of an earlier bucket of this name, which had another storage policy.
        package var otherPolicy = 0
        /// Whether nothing was left of it but its entry in an account of unknown name, which has been removed.
        package var isGone = false
        /// Those that it has again, after the loss of its head.
        package var snapshots: [String] = []

        private static let maxNames = 1_000

        init(bucket: BucketName) { self.bucket = bucket }

        mutating func noteRemoved(_ name: [UInt8]) {
            removed += 1
            Self.note(name, in: &removedKeys)
        }

        mutating func noteUnlisted(_ name: [UInt8]) {
            unlisted += 1
            Self.note(name, in: &unlistedKeys)
        }

        private static func note(_ name: [UInt8], in keys: inout [String]) {
            let kept = KeptName.split(name)?.name
            let name = kept ?? name
            guard keys.count < maxNames, !name.lexicographicallyPrecedes(UploadName.end) else { return }
            let version = VersionName.decode(name).map { $0.object + Array("?versionId=".utf8) + $0.id.s3Text }
            keys.append(BucketName.printable(version ?? name) + (kept == nil ? "" : " (in a snapshot)"))
        }
    }

    /// What a repair is about to do.
    package enum Step {
        case surveying
        /// `done` is the share of the policy's objects that have been read.
        case scanning(policy: String, done: Double)
        /// From here on, the scan counts as complete.
        case opening(BucketName)
    }

    private let loop: NIOLoopBound<ProxyLoop>

    private static let maxAttempts = 20
    private static let scanPageSize = 512
    /// Objects of each policy whose buckets `findLosses` checks.
    private static let sampleSize = 128
    /// Rows whose objects it looks for, and the buckets that they are taken from.
    private static let sampledRows = 2_000
    private static let sampledBuckets = 50

    package init(_ loop: NIOLoopBound<ProxyLoop>) { self.loop = loop }

    /// The buckets that have lost a table. One that nothing else mentions is found only if it has a sampled object.
    ///
    /// - Parameters:
    ///   - checkpoint: is called often, and ends the search by throwing.
    ///   - missing: gets what a repair would remove from a sample of a bucket's listing, if anything.
    package func findLosses(
        checkpoint: () throws -> Void, found: (BucketName, [ListingLoss]) -> Void, missing: (Report) -> Void = { _ in }
    ) throws {
        let proxy = try BlockingProxy(loop, maxAttempts: 2)
        var withObjects: Set<BucketName> = []
        for policy in proxy.cluster.policies {
            try checkpoint()
            var scan = ObjectScan(proxy, policy: policy.index, pageSize: Self.sampleSize)
            withObjects.formUnion((try scan.next(limit: Self.sampleSize) ?? []).map(\.bucket))
        }
        let survey = try TableSurvey(proxy, only: { _ in true }, checkpoint: checkpoint)
        let buckets = survey.buckets
        let named = withObjects.map { proxy.cluster.hasher.hash(account: $0.account) }
        for account in survey.unnamedAccounts.subtracting(named).sorted() {
            try proxy.forEachPage(of: TableTarget(cluster: proxy.cluster, accountHash: account)) { page in
                try checkpoint()
                // One without contents may have been created since the survey.
                for row in page.rows where row.count > 0 { found(BucketName(ofUnknownAccount: row.name), [.table]) }
            }
        }
        for name in withObjects.union(buckets.keys).sorted() where buckets[name]?.isPlain != true {
            try checkpoint()
            let state = try ListingState(name, shards: buckets[name]?.shards ?? [], proxy)
            // A bucket that is being created has its head on a minority for a moment.
            guard state.root.wasCreated || buckets[name]?.isLive != true else { continue }
            let losses = state.losses(hasObjects: withObjects.contains(name), now: try proxy.now())
            if !losses.isEmpty { found(name, losses) }
        }
        let sampled = buckets.filter(\.value.isLive).keys.prefix(Self.sampledBuckets).sorted()
        for name in sampled {
            try checkpoint()
            var report = Report(bucket: name)
            for row in try ListingSample.missingObjects(of: name, rows: Self.sampledRows / sampled.count, proxy) {
                report.noteRemoved(row)
            }
            if report.removed > 0 { missing(report) }
        }
    }

    /// Reads the heads of all objects in the cluster, and makes the listings of the wanted buckets match them.
    ///
    /// - Parameter progress: ends the repair by throwing. Running it again is safe.
    /// - Returns: a report for each bucket that exists, and the number of objects without a readable replica.
    package func run(
        only isWanted: (BucketName) -> Bool, progress: (Step) throws -> Void
    ) throws -> (reports: [Report], damaged: Int) {
        let proxy = try BlockingProxy(loop, maxAttempts: Self.maxAttempts)
        var rebuilds: [BucketName: BucketRebuild] = [:]
        let began = try proxy.now()
        let survey = try TableSurvey(proxy, only: isWanted) { try progress(.surveying) }
        for (name, traces) in survey.buckets {
            rebuilds[name] = try BucketRebuild(name, shards: traces.shards, proxy)
        }
        if rebuilds.values.contains(where: \.hasNewRoutes) { try proxy.pause(for: ContainerFactsCache.lifetime) }
        let damaged = try scanObjects(proxy, progress) { name, found, policy in
            guard isWanted(name) else { return }
            let rebuild = try rebuilds[name] ?? BucketRebuild(name, shards: [], proxy)
            rebuilds[name] = rebuild
            try rebuild.add(found, policy: policy)
        }
        var finished: [BucketName: BucketRebuild] = [:]
        for (name, rebuild) in rebuilds.sorted(by: { $0.key < $1.key }) {
            try progress(.opening(name))
            if try rebuild.finish() { finished[name] = rebuild }
        }
        if proxy.cluster.formats < .release1Point1, !finished.isEmpty {
            _ = try scanObjects(proxy, progress) { name, found, policy in
                try finished[name]?.check(found, policy: policy)
            }
        }
        var reports = finished.sorted { $0.key < $1.key }.map(\.value.report)
        for account in survey.unnamedAccounts.sorted() {
            let rebuilt = Set(
                rebuilds.keys.filter { proxy.cluster.hasher.hash(account: $0.account) == account }.map(\.container))
            reports += try removeEntries(of: account, proxy, progress) {
                $0.timestamp < began && !rebuilt.contains($0.name)
                    && isWanted(BucketName(account: [], container: $0.name))
            }
        }
        return (reports, damaged)
    }

    /// Visits all objects, by bucket and storage policy. Returns the number of those without a readable replica.
    private func scanObjects(
        _ proxy: BlockingProxy, _ progress: (Step) throws -> Void,
        visit: (BucketName, [ObjectScan.Object], _ policy: UInt8) throws -> Void
    ) throws -> Int {
        var damaged = 0
        for policy in proxy.cluster.policies {
            var scan = ObjectScan(proxy, policy: policy.index, pageSize: Self.scanPageSize)
            while let objects = try scan.next() {
                for (name, found) in Dictionary(grouping: objects, by: \.bucket) {
                    try visit(name, found, policy.index)
                }
                try progress(.scanning(policy: policy.name, done: scan.progress))
            }
            damaged += scan.damaged
        }
        return damaged
    }

    /// A bucket's table cannot be restored without its account's name, and its entry would make all its requests fail.
    private func removeEntries(
        of hash: PathHash, _ proxy: BlockingProxy, _ progress: (Step) throws -> Void, where isLost: (TableRow) -> Bool
    ) throws
        -> [Report]
    {
        let account = TableTarget(cluster: proxy.cluster, accountHash: hash)
        var lost: [TableRow] = []
        try proxy.forEachPage(of: account) { lost += $0.rows.filter(isLost) }
        // The caller can still reject the scan here.
        for row in lost { try progress(.opening(BucketName(ofUnknownAccount: row.name))) }
        return try proxy.map(lost) { loop, row in
            try await loop.replicas.putRow(
                of: row.name, policy: row.policy, in: account, at: row.timestamp, deleted: true)
            var report = Report(bucket: BucketName(ofUnknownAccount: row.name))
            (report.losses, report.isGone) = ([.table], true)
            return report
        }
    }
}
