package import Daemon
package import DeviceLog
import ErasureCoding
package import Logging
package import NIOCore
package import Ring
package import StorageWire
import Synchronization

/// Keeps the objects on the devices of this node as their other replicas have them.
///
/// Each pass compares every device with the other primaries of its partitions, fetches what is newer there, and gives away what does not
/// belong here. What is newer here the others fetch: every node does the same.
package final class ObjectReplicator: @unchecked Sendable {
    // Unchecked: everything but the figures happens on `eventLoop`.

    /// What it has done since the start, and found in its last pass.
    package struct Figures: Equatable, Sendable {
        package var passes: Int64 = 0
        package var fetchedObjects: Int64 = 0
        package var fetchedBytes: Int64 = 0
        package var failedFetches: Int64 = 0
        package var evictedObjects: Int64 = 0
        /// Keys whose versions were compared with those of another replica.
        package var comparedKeys: Int64 = 0
        /// Tombstones that this node had all replicas give up, counted on each.
        package var reclaimedTombstones: Int64 = 0
        /// Of the last pass.
        package var differingPartitions: Int64 = 0
        /// Objects here that their primaries have not all taken yet, in the last pass.
        package var misplacedObjects: Int64 = 0
        /// Whether the last pass reached every replica and left no difference.
        package var isComplete = false

        package init() {}
    }

    /// What is left to do for one device.
    package struct Remainder: Equatable, Sendable {
        /// Objects that do not belong on the device and are still there, as the pass under way or the last one knows them; tombstones too.
        package var misplacedObjects: Int64 = 0
        /// Their bytes, as `DeviceLog.amount` counts them.
        package var misplacedBytes: Int64 = 0
        /// The version of the rings for which the last pass has left nothing to do; nil when something was left.
        package var settledVersion: UInt64?
    }

    /// Objects that are fetched together at a pace that an operator has set.
    private static let pacedBatch = 16
    /// Of one group of partitions: some are read there while others are written here.
    private static let batchesAtOnce = 4

    private let server: ObjectServer
    private let eventLoop: any EventLoop
    private let logger: Logger
    private let rings: @Sendable () -> [UInt8: Ring]
    private let ringsVersion: @Sendable () -> UInt64
    private let usesJournals: @Sendable () -> Bool
    let fetcher: ObjectFetcher
    /// Objects that are fetched, and objects that are given away.
    package let control = WorkerControl(name: "object-replicator", unit: .objects)
    private let passes: PassSchedule
    let reclaim: TombstoneReclaim
    private let damage: DamageRepair
    private let losses: LossSurvey
    private let fragments: FragmentSettings?
    private let fragmentScan: FragmentScan
    private let linkSweep: LinkSweep?
    private let lanes: DeviceLanes
    private var current = Figures()
    private let shared = Mutex(Figures())
    private let remainders = Mutex<[UInt16: Remainder]>([:])
    /// The last passes that left nothing to do for a device: the version of the rings, and when they began.
    private let settled = Mutex<[UInt16: (version: UInt64, began: NIODeadline)]>([:])
    /// Devices for which the pass under way has left something.
    private var unfinished: Set<UInt16> = []
    /// Key spaces of the pass under way whose rings name removed devices. They cannot settle until devices are added, and
    /// must not keep the other policies from settling.
    private var shortSpaces: Set<UInt8> = []
    /// Copies of each device under way that were damaged when others were met.
    private var damaged: [UInt16: Set<PathHash>] = [:]
    /// For each device, the others whose fences its pass has failed to learn. They cannot bring it into sync.
    private var unheard: [UInt16: Set<UInt16>] = [:]
    /// Of each device, for each key space and other device.
    private var cursors: [UInt16: [JournalReader: ComparisonCursor]] = [:]

    /// - Parameters:
    ///   - fetchLoops: further event loops, over which the fetches of the devices are spread.
    ///   - usesJournals: whether all nodes understand `JournalQuery` and `FenceRequest`.
    ///   - ringsVersion: never newer than what `rings` answers next.
    ///   - isEventual: whether a storage policy acknowledges writes that are on handoffs alone.
    ///   - fragments: needed if `rings` has key spaces of fragments.
    ///   - rings: the object rings of today by their key spaces; asked at the beginning of each pass.
    ///   - interval: from the end of a pass to the next one.
    ///   - reclaimAfter: how old tombstones are, at least, when they are given up.
    ///   - now: the clock that timestamps are from.
    package init(
        server: ObjectServer, eventLoop: any EventLoop, fetchLoops: [any EventLoop] = [],
        usesJournals: @escaping @Sendable () -> Bool = { true }, logger: Logger, interval: TimeAmount = .seconds(30),
        reclaimAfter: TimeAmount = .hours(1), now: @escaping @Sendable () -> Timestamp,
        ringsVersion: @escaping @Sendable () -> UInt64 = { 0 }, rowTarget: @escaping ObjectServer.RowTargets,
        isEventual: @escaping @Sendable (UInt8) -> Bool = { _ in false }, fragments: FragmentSettings? = nil,
        rings: @escaping @Sendable () -> [UInt8: Ring]
    ) {
        self.server = server
        self.eventLoop = eventLoop
        self.logger = logger
        passes = PassSchedule(of: control, on: eventLoop, interval: interval)
        lanes = DeviceLanes(of: control, on: eventLoop)
        self.rings = rings
        self.ringsVersion = ringsVersion
        self.usesJournals = usesJournals
        let rebuilds = RebuildGates.make(for: [eventLoop] + fetchLoops.filter { $0 !== eventLoop })
        func makeFetcher(_ gates: RebuildGates, others: [ObjectFetcher] = []) -> ObjectFetcher {
            ObjectFetcher(
                server, rowTarget: rowTarget, rings: rings, isEventual: isEventual,
                isRecent: { $0.ticks + UInt64(reclaimAfter.nanoseconds / 10_000) / 2 > now().ticks },
                reconstructor: fragments.map { Reconstructor(server, settings: $0, now: now, rebuilds: gates) },
                others: others, on: gates.eventLoop)
        }
        fetcher = makeFetcher(rebuilds[0], others: rebuilds.dropFirst().map { makeFetcher($0) })
        self.fragments = fragments
        fragmentScan = FragmentScan(fetcher, control: control)
        linkSweep = fragments.map { LinkSweep(server, settings: $0, now: now, on: eventLoop) }
        reclaim = TombstoneReclaim(server, settling: reclaimAfter, now: now, on: eventLoop)
        damage = DamageRepair(fetcher, settling: reclaimAfter, logger: logger, rings: rings)
        losses = LossSurvey(server, on: eventLoop, rings: rings)
    }

    package var figures: Figures { shared.withLock { $0 } }

    /// What is left to do for a device; one that no pass has seen is not settled.
    package func remainder(of device: UInt16) -> Remainder { remainders.withLock { $0[device] } ?? Remainder() }

    /// - Parameter delay: until the first pass begins.
    package func start(after delay: TimeAmount = .seconds(2)) {
        eventLoop.execute { [self] in
            watchForDamage()
            server.fetchers.withLock {
                $0 = FetchDesk(eventLoop: eventLoop, fetcher: fetcher, rings: rings, ringsVersion: ringsVersion) {
                    [weak self] in
                    self?.settledPasses() ?? []
                }
            }
            passes.start(after: delay) { [self] in pass() }
        }
    }

    package func stop() {
        eventLoop.execute { [self] in
            control.stop()
            passes.stop()
            server.fetchers.withLock { $0 = nil }
        }
    }

    /// Has a pass made now, or once more after the one under way; done at its end.
    @discardableResult
    package func runPass() -> EventLoopFuture<Void> { passes.run() }

    // MARK: Passes

    private func pass() -> EventLoopFuture<Void> {
        watchForDamage()
        current.differingPartitions = 0
        current.misplacedObjects = 0
        current.isComplete = true
        shortSpaces = Set(rings().keys.filter(lacksDevices))
        let devices = server.devices
        remainders.withLock { $0 = $0.filter { devices[$0.key] != nil } }
        settled.withLock { $0 = $0.filter { devices[$0.key] != nil } }
        cursors = cursors.filter { devices[$0.key] != nil }
        return lanes.run(devices) { pass($0, $1) }.map { [self] in
            current.passes += 1
            fetcher.endPass()
            if !lanes.isIdle { current.isComplete = false }
            publish()
        }
    }

    private func pass(_ device: UInt16, _ log: DeviceLog) -> EventLoopFuture<Void> {
        unfinished.remove(device)
        let began = eventLoop.now
        let version = ringsVersion()
        let rings = rings().sorted { $0.key < $1.key }
        let wasShort = !shortSpaces.isEmpty
        let steps = learnFences(device, log, rings.map(\.value)).flatMap { [self] in plan(device, log, rings) }
        return steps.flatMap { [self] in run($0, device, log, version) }.map { [self] in
            guard server.devices[device] === log else { return }
            let isDone = !unfinished.contains(device)
            if !isDone { control.note(unfinished: "device \(device) could not be synchronized with all other replicas") }
            remainders.withLock { $0[device, default: Remainder()].settledVersion = isDone ? version : nil }
            settled.withLock { $0[device] = isDone ? (version, began) : nil }
            guard isDone, !wasShort, shortSpaces.isEmpty, log.lostRecords.mayLackObjects else { return }
            log.workers.submit(inBackground: true) { log.lostRecords.noteObjectsCompared(on: log) }
        }
    }

    /// From all other devices after a start and while it is out of sync, and otherwise from one in each pass.
    private func learnFences(_ device: UInt16, _ log: DeviceLog, _ rings: [Ring]) -> EventLoopFuture<Void> {
        var others = Set(rings.flatMap(\.devices).compactMap { $0.map { UInt16(truncatingIfNeeded: $0.id) } })
            .subtracting([device]).sorted()
        guard usesJournals(), !others.isEmpty, !log.isAvoided else { return eventLoop.makeSucceededVoidFuture() }
        if unheard[device] != nil, !log.isUncertain { others = [others[(Int(current.passes) + Int(device)) % others.count]] }
        return FenceExchange(server: server, log: log, eventLoop: eventLoop).learn(from: others)
            .map { [self] in unheard[device] = $0 }
    }

    private func run(_ steps: [PassStep], _ device: UInt16, _ log: DeviceLog, _ version: UInt64) -> EventLoopFuture<Void> {
        BoundedTasks.run(steps.count, width: 1, on: eventLoop) { [self] index in
            let (policy, ring) = (steps[index].space, steps[index].ring)
            guard server.devices[device] === log, !log.isAvoided, !passes.isStopped else {
                unfinished.insert(device)
                return eventLoop.makeSucceededVoidFuture()
            }
            if let (backfill, tier) = steps[index].backfill {
                control.note(activity: "backfills device \(device)")
                return backfill.run(tier)
            }
            damaged[device] = nil
            return compare(device, log, policy, ring).flatMap { [self] alike in
                giveAway(device, log, policy, ring).assumeIsolated().flatMap { [self] in
                    damage.retry(damaged[device] ?? [], policy: policy, on: device)
                }.nonisolated().flatMap { [self] in
                    scanFragments(device, log, space: policy)
                }.flatMap { [self] in
                    guard let linkSweep, control.timeToNextStep() == nil else { return eventLoop.makeSucceededVoidFuture() }
                    return linkSweep.run(device, log, keys: policy, ring)
                }.flatMap { [self] in
                    reclaim.follow(device, log, policy: policy, partPower: ring.partPower)
                    guard reclaim.isDue(device, log, policy: policy) else { return eventLoop.makeSucceededVoidFuture() }
                    return reclaim.run(
                        device, log, policy: policy, ring, ringsVersion: version,
                        partitions: ring.firstPlaces(of: device, in: alike))
                }
            }.recover { [self] _ in unfinished.insert(device) }
        }
    }

    /// What a pass does for a device, with the partitions that have the fewest copies left first.
    private func plan(_ device: UInt16, _ log: DeviceLog, _ rings: [(key: UInt8, value: Ring)]) -> EventLoopFuture<[PassStep]> {
        let spaces = rings.map { space, ring -> EventLoopFuture<[PassStep]> in
            let rest = PassStep(space: space, ring: ring)
            guard log.isBehind, !log.isAvoided else { return eventLoop.makeSucceededFuture([rest]) }
            let scheme = Fragment.policy(ofSpace: space).flatMap { fragments?.placement($0)?.fragments?.scheme }
            let backfill = Backfill(device, log, space: space, ring, needed: scheme?.data ?? 1, server: server, on: eventLoop) {
                [self] in fetch($0, space, to: device, from: $1)
            }
            return backfill.plan().map { tiers in
                tiers.map { PassStep(space: space, ring: ring, margin: $0.margin, backfill: (backfill, $0)) }
                    + [PassStep(space: space, ring: ring, margin: tiers.last?.margin ?? 0)]
            }
        }
        return EventLoopFuture.whenAllSucceed(spaces, on: eventLoop).map { spaces in
            spaces.joined().sorted { ($0.margin, $0.backfill == nil ? 1 : 0, $0.space) < ($1.margin, $1.backfill == nil ? 1 : 0, $1.space) }
        }
    }

    private func lacksDevices(space: UInt8) -> Bool {
        fragments?.placement(Fragment.policy(ofSpace: space) ?? space)?.fragments?.removed.isEmpty == false
    }

    private func noteUnfinished(_ device: UInt16, in space: UInt8) {
        if !shortSpaces.contains(space) { unfinished.insert(device) }
    }

    private func scanFragments(_ device: UInt16, _ log: DeviceLog, space: UInt8) -> EventLoopFuture<Void> {
        guard let policy = Fragment.policy(ofSpace: space), let placement = fragments?.placement(policy)?.fragments
        else { return eventLoop.makeSucceededVoidFuture() }
        control.note(activity: "looks for unused fragments on device \(device)")
        return fragmentScan.run(device, log, policy: policy, placement)
    }

    /// Again with each pass, since devices come while the node runs.
    private func watchForDamage() {
        for (device, log) in server.devices {
            log.whenDamaged { [weak self] key in self?.repair(key, on: device) }
        }
    }

    /// From any thread.
    private func settledPasses() -> [SettledPass] {
        let now = eventLoop.now
        return settled.withLock { settled in
            settled.map { device, pass in
                let age = UInt64(max(0, (now - pass.began).nanoseconds) / 1_000_000)
                return SettledPass(device: device, ringsVersion: pass.version, age: age)
            }
        }
    }

    private func publish() {
        current.fetchedObjects = fetcher.objects
        current.fetchedBytes = fetcher.bytes
        current.reclaimedTombstones = reclaim.reclaimed
        let figures = current
        shared.withLock { $0 = figures }
    }

    /// How many of its other primaries have the same as the device, for each partition.
    private func compare(
        _ device: UInt16, _ log: DeviceLog, _ policy: UInt8, _ ring: Ring
    ) -> EventLoopFuture<[UInt16]> {
        let behind = log.behind(.objects(policy), partPower: ring.partPower)
        return log.workers.run(on: eventLoop) {
            // And with those whose place the device took, other partitions of which it may share.
            var left: [UInt16: [UInt32]] = [:]
            for case (let partition, let source?) in behind { left[source, default: []].append(partition) }
            return ring.sharedPartitions(of: device).sorted { $0.key < $1.key }
                + left.mapValues { $0.sorted() }.sorted { $0.key < $1.key }
        }.flatMap { [self] peers in
            control.note(activity: "compares device \(device) with \(peers.count) others")
            return compare(device, log, policy, ring, peers, behind)
        }
    }

    private func compare(
        _ device: UInt16, _ log: DeviceLog, _ policy: UInt8, _ ring: Ring,
        _ peers: [(key: UInt16, value: [UInt32])], _ behind: [UInt32: UInt16?]
    ) -> EventLoopFuture<[UInt16]> {
        let needed = ObjectServer.othersNeeded(replicas: Int(ring.replicaCount.rounded(.up)))
        /// How many others each of those partitions has nothing to learn from any more.
        var agreed: [UInt32: Int] = [:]
        var alike = [UInt16](repeating: 0, count: ring.partitionCount)
        return BoundedTasks.run(peers.count, width: 1, on: eventLoop) { [self] index in
            let (other, shared) = peers[index]
            // A primary shares no partition with a device whose place it took in it.
            let isSuccessor = shared.allSatisfy { behind[$0] == .some(.some(other)) }
            guard let node = server.nodes.node(ofDevice: other) else {
                current.isComplete = false
                noteUnfinished(device, in: policy)
                return eventLoop.makeSucceededVoidFuture()
            }
            let reader = JournalReader.comparison(space: policy, with: other)
            let cursor = usesJournals() ? cursors[device]?[reader] ?? ComparisonCursor() : nil
            let comparison = PairComparison(
                own: device, other: other, policy: policy, partPower: ring.partPower, isSuccessor: isSuccessor,
                log: log, node: node, cursor: cursor, on: eventLoop
            ) { [self] versions in fetch(versions, policy, to: device, from: other) }
            return comparison.run(shared).assumeIsolated().map { [self] in
                for partition in behind.isEmpty ? [] : shared where !comparison.unsettled.contains(partition) {
                    guard let source = behind[partition], unheard[device]?.contains(other) != true else { continue }
                    if source == other {
                        // It has what the device would have, and takes no more.
                        agreed[partition, default: 0] += needed
                    } else if source.map({ server.nodes.node(ofDevice: $0) == nil }) ?? true {
                        // There is none, so that nobody can write to it by an older ring.
                        agreed[partition, default: 0] += 1
                    }
                }
                if let next = comparison.nextCursor { cursors[device, default: [:]][reader] = next }
                current.comparedKeys += Int64(comparison.comparedKeys)
                damaged[device, default: []].formUnion(comparison.damaged)
                if !isSuccessor { for partition in comparison.alike { alike[Int(partition)] += 1 } }
                current.differingPartitions += Int64(comparison.differingPartitions)
                if !comparison.unsettled.isEmpty { noteUnfinished(device, in: policy) }
                if !comparison.unsettled.isEmpty || comparison.differingPartitions > 0 { current.isComplete = false }
                publish()
            }.nonisolated()
        }.assumeIsolated().flatMap { [self] in
            let caughtUp = Set(agreed.filter { $0.value >= needed }.keys)
            let found = alike
            guard !caughtUp.isEmpty else { return eventLoop.makeSucceededFuture(found) }
            return log.workers.run(on: eventLoop) {
                try log.caughtUp(.objects(policy), caughtUp, partPower: ring.partPower)
            }.flatMapErrorThrowing { [logger] error in
                logger.error("Failed to record that a device has caught up", metadata: ["error": "\(error)"])
            }.map { found }
        }.nonisolated()
    }

    /// What of it could not be brought.
    private func fetch(
        _ versions: [ReplicaVersion], _ policy: UInt8, to device: UInt16, from source: UInt16
    ) -> EventLoopFuture<[PathHash]> {
        var missing: [PathHash] = []
        let batches = versions.parts(of: control.settings.pace > 0 ? Self.pacedBatch : ObjectsQuery.maximumHashes)
        return BoundedTasks.run(batches.count, width: Self.batchesAtOnce, on: eventLoop, pause: control.timeToNextStep) {
            [self] index in
            let batch = batches[index]
            _ = control.step(Int64(batch.count))
            return fetcher.fetch(batch, policy: policy, to: device, from: source).assumeIsolated().map { [self] outcomes in
                for (version, outcome) in zip(batch, outcomes) {
                    guard case .failed(let failure) = outcome else { continue }
                    missing.append(version.hash)
                    control.note(error: "from device \(source): \(failure.reason) \(failure.detail)")
                }
            }.nonisolated()
        }.assumeIsolated().map { [self] in
            current.failedFetches += Int64(missing.count)
            return missing
        }.nonisolated()
    }

    private func giveAway(
        _ device: UInt16, _ log: DeviceLog, _ policy: UInt8, _ ring: Ring
    ) -> EventLoopFuture<Void> {
        control.note(activity: "gives away what does not belong on device \(device)")
        // A draining device must not look empty, even if what it holds has nowhere to go.
        let isExcused = shortSpaces.contains(policy) && ring.devices.contains { $0?.id == Int(device) && $0?.weight != 0 }
        let misplaced = MisplacedObjects(
            device: device, policy: policy, ring: ring, log: log, server: server, fetcher: fetcher, control: control,
            on: eventLoop
        ) { [self] misplaced in
            guard !isExcused else { return }
            remainders.withLock {
                $0[device, default: Remainder()].misplacedObjects = misplaced.left
                $0[device, default: Remainder()].misplacedBytes = misplaced.leftBytes
            }
        }
        return misplaced.run().map { [self] in
            current.evictedObjects += Int64(misplaced.evicted)
            current.misplacedObjects += misplaced.left
            damaged[device, default: []].formUnion(misplaced.irreplaceable)
            if misplaced.left > 0 || !misplaced.isComplete {
                current.isComplete = false
                if !isExcused { unfinished.insert(device) }
            }
            publish()
        }
    }

    // MARK: Damage

    /// Brings a damaged object from another replica. From any thread.
    package func repair(_ key: ObjectKey, on device: UInt16) {
        // The note of the damage is on its way to the log.
        eventLoop.scheduleTask(in: .milliseconds(100)) { [self] in
            guard !passes.isStopped else { return }
            losses.noteDamage(of: key, on: device)
            damage.repair(key, on: device).assumeIsolated().whenSuccess { [self] _ in publish() }
        }
    }

    /// The objects with damage on this node that no reachable device can replace; one may come several times. From any
    /// thread.
    package func lostObjects() -> EventLoopFuture<[LostObject]> {
        eventLoop.flatSubmit { [self] in
            losses.run().and(fetcher.lostObjects()).map { $0 + $1 }
        }
    }

    /// Gives up the damaged objects of a device that no other device can replace. From any thread.
    ///
    /// - Returns: those objects; at most `LossSurvey.maxDiscarded`.
    package func discardLostObjects(on device: UInt16) -> EventLoopFuture<[LostObject]> {
        eventLoop.flatSubmit { [self] in losses.discard(on: device, with: fetcher) }.always { [self] _ in runPass() }
    }
}

/// One step of a pass over a device: a part of a key space's backfill, or everything that follows that.
private struct PassStep {
    var space: UInt8
    var ring: Ring
    var margin = 0
    var backfill: (Backfill, Backfill.Tier)?
}

extension Ring {
    /// The partitions of which a device is the first primary and that are alike on as many others as there are, in ascending order.
    fileprivate func firstPlaces(of device: UInt16, in alike: [UInt16]) -> [UInt32] {
        alike.indices.filter { partition in
            let others = Int(alike[partition])
            // An only copy has no others, and its tombstones are purged too.
            let primaries = primaries(of: partition)
            return primaries.first == Int(device) && others == primaries.count - 1
        }.map { UInt32($0) }
    }
}

/// Where requests of other nodes find the fetcher: it is bound to a loop of its own.
struct FetchDesk: Sendable {
    let eventLoop: any EventLoop
    let fetcher: ObjectFetcher
    let rings: @Sendable () -> [UInt8: Ring]
    let ringsVersion: @Sendable () -> UInt64
    let settledPasses: @Sendable () -> [SettledPass]
}

extension ObjectServer {
    /// Brings objects of another device to one of this node because that asks for it: it gives away what is not its own.
    func fetch(_ fetch: FetchObjects, call: ServerCall) {
        guard let log = device(fetch.device, call: call) else { return }
        guard let desk = fetchers.withLock({ $0 }) else {
            return call.reply(.failed(StorageFailure(.closing, "no replicator is running")))
        }
        desk.serve(fetch, for: log, call: call)
    }
}

extension FetchDesk {
    fileprivate func serve(_ fetch: FetchObjects, for log: DeviceLog, call: ServerCall) {
        let ring = Fragment.isSpace(fetch.policy) ? nil : rings()[fetch.policy]
        let foreign = fetch.hashes.filter { ring?.primaries(of: $0).contains(Int(fetch.device)) == false }
        guard !foreign.isEmpty else { return bring(fetch, call: call) }
        // The caller has newer rings. This device would hand the objects back, and then both would drop them.
        log.workers.run(on: call.eventLoop, inBackground: false) {
            try foreign.allSatisfy { try log.version(of: ObjectKey(policy: fetch.policy, hash: $0)).kind != .absent }
        }.whenComplete { hasThem in
            if case .success(true) = hasThem { return bring(fetch, call: call) }
            call.reply(.failed(StorageFailure(.busy, "the partition is not this device's")))
        }
    }

    private func bring(_ fetch: FetchObjects, call: ServerCall) {
        eventLoop.execute {
            let versions = fetch.hashes.map {
                ReplicaVersion(hash: $0, timestamp: Timestamp(rawValue: .max), kind: .live)
            }
            // The repair of a read asks for one object.
            let batches = versions.parts(of: ObjectsQuery.maximumHashes).map {
                fetcher.fetch(
                    $0, policy: fetch.policy, to: fetch.device, from: fetch.source, reserveAccess: fetch.reserveAccess,
                    isAwaited: versions.count == 1)
            }
            EventLoopFuture.whenAllSucceed(batches, on: eventLoop).whenComplete { result in
                let flags = ((try? result.get()) ?? []).joined().map { outcome in
                    if case .stored = outcome { true } else { false }
                }
                call.eventLoop.execute { call.reply(.replication(.fetched(flags))) }
            }
        }
    }
}
