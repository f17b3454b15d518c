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
    private(set) var walkedPartitions = 0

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

    /// Notes the tombstones that have come and gone since the last pass.
    func follow(_ device: UInt16, _ log: DeviceLog, policy: UInt8, partPower: Int) {
        let (place, journal) = (Place(device: device, policy: policy), DeviceJournal(log))
        guard let changes = journal.take(for: .tombstones(space: policy)), var survey = surveys.removeValue(forKey: place),
            survey.partPower == partPower
        else {
            surveys[place] = TombstoneSurvey(partPower: partPower, maxListed: journal.limit)
            return
        }
        changes.forEach { change in
            guard change.policy == policy, change.kind == .tombstone || change.oldKind == .tombstone else { return }
            survey.note(change.hash, deletedAt: change.kind == .tombstone ? Timestamp(rawValue: change.timestamp) : nil)
        }
        surveys[place] = survey
    }

    /// Whether it is time to look again at a policy of a device.
    func isDue(_ device: UInt16, _ log: DeviceLog, policy: UInt8) -> Bool {
        guard log.tombstones > 0 else { return false }
        return lastRuns[Place(device: device, policy: policy)].map {
            eventLoop.now - $0 >= .nanoseconds(settling.nanoseconds / 6)
        } ?? true
    }

    /// On the event loop, after `follow`; never fails.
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

    /// Takes the tombstones from the survey, and walks only the partitions for which that is not enough.
    private func reclaim(
        _ place: Place, _ log: DeviceLog, _ ring: Ring, _ partitions: [UInt32], before: Timestamp
    ) -> EventLoopFuture<Void> {
        guard let (listed, unknown) = surveys[place]?.plan(partitions, before: before) else {
            return eventLoop.makeSucceededVoidFuture()
        }
        let pages = listed.parts(of: ReclaimTombstones.maximumTombstones)
        let given = BoundedTasks.run(pages.count, width: 1, on: eventLoop) { [self] in
            give(pages[$0], place.policy, ring)
        }
        guard !unknown.isEmpty else { return given }
        return given.flatMap { [self] in
            log.workers.run(on: eventLoop) {
                let digests = try log.digests(policy: place.policy, partPower: ring.partPower, partitions: unknown)
                return zip(unknown, digests).filter { $0.1 != 0 }.map(\.0)
            }
        }.flatMap { [self] used in
            walkedPartitions += used.count
            return walk(place, log, ring, used, before: before, from: HashRange.all.first)
        }.recover { [self] _ in surveys[place] = nil }
    }

    private func walk(
        _ place: Place, _ log: DeviceLog, _ ring: Ring, _ partitions: [UInt32], before: Timestamp, from first: PathHash
    ) -> EventLoopFuture<Void> {
        log.workers.run(on: eventLoop) {
            try TombstonePage(log, place.policy, ring.partPower, partitions, from: first)
        }.flatMap { [self] page in
            for tombstone in page.tombstones { surveys[place]?.note(tombstone.hash, deletedAt: tombstone.timestamp) }
            return give(page.tombstones.filter { $0.timestamp < before }, place.policy, ring).flatMap { [self] in
                guard let next = page.next else { return eventLoop.makeSucceededVoidFuture() }
                return walk(place, log, ring, partitions, before: before, from: next)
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

/// The tombstones in the partitions of one key space that have been walked, kept up to date from the journal. No I/O.
struct TombstoneSurvey {
    let partPower: Int
    private let maxListed: Int
    private var listed: [PathHash: Timestamp] = [:]
    /// For each walked partition, the oldest tombstone for which the list had no room.
    private var oldestUnlisted: [UInt32: Timestamp] = [:]

    private static let noTombstone = Timestamp(rawValue: .max)

    init(partPower: Int, maxListed: Int) {
        self.partPower = partPower
        self.maxListed = maxListed
    }

    /// - Parameter timestamp: `nil` if the key has no tombstone any more.
    mutating func note(_ hash: PathHash, deletedAt timestamp: Timestamp?) {
        let partition = UInt32(hash.partition(partPower: partPower))
        guard let oldest = oldestUnlisted[partition] else { return }
        listed[hash] = nil
        guard let timestamp else { return }
        if listed.count < maxListed {
            listed[hash] = timestamp
        } else {
            oldestUnlisted[partition] = min(oldest, timestamp)
        }
    }

    /// Returns the tombstones from before a time, and the partitions that may have others. The caller has to walk those
    /// and note their tombstones, or drop the survey.
    mutating func plan(
        _ partitions: [UInt32], before: Timestamp
    ) -> (listed: [ReclaimTombstones.Tombstone], unknown: [UInt32]) {
        let unknown = partitions.filter { partition in oldestUnlisted[partition].map { $0 < before } ?? true }
        for partition in unknown { oldestUnlisted[partition] = Self.noTombstone }
        let known = Set(partitions).subtracting(unknown)
        let due = listed.filter { $0.value < before && known.contains(UInt32($0.key.partition(partPower: partPower))) }
        return (due.sorted { $0.key < $1.key }.map { .init(hash: $0.key, timestamp: $0.value) }, unknown)
    }
}

/// One step of a walk through the tombstones of some partitions.
private struct TombstonePage {
    var tombstones: [ReclaimTombstones.Tombstone] = []
    /// Where the next step begins; `nil` after the last.
    var next: PathHash?

    /// Blocks.
    init(
        _ log: DeviceLog, _ policy: UInt8, _ partPower: Int, _ partitions: [UInt32], from first: PathHash
    ) throws(DeviceLogError) {
        let ranges = HashRange.of(partitions, partPower: partPower, from: first)
        try log.versions(policy: policy, in: ranges) { key, version in
            guard tombstones.count < ReclaimTombstones.maximumTombstones else {
                next = key.hash
                return false
            }
            guard version.kind == .tombstone else { return true }
            tombstones.append(.init(hash: key.hash, timestamp: Timestamp(rawValue: version.timestamp)))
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
