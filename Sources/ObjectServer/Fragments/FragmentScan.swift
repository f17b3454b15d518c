import Daemon
import DeviceLog
import ErasureCoding
import NIOCore
import Ring
import StorageWire

/// Finds the fragments that a comparison with other devices cannot: those whose object has been replaced or deleted, and
/// those with the wrong index for their device. It reads only the device's index: each partition once, and then the
/// objects that the journal names or that had a suspect.
///
/// An object stands for all keys with the same first half, which its record and its fragments share.
/// Unchecked: bound to its event loop.
final class FragmentScan: @unchecked Sendable {
    private struct Space: Hashable {
        var device: UInt16
        var policy: UInt8
    }

    /// A device's place in one partition.
    private struct Partition: Hashable {
        var number: UInt32
        var partPower: Int
        /// The index of the fragments that belong here.
        var index: Int
        /// Whether the device is a replica of the partition's records.
        var hasRecords: Bool
    }

    /// What the scans of a space have found.
    private struct Findings {
        /// All their suspects belong to `objects`.
        var scanned: Set<Partition> = []
        var objects: Set<UInt64> = []
    }

    private struct Step {
        var suspects: [PathHash] = []
        var fragments = 0
        /// What is left to read.
        var ranges: ArraySlice<HashRange>
    }

    private let fetcher: ObjectFetcher
    private let control: WorkerControl
    private let eventLoop: any EventLoop
    private var findings: [Space: Findings] = [:]
    /// Since the start.
    private(set) var counts = (fragments: 0, suspects: 0)

    /// Fragments that are in memory at once.
    private static let page = 4096
    /// A hard disk may have to seek for each.
    private static let rangesPerStep = 64
    private static let examinationsAtOnce = 8

    init(_ fetcher: ObjectFetcher, control: WorkerControl) {
        self.fetcher = fetcher
        self.control = control
        eventLoop = fetcher.eventLoop
    }

    /// Has the reconstructor examine each fragment that it finds. Never fails.
    func run(_ device: UInt16, _ log: DeviceLog, policy: UInt8, _ placement: FragmentPlacement) -> EventLoopFuture<Void>
    {
        let space = Space(device: device, policy: policy)
        let changes = DeviceJournal(log).take(for: .fragments(policy: policy))
        // A partition counts as scanned again only when this run is through with it.
        let last = findings.updateValue(Findings(), forKey: space)
        let known = (changes == nil ? nil : last) ?? Findings()
        return log.workers.run(on: eventLoop) {
            try Self.plan(space, log, placement, known, changes)
        }.flatMap { [self] clean, work in
            findings[space]?.scanned = clean
            return BoundedTasks.run(work.count, width: 1, on: eventLoop, pause: control.timeToNextStep) { [self] in
                let (partition, ranges) = work[$0]
                return scan(ranges[...], in: partition, of: space, log).map { [self] isRemembered in
                    if isRemembered { findings[space]?.scanned.insert(partition) }
                }
            }
        }.recover { _ in }
    }

    /// Returns whether there was room to remember all suspects.
    private func scan(
        _ ranges: ArraySlice<HashRange>, in partition: Partition, of space: Space, _ log: DeviceLog
    ) -> EventLoopFuture<Bool> {
        log.workers.run(on: eventLoop) {
            try Self.step(ranges, in: partition, policy: space.policy, log)
        }.flatMap { [self] step in
            counts = (counts.fragments + step.fragments, counts.suspects + step.suspects.count)
            let hasRoom = (findings[space]?.objects.count ?? 0) + step.suspects.count <= DeviceJournal(log).limit
            if hasRoom { findings[space]?.objects.formUnion(step.suspects.map(\.high)) }
            return BoundedTasks.run(step.suspects.count, width: Self.examinationsAtOnce, on: eventLoop) { [self] in
                let version = ReplicaVersion(hash: step.suspects[$0], timestamp: .never, kind: .live)
                let keys = Fragment.space(of: space.policy)
                return fetcher.fetch(version, policy: keys, to: space.device, from: space.device).map { _ in }
            }.flatMap { [self] in
                guard !step.ranges.isEmpty else { return eventLoop.makeSucceededFuture(hasRoom) }
                return scan(step.ranges, in: partition, of: space, log).map { $0 && hasRoom }
            }
        }
    }

    /// Divides the device's own partitions into those with nothing to read, and those with these ranges. Blocks.
    private static func plan(
        _ space: Space, _ log: DeviceLog, _ placement: FragmentPlacement, _ known: Findings, _ changes: JournalSlice?
    ) throws -> (clean: Set<Partition>, work: [(Partition, [HashRange])]) {
        let (ring, keys) = (placement.ring, Fragment.space(of: space.policy))
        var objects = known.objects
        changes?.forEach { if $0.policy == space.policy || $0.policy == keys { objects.insert($0.hash.high) } }
        let changed = Dictionary(
            grouping: objects.sorted().map {
                HashRange(first: PathHash(high: $0, low: 0), last: PathHash(high: $0, low: .max))
            }
        ) { UInt32($0.first.partition(partPower: ring.partPower)) }
        let own = (0..<ring.partitionCount).compactMap { number in
            ring.primaries(of: number).firstIndex(of: Int(space.device)).map { index in
                Partition(
                    number: UInt32(number), partPower: ring.partPower, index: index,
                    hasRecords: index < placement.scheme.replicas)
            }
        }
        let digests = try log.digests(policy: keys, partPower: ring.partPower, partitions: own.map(\.number))
        var clean: Set<Partition> = []
        var work: [(Partition, [HashRange])] = []
        for (partition, digest) in zip(own, digests) {
            let ranges =
                known.scanned.contains(partition)
                ? changed[partition.number] ?? []
                : HashRange.of([partition.number], partPower: ring.partPower, from: HashRange.all.first)
            if digest == 0 || ranges.isEmpty { clean.insert(partition) } else { work.append((partition, ranges)) }
        }
        return (clean, work)
    }

    /// Reads the first of the ranges, up to a page of fragments. Blocks.
    private static func step(
        _ ranges: ArraySlice<HashRange>, in partition: Partition, policy: UInt8, _ log: DeviceLog
    ) throws -> Step {
        var step = Step(ranges: ranges)
        for range in ranges.prefix(rangesPerStep) where step.fragments < page {
            let (suspects, count, next) = try Self.suspects(in: range, of: partition, policy: policy, log)
            step.suspects += suspects
            step.fragments += count
            if let next {
                step.ranges[step.ranges.startIndex].first = next
                break
            }
            step.ranges.removeFirst()
        }
        return step
    }

    /// Looks at one page of fragments, and says how many it had and where the next one begins. Blocks.
    private static func suspects(
        in range: HashRange, of partition: Partition, policy: UInt8, _ log: DeviceLog
    ) throws -> (suspects: [PathHash], count: Int, next: PathHash?) {
        var fragments: [(hash: PathHash, version: ObjectVersion)] = []
        var next: PathHash?
        try log.versions(policy: Fragment.space(of: policy), in: [range]) { key, version in
            // The bodies of one object stay on one page, unless they fill another.
            if fragments.count >= page, key.hash.high != fragments.last?.hash.high || fragments.count >= 2 * page {
                next = key.hash
            } else if version.kind == .live {
                fragments.append((key.hash, version))
            }
            return next == nil
        }
        guard let lowest = fragments.first?.hash.high, let highest = fragments.last?.hash.high else {
            return ([], 0, next)
        }

        // A fragment's key starts like its object's, and it is confirmed with the time of the record's body.
        var bodies: [PathHash: Int] = [:]
        for (hash, version) in fragments { bodies[PathHash(high: hash.high, low: version.timestamp), default: 0] += 1 }
        var matched: Set<PathHash> = []
        if partition.hasRecords {
            let (from, through) = (PathHash(high: lowest, low: 0), PathHash(high: highest, low: .max))
            try log.versions(policy: policy, from: from, through: through) { key, version in
                let body = PathHash(high: key.hash.high, low: version.dataTimestamp)
                if version.kind == .live, bodies[body] == 1 { matched.insert(body) }
                return true
            }
        }
        let wantedIndex = Fragment.dataTimestamp(index: partition.index).rawValue
        let suspects = fragments.filter { hash, version in
            let body = PathHash(high: hash.high, low: version.timestamp)
            guard version.dataTimestamp == wantedIndex else { return true }
            // The record of a link is in another partition, and `LinkSweep` looks for it.
            return partition.hasRecords && !matched.contains(body) && !BodyLink.mayBe(hash)
        }
        return (suspects.map(\.hash), fragments.count, next)
    }
}
