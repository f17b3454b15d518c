package import NIOCore
import StorageWire

/// Finds the listings that are lost, and rebuilds listings from the objects (decision 75).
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
        /// Objects of an earlier bucket of this name, which had another storage policy.
        package var otherPolicy = 0

        private static let maxNames = 1_000

        init(bucket: BucketName) { self.bucket = bucket }

        mutating func noteRemoved(_ name: [UInt8]) {
            removed += 1
            guard removedKeys.count < Self.maxNames, !name.lexicographicallyPrecedes(UploadName.end) else { return }
            let version = VersionName.decode(name).map { $0.object + Array("?versionId=".utf8) + $0.id.s3Text }
            removedKeys.append(BucketName.printable(version ?? name))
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
        let buckets = try TableSurvey(proxy, only: { _ in true }, checkpoint: checkpoint).buckets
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
        for (name, traces) in try TableSurvey(proxy, only: isWanted, checkpoint: { try progress(.surveying) }).buckets {
            rebuilds[name] = try BucketRebuild(name, shards: traces.shards, proxy)
        }
        if rebuilds.values.contains(where: \.hasNewRoutes) { try proxy.pause(for: ContainerFactsCache.lifetime) }
        var damaged = 0
        for policy in proxy.cluster.policies {
            var scan = ObjectScan(proxy, policy: policy.index, pageSize: Self.scanPageSize)
            while let objects = try scan.next() {
                for (name, found) in Dictionary(grouping: objects, by: \.bucket) where isWanted(name) {
                    let rebuild = try rebuilds[name] ?? BucketRebuild(name, shards: [], proxy)
                    rebuilds[name] = rebuild
                    try rebuild.add(found, policy: policy.index)
                }
                try progress(.scanning(policy: policy.name, done: scan.progress))
            }
            damaged += scan.damaged
        }
        let reports: [Report] = try rebuilds.sorted { $0.key < $1.key }.compactMap { name, rebuild in
            try progress(.opening(name))
            return try rebuild.finish()
        }
        return (reports, damaged)
    }
}

extension StoredHead {
    fileprivate var bucket: BucketName { BucketName(account: head.account, container: head.container) }
}
