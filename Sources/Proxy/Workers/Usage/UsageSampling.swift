import Daemon
import NIOCore
import Ring
import StorageWire

/// One pass that brings the `UsageArchive` up to date. It reads only the accounts and buckets that have changed, and
/// deletes the histories of those that are gone.
final class UsageSampling {
    private let loop: ProxyLoop
    private let control: WorkerControl
    private let archive: UsageArchive
    private let isStopped: () -> Bool
    private var isClean = true

    private static let pageSize = 1_000
    private static let width = 4

    init(_ loop: ProxyLoop, _ control: WorkerControl, isStopped: @escaping () -> Bool) {
        self.loop = loop
        self.control = control
        self.isStopped = isStopped
        archive = UsageArchive(loop)
    }

    /// Returns whether everything was sampled. What has failed keeps its last sample.
    func run() async throws(OperationError) -> Bool {
        let census = try await AccountCensus(loop)
        let known = try await archive.samples(prefix: UsageArchive.accountPrefix)
        let knownHashes = Set(known.keys.map { loop.cluster.hasher.hash(account: $0) })
        let new = try await census.names(of: census.sightings.keys.filter { !knownHashes.contains($0) }.sorted())
        var total = SpaceUsage()
        let accounts = Set(known.keys).union(new).union([LeftSegments.account])
        for account in accounts.sorted(by: { $0.lexicographicallyPrecedes($1) }) {
            // Each sample changes the store's own account.
            let sighting =
                account == LeftSegments.account ? nil : census.sightings[loop.cluster.hasher.hash(account: account)]
            let mark = sighting.map { self.mark([$0.digest]) } ?? 0
            var sample = known[account]
            do {
                if mark == 0 || sample?.mark != mark { sample = try await update(account, from: sample, mark: mark) }
            } catch {
                guard !isStopped() else { return false }
                note(error, String(decoding: account, as: UTF8.self))
            }
            if let sample { total.add(sample.space) }
        }
        let last = try await archive.samples(prefix: UsageArchive.storeName)[[]]
        let sample = UsageSample(total, mark: 1)
        if sample != last, last != nil || total != SpaceUsage() {
            try await archive.record(sample, as: UsageArchive.storeName)
        }
        return isClean
    }

    private func note(_ error: OperationError, _ subject: String) {
        control.note(error: "\(subject): \(error.summary)")
        isClean = false
    }

    /// It also changes with the number of replicas, on which the bytes on disk depend.
    private func mark(_ numbers: [UInt64]) -> UInt64 {
        var digest = Digest64()
        for number in numbers { digest.add(number) }
        digest.add(loop.cluster.containers.replicaCount.bitPattern)
        for (_, ring) in loop.cluster.objects.sorted(by: { $0.key < $1.key }) {
            digest.add(ring.replicaCount.bitPattern)
        }
        return max(digest.value, 1)
    }

    /// Returns `nil` for an account without buckets.
    private func update(_ account: [UInt8], from last: UsageSample?, mark: UInt64) async throws(OperationError)
        -> UsageSample?
    {
        let table = TableTarget(cluster: loop.cluster, account: account)
        let name = UsageArchive.name(ofAccount: account)
        var samples: (total: SpaceUsage, count: Int, areMarked: Bool) = (SpaceUsage(), 0, true)
        var next: [UInt8]? = []
        while let marker = next {
            let page = try await loop.replicas.page(table, after: marker, limit: Self.pageSize)
            let isDeleted = page.state.head?.isDeletedAccount == true
            let rows = isDeleted ? [] : page.rows.filter { !UsageArchive.isItself($0.name, in: account) }
            next = isDeleted ? nil : page.next
            // The histories of buckets are found by that of their account.
            if last == nil, marker.isEmpty, !rows.isEmpty { try await archive.reserve(name) }
            for sample in try await update(rows, of: account, in: KeyRange(after: marker, through: next ?? [])) {
                samples.total.add(sample.space)
                samples.count += 1
                samples.areMarked = samples.areMarked && sample.mark != 0
            }
        }
        guard samples.count > 0 else {
            if last != nil { try await archive.remove(name) }
            return nil
        }
        let sample = UsageSample(samples.total, mark: samples.areMarked ? mark : 0)
        if sample != last { try await archive.record(sample, as: name) }
        return sample
    }

    /// Returns a sample for each of the rows, which are all that the account has in the range.
    private func update(_ rows: [TableRow], of account: [UInt8], in range: KeyRange) async throws(OperationError)
        -> [UsageSample]
    {
        var known = try await archive.samples(prefix: UsageArchive.name(in: account), in: range)
        let last = rows.map { known.removeValue(forKey: $0.name) }
        var samples = last.map { $0 ?? UsageSample(SpaceUsage(), mark: 0) }
        let marks = rows.map {
            mark([$0.timestamp.rawValue, UInt64(bitPattern: $0.bytes), UInt64(bitPattern: $0.count)])
        }
        let changed = rows.indices.filter { samples[$0].mark != marks[$0] }
        await loop.runSteps(changed.count, width: Self.width, pacedBy: control) { [self] step in
            let index = changed[step]
            let bucket = TableTarget(cluster: loop.cluster, account: account, container: rows[index].name)
            samples[index].mark = 0
            guard !isStopped() else { return }
            do throws(OperationError) {
                let sample = try await update(bucket, from: last[index], mark: marks[index])
                samples[index] = sample
            } catch {
                if error.kind != .notFound { note(error, bucket.path) }
            }
        }
        guard !isStopped() else { throw OperationError(StorageFailure(.closing, "the node is stopping")) }
        for gone in known.keys.sorted(by: { $0.lexicographicallyPrecedes($1) }) {
            try await archive.remove(UsageArchive.name(ofBucket: gone, in: account))
        }
        return samples
    }

    private func update(_ bucket: TableTarget, from last: UsageSample?, mark: UInt64) async throws(OperationError)
        -> UsageSample
    {
        let usage = try await loop.usage.measure(bucket, timeout: .seconds(30))
        let sample = UsageSample(usage.space, mark: usage.isSettled ? mark : 0)
        if sample != last {
            try await archive.record(sample, as: UsageArchive.name(ofBucket: bucket.container, in: bucket.account))
        }
        _ = control.step(1)
        return sample
    }
}
