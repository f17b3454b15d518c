import Daemon
import DeviceLog
import ErasureCoding
import NIOCore
import Ring
import StorageWire

/// Finds the fragments that a comparison with other devices cannot: those whose object has been replaced or deleted, and
/// those with the wrong index for their device. It reads only the device's index, and only partitions that have changed.
///
/// Unchecked: bound to its event loop.
final class FragmentScan: @unchecked Sendable {
    private struct Space: Hashable {
        var device: UInt16
        var policy: UInt8
    }

    /// One partition of a device. If it is equal to the last time, so is the result of a scan.
    private struct Partition: Hashable {
        var number: UInt32
        /// The index of the fragments that belong here.
        var index: Int
        var fragmentDigest: UInt64
        /// `nil` if the device is not a replica of the partition's records.
        var recordDigest: UInt64?
    }

    private let fetcher: ObjectFetcher
    private let control: WorkerControl
    private let eventLoop: any EventLoop
    private var clean: [Space: Set<Partition>] = [:]

    /// Fragments that are in memory at once.
    private static let page = 4096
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
        let listed = log.workers.run(on: eventLoop) { try Self.partitions(space, log, placement) }
        return listed.flatMap { [self] partitions in
            let known = clean[space]?.intersection(partitions) ?? []
            clean[space] = known
            let changed = partitions.filter { !known.contains($0) }
            return BoundedTasks.run(changed.count, width: 1, on: eventLoop, pause: control.timeToNextStep) { [self] in
                let partition = changed[$0]
                let start = PathHash(high: 0, low: 0)
                return scan(partition, of: space, log, partPower: placement.ring.partPower, from: start)
                    .map { [self] isClean in if isClean { clean[space]?.insert(partition) } }.recover { _ in }
            }
        }.recover { _ in }
    }

    /// Returns whether it found nothing.
    private func scan(
        _ partition: Partition, of space: Space, _ log: DeviceLog, partPower: Int, from first: PathHash
    ) -> EventLoopFuture<Bool> {
        let walk = log.workers.run(on: eventLoop) {
            try Self.suspects(in: partition, policy: space.policy, log, partPower: partPower, from: first)
        }
        return walk.flatMap { [self] suspects, next in
            BoundedTasks.run(suspects.count, width: Self.examinationsAtOnce, on: eventLoop) { [self] in
                let version = ReplicaVersion(hash: suspects[$0], timestamp: .never, kind: .live)
                let keys = Fragment.space(of: space.policy)
                return fetcher.fetch(version, policy: keys, to: space.device, from: space.device).map { _ in }
            }.flatMap { [self] in
                guard let next else { return eventLoop.makeSucceededFuture(suspects.isEmpty) }
                return scan(partition, of: space, log, partPower: partPower, from: next).map { $0 && suspects.isEmpty }
            }
        }
    }

    /// The device's own partitions that have fragments. Blocks.
    private static func partitions(_ space: Space, _ log: DeviceLog, _ placement: FragmentPlacement) throws
        -> [Partition]
    {
        let ring = placement.ring
        let own = (0..<ring.partitionCount).compactMap { number in
            ring.primaries(of: number).firstIndex(of: Int(space.device)).map { (number: UInt32(number), index: $0) }
        }
        let numbers = own.map(\.number)
        let fragments = try log.digests(
            policy: Fragment.space(of: space.policy), partPower: ring.partPower, partitions: numbers)
        let records = try log.digests(policy: space.policy, partPower: ring.partPower, partitions: numbers)
        return own.indices.filter { fragments[$0] != 0 }.map {
            Partition(
                number: own[$0].number, index: own[$0].index, fragmentDigest: fragments[$0],
                recordDigest: own[$0].index < placement.scheme.replicas ? records[$0] : nil)
        }
    }

    /// Looks at one page of fragments, and says where the next one begins. Blocks.
    private static func suspects(
        in partition: Partition, policy: UInt8, _ log: DeviceLog, partPower: Int, from first: PathHash
    ) throws -> (suspects: [PathHash], next: PathHash?) {
        var fragments: [(hash: PathHash, version: ObjectVersion)] = []
        var next: PathHash?
        let ranges = HashRange.of([partition.number], partPower: partPower, from: first)
        try log.versions(policy: Fragment.space(of: policy), in: ranges) { key, version in
            // The bodies of one object stay on one page, unless they fill another.
            if fragments.count >= page, key.hash.high != fragments.last?.hash.high || fragments.count >= 2 * page {
                next = key.hash
            } else if version.kind == .live {
                fragments.append((key.hash, version))
            }
            return next == nil
        }
        guard let lowest = fragments.first?.hash.high, let highest = fragments.last?.hash.high else {
            return ([], next)
        }

        // A fragment's key starts like its object's, and it is confirmed with the time of the record's body.
        var bodies: [PathHash: Int] = [:]
        for (hash, version) in fragments { bodies[PathHash(high: hash.high, low: version.timestamp), default: 0] += 1 }
        var matched: Set<PathHash> = []
        if partition.recordDigest != nil {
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
            return partition.recordDigest != nil && !matched.contains(body) && !BodyLink.mayBe(hash)
        }
        return (suspects.map(\.hash), next)
    }
}
