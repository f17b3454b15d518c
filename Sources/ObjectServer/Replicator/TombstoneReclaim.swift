import Daemon
import DeviceLog
import NIOCore
import Ring
import StorageWire
import Synchronization

/// Gives up tombstones, on all replicas together, when nothing is left that they could hide: every primary has been compared in this pass and
/// has the same, and every device of the ring has, since some time after the deletion, given away whatever did not belong on it. While a
/// device does not answer, nothing is given up: it may have the object.
///
/// Unchecked: bound to its event loop.
final class TombstoneReclaim: @unchecked Sendable {
    private let server: ObjectServer
    private let eventLoop: any EventLoop
    private let now: @Sendable () -> Timestamp
    /// From a deletion until no write that is older can still be on its way; more than clocks are apart.
    private let settling: TimeAmount
    private var lastRuns: [Place: NIODeadline] = [:]
    private var surveys: [Place: TombstoneSurvey] = [:]
    /// Since the start.
    private(set) var reclaimed: Int64 = 0

    private static let timeout = TimeAmount.seconds(30)

    private struct Place: Hashable {
        var device: UInt16
        var policy: UInt8
    }

    init(
        _ server: ObjectServer, settling: TimeAmount, now: @escaping @Sendable () -> Timestamp,
        on eventLoop: any EventLoop
    ) {
        self.server = server
        self.settling = settling
        self.now = now
        self.eventLoop = eventLoop
    }

    /// Whether it is time to look again at a policy of a device.
    func isDue(_ device: UInt16, _ log: DeviceLog, policy: UInt8) -> Bool {
        guard log.tombstones > 0 else { return false }
        return lastRuns[Place(device: device, policy: policy)].map {
            eventLoop.now - $0 >= .nanoseconds(settling.nanoseconds / 6)
        } ?? true
    }

    /// On the event loop; never fails.
    ///
    /// - Parameter partitions: in ascending order; those of which the device is the first primary and all the others have the same as it.
    func run(
        _ device: UInt16, _ log: DeviceLog, policy: UInt8, _ ring: Ring, ringsVersion: UInt64, partitions: [UInt32]
    ) -> EventLoopFuture<Void> {
        lastRuns[Place(device: device, policy: policy)] = eventLoop.now
        guard !partitions.isEmpty else { return eventLoop.makeSucceededVoidFuture() }
        let devices = Set(ring.devices.compactMap { $0.map { UInt16(truncatingIfNeeded: $0.id) } })
        let oldest = server.nodes.oldestPass(
            of: devices, .passes, ringsVersion: ringsVersion, within: Self.timeout, on: eventLoop)
        return oldest.flatMap { [self] age in
            guard let age else { return eventLoop.makeSucceededVoidFuture() }
            let ticks = UInt64((settling + age).nanoseconds / 10_000)
            let before = Timestamp(ticks: now().ticks - min(now().ticks, ticks))
            return reclaim(Place(device: device, policy: policy), log, ring, partitions, before: before)
        }
    }

    /// Walks only those of the partitions that have changed, or whose oldest tombstone is due.
    private func reclaim(
        _ place: Place, _ log: DeviceLog, _ ring: Ring, _ partitions: [UInt32], before: Timestamp
    ) -> EventLoopFuture<Void> {
        log.workers.run(on: eventLoop) {
            try log.digests(policy: place.policy, partPower: ring.partPower, partitions: partitions)
        }.flatMap { [self] digests in
            if surveys[place]?.isValid(partPower: ring.partPower, now: eventLoop.now) != true {
                surveys[place] = TombstoneSurvey(partPower: ring.partPower, now: eventLoop.now)
            }
            let due = zip(partitions, digests).filter { surveys[place]?.needsWalk($0, digest: $1, before: before) ?? true }
            guard !due.isEmpty else { return eventLoop.makeSucceededVoidFuture() }
            return reclaim(place, log, ring, due.map(\.0), before: before, from: HashRange.all.first).map { [self] oldest in
                for (partition, digest) in due { surveys[place]?.note(partition, digest: digest, oldest: oldest[partition]) }
            }
        }.recover { _ in }
    }

    /// Returns the time of the oldest tombstone that each partition had.
    private func reclaim(
        _ place: Place, _ log: DeviceLog, _ ring: Ring, _ partitions: [UInt32], before: Timestamp, from first: PathHash
    ) -> EventLoopFuture<[UInt32: Timestamp]> {
        let walk = log.workers.run(on: eventLoop) {
            try TombstonePage(log, place.policy, ring.partPower, partitions, before: before, from: first)
        }
        return walk.flatMap { [self] page in
            give(page.due, place.policy, ring).flatMap { [self] in
                guard let next = page.next else { return eventLoop.makeSucceededFuture(page.oldest) }
                return reclaim(place, log, ring, partitions, before: before, from: next)
                    .map { $0.merging(page.oldest, uniquingKeysWith: min) }
            }
        }
    }

    /// One that misses this fetches them back from nobody: the others have none. Who still has them gives them to the others again, and they
    /// are given up with a later pass.
    private func give(
        _ tombstones: [ReclaimTombstones.Tombstone], _ policy: UInt8, _ ring: Ring
    ) -> EventLoopFuture<Void> {
        var byDevice: [UInt16: [ReclaimTombstones.Tombstone]] = [:]
        for tombstone in tombstones {
            for primary in ring.primaries(of: tombstone.hash).deviceIDs {
                byDevice[primary, default: []].append(tombstone)
            }
        }
        let asked = byDevice.compactMap { primary, tombstones in
            server.nodes.node(ofDevice: primary)?.ask(
                .replication(.reclaim(ReclaimTombstones(device: primary, policy: policy, tombstones: tombstones))),
                within: Self.timeout, on: eventLoop)
        }
        return EventLoopFuture.whenAllSucceed(asked, on: eventLoop).map { [self] replies in
            for case .replication(.reclaimed(let count)) in replies { reclaimed += Int64(count) }
        }
    }
}

/// What the last walks found in the partitions of one key space. It holds while a partition has the same digest. No I/O.
struct TombstoneSurvey {
    /// After this time all partitions are walked again, in case one changed during its walk and then changed back.
    static let lifetime = TimeAmount.hours(24)
    private static let maxPartitions = 65_536

    private let partPower: Int
    private let end: NIODeadline
    private var walked: [UInt32: (digest: UInt64, oldest: Timestamp?)] = [:]

    init(partPower: Int, now: NIODeadline) {
        self.partPower = partPower
        end = now + Self.lifetime
    }

    func isValid(partPower: Int, now: NIODeadline) -> Bool { partPower == self.partPower && now < end }

    /// Whether a partition may have a tombstone from before that time.
    func needsWalk(_ partition: UInt32, digest: UInt64, before: Timestamp) -> Bool {
        guard let known = walked[partition], known.digest == digest else { return digest != 0 }
        return known.oldest.map { $0 < before } ?? false
    }

    /// - Parameter digest: from before the walk.
    mutating func note(_ partition: UInt32, digest: UInt64, oldest: Timestamp?) {
        if walked.count < Self.maxPartitions || walked[partition] != nil { walked[partition] = (digest, oldest) }
    }
}

/// One step of a walk through the tombstones of some partitions.
private struct TombstonePage {
    var due: [ReclaimTombstones.Tombstone] = []
    /// By partition, of all tombstones that the step has passed.
    var oldest: [UInt32: Timestamp] = [:]
    /// Where the next step begins; `nil` after the last.
    var next: PathHash?

    /// Blocks.
    init(
        _ log: DeviceLog, _ policy: UInt8, _ partPower: Int, _ partitions: [UInt32], before: Timestamp,
        from first: PathHash
    ) throws(DeviceLogError) {
        let ranges = HashRange.of(partitions, partPower: partPower, from: first)
        try log.versions(policy: policy, in: ranges) { key, version in
            guard due.count < ReclaimTombstones.maximumTombstones else {
                next = key.hash
                return false
            }
            guard version.kind == .tombstone else { return true }
            let timestamp = Timestamp(rawValue: version.timestamp)
            let partition = UInt32(key.hash.partition(partPower: partPower))
            oldest[partition] = min(oldest[partition] ?? timestamp, timestamp)
            if timestamp < before { due.append(ReclaimTombstones.Tombstone(hash: key.hash, timestamp: timestamp)) }
            return true
        }
    }
}

extension ObjectServer {
    func passes(_ call: ServerCall) {
        guard let desk = fetchers.withLock({ $0 }) else {
            return call.reply(.failed(StorageFailure(.closing, "no replicator is running")))
        }
        let passes = desk.settledPasses()
        call.reply(.replication(.passes(Array(passes.prefix(SettledPass.maximumDevices)))))
    }

    func reclaim(_ reclaim: ReclaimTombstones, call: ServerCall) {
        guard let log = device(reclaim.device, call: call) else { return }
        log.workers.run(on: call.eventLoop, inBackground: false) {
            // The index is asked on a worker; what is no tombstone of that time any more stays.
            reclaim.tombstones.filter { tombstone in
                let version = try? log.version(of: ObjectKey(policy: reclaim.policy, hash: tombstone.hash))
                return version?.kind == .tombstone && version?.timestamp == tombstone.timestamp.rawValue
            }
        }.flatMap { [self] tombstones in
            let outcomes = tombstones.map { tombstone in
                evict(ObjectKey(policy: reclaim.policy, hash: tombstone.hash), tombstone.timestamp, log, on: call.eventLoop)
            }
            return EventLoopFuture.whenAllSucceed(outcomes, on: call.eventLoop)
        }.map { StorageReply.replication(.reclaimed($0.count { $0 })) }
            .recover { .failed(StorageFailure(ofJob: $0)) }.whenSuccess { call.reply($0) }
    }

    /// Has a device give up what it has of a time; whether it did.
    func evict(
        _ key: ObjectKey, _ timestamp: Timestamp, _ log: DeviceLog, on eventLoop: any EventLoop
    ) -> EventLoopFuture<Bool> {
        let promise = eventLoop.makePromise(of: Bool.self)
        submit(.evict(key, timestamp: timestamp.rawValue), to: log, on: eventLoop, isPatient: true) { outcome in
            if case .stored = outcome { promise.succeed(true) } else { promise.succeed(false) }
        }
        return promise.futureResult
    }
}
