import Daemon
import NIOCore
import Ring
import StorageWire

/// Measures the ranges of one container, and works out the layout that comes next. It changes nothing, and what it
/// remembers only saves work. Bound to its event loop.
final class ShardPlanner {
    private let loop: ProxyLoop
    private let limits: ShardLimits
    private let account: [UInt8]
    private let name: [UInt8]
    /// The rest is by the first table of each range.
    private var lastSeen: [UInt64: Sighting] = [:]
    /// In a row, of closed ranges.
    private var busyLooks: [UInt64: Int] = [:]

    private struct Sighting: Equatable {
        let rows: Int64
        let lastChange: Timestamp
    }

    /// A rate is up to two looks old, so until then that of a closed range is from before it was closed.
    private static let looksAfterClosing = 3
    /// With fewer devices than so many tables take, one table is no bottleneck.
    private static let minDisjointTables = 4.0
    /// Ids that are tried in vain before no further stripe is taken to fit.
    private static let maxMisses = 1_024
    /// The rows at each end of a range that show whether its keys ascend.
    private static let sampleRows: Int64 = 16
    /// More than there are kinds of hidden names.
    private static let maxKinds = 12

    private var container: TableTarget { TableTarget(cluster: loop.cluster, account: account, container: name) }

    /// Whether ranges may be striped and closed. A guest's export can be of release 1.0 for as long as the guest runs,
    /// and lists the store's own containers.
    private var usesStripes: Bool { loop.cluster.formats >= .release1Point1 && account != LeftSegments.account }

    init(_ container: TableTarget, _ loop: ProxyLoop, limits: ShardLimits) {
        self.loop = loop
        self.limits = limits
        account = container.account
        name = container.container
    }

    // MARK: Measuring

    /// The change that is due, if any.
    func plan(_ survey: ShardSurvey, isDeleted: Bool) async -> ShardPlan? {
        let segments = survey.layout.segments
        let rates = usesStripes ? await measureRates(survey) : segments.map { _ in 0 }
        let idleBefore = loop.timestamps.trustedSeconds - limits.idleTime.nanoseconds / 1_000_000_000
        let shards = zip(segments, rates).map { segment, rate in
            let states = segment.tables.compactMap { survey.states[$0] }
            let lastUse = states.map { max($0.lastChange, $0.head?.sharding?.activated ?? .never) }.max() ?? .never
            return ShardPlan.Shard(
                rows: states.reduce(0) { $0 + $1.rows }, stripes: segment.tables.count, rate: rate,
                isIdle: isDeleted || lastUse.seconds <= idleBefore, isClosed: segment.isClosed,
                isRoot: segment.table == ShardLayout.root)
        }
        let wanted = limits.stripes(forRate: rates.max() ?? 0)
        return ShardPlan(shards, limits: limits, maxStripes: wanted > 1 && hasManyDevices ? newTables(wanted).count : 1)
    }

    private var hasManyDevices: Bool {
        let ring = loop.cluster.containers
        let devices = ring.devices.count { $0?.weight ?? 0 > 0 }
        return limits.stripesShareDevices || Double(devices) >= Self.minDisjointTables * ring.replicaCount
    }

    /// The writes a second of each range. It asks only the first stripe, and only if that has changed.
    private func measureRates(_ survey: ShardSurvey) async -> [Int64] {
        let segments = survey.layout.segments
        var seen: [UInt64: Sighting] = [:]
        for segment in segments {
            seen[segment.table] = survey.states[segment.table].map {
                Sighting(rows: $0.rows, lastChange: $0.lastChange)
            }
        }
        let changed = segments.indices.filter { seen[segments[$0].table] != lastSeen[segments[$0].table] }
        lastSeen = seen
        var rates = [Int64](repeating: 0, count: segments.count)
        await loop.runSteps(changed.count, width: 16) { [self] step in
            let segment = segments[changed[step]]
            let rate = await rate(of: segment.table)
            rates[changed[step]] = rate * Int64(segment.tables.count)
        }
        var looks: [UInt64: Int] = [:]
        for (index, segment) in segments.enumerated() where segment.isClosed && rates[index] >= limits.busyRate {
            let count = (busyLooks[segment.table] ?? 0) + 1
            looks[segment.table] = count
            if count <= Self.looksAfterClosing { rates[index] = 0 }
        }
        busyLooks = looks
        return rates
    }

    private func rate(of table: UInt64) async -> Int64 {
        let rate = await askAnyReplica(of: table) { .writeRate($0) }?.peekInteger(as: Int64.self)
        return Int64(Int32(clamping: max(0, rate ?? 0)))
    }

    private func askAnyReplica(of id: UInt64, _ request: (TableAddress) -> ShardRequest) async -> ByteBuffer? {
        let table = container.table(id, in: loop.cluster)
        for device in table.primaries {
            let reply = await loop.replicas.ask(
                .replication(.shard(request(table.address(device)))), device: device, timeout: loop.limits.commitTimeout
            )
            if case .body(let body) = reply { return body }
        }
        return nil
    }

    // MARK: The next layout

    /// Returns `nil` if the rows leave nothing to change.
    func layout(for plan: ShardPlan, _ survey: ShardSurvey) async throws(OperationError) -> ShardLayout? {
        let layout = survey.layout
        switch plan {
        case .merge(let indices): return layout.merging(indices, into: newID())
        case .split(let index, let rows, let pieces, let stripes):
            if usesStripes, let bound = try await closingBound(of: index, survey) {
                return layout.closing(index, at: bound, opening: newTables(stripes))
            }
            let (segment, range) = (layout.segments[index], layout.range(at: index))
            var bounds = try await sizeBounds(segment, rows: max(1, rows / segment.tables.count), count: pieces - 1)
            // A closed table may still have rows above its range.
            bounds.removeAll { !range.reaches(beyond: $0) }
            let isUseful = usesStripes && (segment.table == ShardLayout.root || stripes > segment.tables.count)
            guard isUseful || !bounds.isEmpty else { return nil }
            if usesStripes { bounds += try await kindBounds(in: range) }
            bounds = Set(bounds).sorted { $0.lexicographicallyPrecedes($1) }
            return layout.splitting(index, at: bounds, into: (0...bounds.count).map { _ in newTables(stripes) })
        }
    }

    /// The bound just below a range's highest key, if its keys ascend: its highest rows are then newer than its lowest
    /// ones, and among its latest changes. A mistake costs only a range that stays small.
    private func closingBound(of index: Int, _ survey: ShardSurvey) async throws(OperationError) -> [UInt8]? {
        let (segment, range) = (survey.layout.segments[index], survey.layout.range(at: index))
        let states = segment.tables.compactMap { survey.states[$0] }
        let rows = states.reduce(0) { $0 + $1.rows }
        guard segment.table != ShardLayout.root, !segment.isClosed, rows > limits.copiedRows else { return nil }
        let sample = Int(max(1, min(Self.sampleRows, rows / 2)))
        let lowest = try await firstRows(sample, in: range)
        let highest = try await firstRows(max(2, sample), in: range, reverse: true)
        let times = highest.prefix(sample).map(\.timestamp)
        let recent =
            (states.map(\.lastChange).max() ?? .never).seconds - 1 - limits.interval.nanoseconds / 1_000_000_000
        guard highest.count > 1, let oldest = times.min(), let newest = times.max(), newest.seconds >= recent,
            lowest.allSatisfy({ $0.timestamp < oldest })
        else { return nil }
        return KeyRange.bound(between: highest[1].name, and: highest[0].name)
    }

    /// Bounds with so many of the first stripe's rows between them. Any replica's will do.
    private func sizeBounds(_ segment: ShardLayout.Segment, rows: Int, count: Int) async throws(OperationError)
        -> [[UInt8]]
    {
        var bounds: [[UInt8]] = []
        while bounds.count < count {
            let after = bounds.last ?? segment.after
            guard let bound = await askAnyReplica(of: segment.table, { .bound($0, after: after, rows: rows) }) else {
                throw OperationError(StorageFailure(.unreachable, "no replica responds"))
            }
            guard bound.readableBytes > 0 else { break }
            bounds.append(Array(bound.readableBytesView))
        }
        return bounds
    }

    /// The bounds between the kinds of names in a range. Queues, receipts, versions and keys each grow at their own
    /// end, and a range can be closed only at its highest key.
    private func kindBounds(in range: KeyRange) async throws(OperationError) -> [[UInt8]] {
        var bounds: [[UInt8]] = []
        var rest = range
        while bounds.count < Self.maxKinds {
            guard let name = try await firstRows(1, in: rest, includesDeleted: true).first?.name else {
                return bounds.dropLast()
            }
            let end = name.starts(with: [0, 0]) ? name.prefix(3) + [255] : VersionName.end
            guard name.lexicographicallyPrecedes(end), range.reaches(beyond: end) else { break }
            bounds.append(end)
            rest.after = end
        }
        return bounds
    }

    private func firstRows(_ count: Int, in range: KeyRange, reverse: Bool = false, includesDeleted: Bool = false)
        async throws(OperationError) -> [TableRow]
    {
        let query = ListTable(
            table: container.address(0), limit: count, reverse: reverse, includesDeleted: includesDeleted)
        return try await loop.replicas.page(container, query.within(range)).rows
    }

    // MARK: New tables

    private func newID() -> UInt64 { max(loop.timestamps.next().rawValue, ShardLayout.directory + 1) }

    /// The ids of at least one table and at most `count`, no two of which share a device. An id decides where its table
    /// is, so ids are tried until one fits.
    private func newTables(_ count: Int) -> [UInt64] {
        let seed = newID()
        guard count > 1 else { return [seed] }
        let (container, cluster) = (container, loop.cluster)
        var tables: [UInt64] = []
        var taken: Set<UInt16> = []
        var candidate = Digest64()
        var misses = 0
        while tables.count < count, misses < Self.maxMisses {
            candidate.add(seed)
            let id = max(candidate.value, ShardLayout.directory + 1)
            let devices = container.table(id, in: cluster).primaries
            misses += 1
            guard limits.stripesShareDevices || taken.isDisjoint(with: devices) else { continue }
            tables.append(id)
            taken.formUnion(devices)
            misses = 0
        }
        return tables
    }
}
