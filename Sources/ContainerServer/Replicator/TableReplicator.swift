package import Daemon
import DeviceLog
package import Logging
package import NIOCore
package import Ring
package import StorageWire
import Synchronization

/// A comparison of the tables of one device with those of another. Bound to the replicator's event loop.
private final class TablePair: @unchecked Sendable {
    let own: UInt16
    let other: UInt16
    let kind: StorageWire.TableKind
    let log: DeviceLog
    let node: any StorageNode
    let ring: Ring
    /// Partitions in which the own device is behind.
    private let behind: [UInt32: UInt16?]
    /// Whether only those partitions are compared in which the own device took the other's place.
    let isSuccession: Bool
    private var unsettled: Set<UInt32> = []
    var differing: Int64 = 0
    /// Whether all tables were compared.
    var isComplete = true
    /// How often a table has been left alone because it is being written: before this comparison, and with it.
    var wasLeftAlone: [PathHash: Int] = [:]
    var leftAlone: [PathHash: Int] = [:]

    init(
        own: UInt16, other: UInt16, kind: StorageWire.TableKind, ring: Ring, log: DeviceLog, node: any StorageNode,
        behind: [UInt32: UInt16?], isSuccession: Bool
    ) {
        self.own = own
        self.other = other
        self.kind = kind
        self.ring = ring
        self.log = log
        self.node = node
        self.behind = behind
        self.isSuccession = isSuccession
    }

    func table(_ hash: PathHash) -> TableAddress { TableAddress(device: own, kind: kind, hash: hash) }

    func shares(_ hash: PathHash) -> Bool {
        if isSuccession { return isSource(of: partition(hash)) }
        let primaries = ring.primaries(of: hash)
        return primaries.contains(Int(own)) && primaries.contains(Int(other))
    }

    func isBehind(_ hash: PathHash) -> Bool { behind[partition(hash)] != nil }

    /// Whether the own device took the other's place there: then the other has what it would have.
    private func isSource(of partition: UInt32) -> Bool { behind[partition] == .some(.some(other)) }

    /// Asks where the other has tables that differ. Without a reply to go by, that may be anywhere.
    func differingRanges(from digests: TableDigests.Snapshot, within timeout: TimeAmount, on eventLoop: any EventLoop)
        -> EventLoopFuture<[HashRange]>
    {
        guard !isSuccession, let shared = digests.peers[other] else { return eventLoop.makeSucceededFuture([.all]) }
        let query = TableComparison.PartitionQuery(
            device: other, peer: own, kind: kind, placement: shared.placement, digest: shared.digest)
        return node.ask(.replication(.compareTables(.partitions(query))), within: timeout, on: eventLoop).map { [self] reply in
            switch reply {
            case .replication(.comparedTables(.partitions(let theirs))):
                let differing = theirs.filter { digests.own[$0.partition] != $0.digest && $0.partition < ring.partitionCount }
                let ranges = HashRange.of(differing.map(\.partition), partPower: ring.partPower, from: HashRange.all.first)
                return ranges.count > Self.maxRanges ? [.all] : ranges
            case .failed(let failure) where ![.busy, .closing, .unsupported].contains(failure.reason):
                isComplete = false
                return []
            default: return [.all]
            }
        }
    }

    /// Beyond so many requests, one for all tables is quicker.
    private static let maxRanges = 64

    /// Of a succession, partitions in which it did: as many as one question can name, the others come with a later pass.
    private(set) lazy var inherited: [UInt32] =
        isSuccession
        ? Array(behind.keys.filter { isSource(of: $0) }.sorted().prefix(DigestQuery.maximumPartitions)) : []

    private func partition(_ hash: PathHash) -> UInt32 { UInt32(ring.partition(of: hash)) }
    func unsettle(_ hash: PathHash) { unsettled.insert(partition(hash)) }

    /// Whether all tables were compared, and those that were to be merged are.
    var isFinished: Bool { isComplete && unsettled.isEmpty }

    /// Of the partitions in which the own device is behind, those that it has nothing to learn of from the other any more.
    var settled: [UInt32] {
        guard isComplete else { return [] }
        if isSuccession { return inherited.filter { !unsettled.contains($0) } }
        return behind.keys.filter { partition in
            !unsettled.contains(partition) && ring.primaries(of: Int(partition)).contains(Int(other))
        }
    }
}

/// Keeps the containers and accounts on the devices of this node as their other replicas have them.
///
/// Each pass compares the tables of every device with those of the other primaries and merges what is newer there; tables that do not belong
/// here are merged into those that do.
package final class TableReplicator: @unchecked Sendable {
    // Unchecked: everything but the figures happens on `eventLoop`.

    /// What it has done since the start, and found in its last pass.
    package struct Figures: Equatable, Sendable {
        package var passes: Int64 = 0
        package var mergedTables: Int64 = 0
        package var mergedRows: Int64 = 0
        package var failedMerges: Int64 = 0
        /// Summaries of tables, and rows, that other replicas have been compared by.
        package var comparedTables: Int64 = 0
        package var comparedRows: Int64 = 0
        /// Deleted rows that this node had all replicas give up.
        package var reclaimedRows: Int64 = 0
        /// Of the last pass.
        package var differingTables: Int64 = 0
        /// Whether the last pass reached every replica and left no difference.
        package var isComplete = false

        package init() {}
    }

    /// What the objects of the cluster still have to tell containers.
    package struct Updates: Sendable {
        /// The devices that have objects.
        var devices: @Sendable () -> Set<UInt16>
        /// Since when all that those of this node had to tell is told; nil while there is no such time.
        var settledSince: @Sendable () -> NIODeadline?

        package init(
            devices: @escaping @Sendable () -> Set<UInt16>, settledSince: @escaping @Sendable () -> NIODeadline?
        ) {
            self.devices = devices
            self.settledSince = settledSince
        }
    }

    /// What is left to do for one device.
    package struct Remainder: Equatable, Sendable {
        /// Tables that do not belong on the device and that not all their primaries have, as the last pass knows them.
        package var misplacedTables: Int64 = 0
        /// The version of the rings for which the last pass has left nothing to do; nil when something was left.
        package var settledVersion: UInt64?
    }

    private struct Place: Hashable {
        var own: UInt16
        var other: UInt16
        var kind: StorageWire.TableKind
        var isSuccession: Bool
    }

    private let server: ContainerServer
    let nodes: any NodeDirectory
    private let eventLoop: any EventLoop
    private let logger: Logger
    let rings: @Sendable () -> [StorageWire.TableKind: Ring]
    private let ringsVersion: @Sendable () -> UInt64
    private let formats: @Sendable () -> FormatLevel
    let digests = NodeTableDigests()
    private let now: @Sendable () -> Timestamp
    /// Tables that are merged.
    package let control = WorkerControl(name: "table-replicator", unit: .objects)
    private let passes: PassSchedule
    private var current = Figures()
    private let shared = Mutex(Figures())
    private let remainders = Mutex<[UInt16: Remainder]>([:])
    /// Devices for which the pass under way has left something.
    private var unfinished: Set<UInt16> = []
    /// Of the pass under way.
    private var misplaced: [UInt16: Int64] = [:]
    /// How often a table was left alone because it is being written.
    private var leftAlone: [Place: [PathHash: Int]] = [:]
    /// Devices that still have rows of tables that don't belong there, as the pass under way finds them.
    private var holding: Set<UInt16> = []
    private let misplacedTables: MisplacedTables
    private let reclaim: RowReclaim
    private let retired: RetiredTables
    /// The last passes that left nothing to do for a device: the version of the rings, and when they began.
    private let settled = Mutex<[UInt16: (version: UInt64, began: NIODeadline)]>([:])
    private let updates: Updates
    private let rowCheck: RowCheck
    private let lanes: DeviceLanes

    /// A table that was written so lately differs because writes are under way more often than not.
    private static let settling = UInt64(5 * 100_000)
    private static let mostLeftAlone = 4
    private static let timeout = TimeAmount.seconds(30)

    /// - Parameters:
    ///   - ringsVersion: never newer than what `rings` answers next.
    ///   - rings: the rings of today; asked at the beginning of each pass.
    ///   - now: the clock that timestamps are from.
    ///   - interval: from the end of a pass to the next one.
    ///   - reclaimAfter: how old deletions are, at least, when their rows are given up.
    package init(
        server: ContainerServer, nodes: any NodeDirectory, eventLoop: any EventLoop, logger: Logger,
        interval: TimeAmount = .seconds(30), reclaimAfter: TimeAmount = .hours(1), updates: Updates,
        objects: @escaping ObjectPlace.Locate = { _, _, _, _ in nil }, now: @escaping @Sendable () -> Timestamp,
        ringsVersion: @escaping @Sendable () -> UInt64 = { 0 }, formats: @escaping @Sendable () -> FormatLevel = { .current },
        rings: @escaping @Sendable () -> [StorageWire.TableKind: Ring]
    ) {
        self.server = server
        self.nodes = nodes
        self.eventLoop = eventLoop
        self.logger = logger
        passes = PassSchedule(of: control, on: eventLoop, interval: interval)
        self.rings = rings
        self.ringsVersion = ringsVersion
        self.formats = formats
        self.now = now
        self.updates = updates
        rowCheck = RowCheck(nodes, locate: objects, settling: reclaimAfter, on: eventLoop)
        lanes = DeviceLanes(of: control, on: eventLoop)
        misplacedTables = MisplacedTables(server, nodes, control, on: eventLoop)
        retired = RetiredTables(server, control, reclaimAfter: reclaimAfter, on: eventLoop)
        reclaim = RowReclaim(server, nodes, settling: reclaimAfter, now: now, on: eventLoop)
    }

    package var figures: Figures { shared.withLock { $0 } }

    /// What is left to do for a device; one that no pass has seen is not settled.
    package func remainder(of device: UInt16) -> Remainder { remainders.withLock { $0[device] } ?? Remainder() }

    /// - Parameter delay: until the first pass begins.
    package func start(after delay: TimeAmount = .seconds(2)) {
        eventLoop.execute { [self] in
            server.replicator.withLock { $0 = self }
            passes.start(after: delay) { [self] in pass() }
        }
    }

    package func stop() {
        eventLoop.execute { [self] in
            control.stop()
            passes.stop()
            server.replicator.withLock { $0 = nil }
        }
    }

    /// Has a pass made now, or once more after the one under way; done at its end.
    @discardableResult
    package func runPass() -> EventLoopFuture<Void> { passes.run() }

    // MARK: Passes

    private func pass() -> EventLoopFuture<Void> {
        current.differingTables = 0
        current.isComplete = true
        let devices = server.devices
        remainders.withLock { $0 = $0.filter { devices[$0.key] != nil } }
        settled.withLock { $0 = $0.filter { devices[$0.key] != nil } }
        digests.forget(except: devices)
        return endingWhenHeld(lanes.run(devices) { pass($0, $1) }).map { [self] in
            current.passes += 1
            if !lanes.isIdle { current.isComplete = false }
            publish()
        }
    }

    private func pass(_ device: UInt16, _ log: DeviceLog) -> EventLoopFuture<Void> {
        unfinished.remove(device)
        holding.remove(device)
        misplaced[device] = nil
        let began = eventLoop.now
        let version = ringsVersion()
        let rings = rings()
        let kinds = [StorageWire.TableKind.account, .container]
        return BoundedTasks.run(kinds.count, width: 1, on: eventLoop) { [self] index in
            let kind = kinds[index]
            guard let ring = rings[kind], server.devices[device] === log, !log.isAvoided, !passes.isStopped else {
                unfinished.insert(device)
                return eventLoop.makeSucceededVoidFuture()
            }
            return compare(device, log, kind, ring).flatMap { [self] in giveAway(device, log, kind, ring) }
                .recover { [self] _ in unfinished.insert(device) }
                .flatMap { [self] in
                    let devices = rings.values.reduce(into: updates.devices()) { $0.formUnion($1.deviceIDs) }
                    return reclaim.run(device, log, kind, ring, devices: devices, ringsVersion: version)
                }
        }.flatMap { [self] in
            retired.run(device, log, pause: pause(for: log, rings[.container]))
        }.map { [self] in if server.devices[device] === log { noteEnd(of: device, log, version, began, isDrained: $0) } }
    }

    private func noteEnd(of device: UInt16, _ log: DeviceLog, _ version: UInt64, _ began: NIODeadline, isDrained: Bool) {
        let left = misplaced[device] ?? 0
        let isSettled = !unfinished.contains(device) && left == 0
        if !isSettled { control.note(unfinished: "device \(device) could not be synchronized with all other replicas") }
        remainders.withLock { $0[device] = Remainder(misplacedTables: left, settledVersion: isSettled ? version : nil) }
        if !unfinished.contains(device) { log.lostRecords.noteTablesCompared() }
        // The last pass before a split still counts, so that constant splitting does not stop all purging.
        if isSettled, !isDrained, !holding.contains(device) { return }
        settled.withLock { $0[device] = isSettled && !holding.contains(device) ? (version, began) : nil }
    }

    /// The last passes that have left nothing that could bring a deleted row back. From any thread.
    func settledPasses() -> [SettledPass] {
        guard let told = updates.settledSince() else { return [] }
        let now = eventLoop.now
        return settled.withLock { settled in
            settled.map { device, pass in
                let age = max(0, (now - min(pass.began, told)).nanoseconds) / 1_000_000
                return SettledPass(device: device, ringsVersion: pass.version, age: UInt64(age))
            }
        }
    }

    private func publish() {
        current.reclaimedRows = reclaim.reclaimed
        let figures = current
        shared.withLock { $0 = figures }
    }

    // MARK: The other primaries

    private func compare(
        _ device: UInt16, _ log: DeviceLog, _ kind: StorageWire.TableKind, _ ring: Ring
    ) -> EventLoopFuture<Void> {
        snapshot(device, log, kind, ring).flatMap { [self] in compare(device, log, kind, ring, by: $0) }
    }

    private func snapshot(
        _ device: UInt16, _ log: DeviceLog, _ kind: StorageWire.TableKind, _ ring: Ring
    ) -> EventLoopFuture<TableDigests.Snapshot> {
        log.workers.run(on: eventLoop) { [digests] in try digests[device, kind].current(in: log, ring) }
    }

    private func compare(
        _ device: UInt16, _ log: DeviceLog, _ kind: StorageWire.TableKind, _ ring: Ring, by digests: TableDigests.Snapshot
    ) -> EventLoopFuture<Void> {
        let behind = log.behind(kind.space, partPower: ring.partPower)
        let replicas = Int(ring.replicaCount.rounded(.up))
        // With the word of so many every acknowledged row is known, since each is on a majority.
        let needed = Quorum(replicas: replicas).witnesses
        let sources = Set(behind.values.compactMap { $0 }).sorted()
        let peers = digests.peers.keys.sorted().map { (device: $0, isSource: false) } + sources.map { (device: $0, isSource: true) }
        /// How many others each of those partitions has nothing to learn from any more.
        var agreed: [UInt32: Int] = [:]
        return BoundedTasks.run(peers.count, width: 1, on: eventLoop) { [self] in
            let (other, isSource) = peers[$0]
            guard let node = nodes.node(ofDevice: other) else {
                current.isComplete = false
                unfinished.insert(device)
                return eventLoop.makeSucceededVoidFuture()
            }
            let pair = TablePair(
                own: device, other: other, kind: kind, ring: ring, log: log, node: node, behind: behind,
                isSuccession: isSource)
            return compare(pair, by: digests).assumeIsolated().map { [self] in
                if !pair.isComplete || pair.differing > 0 { current.isComplete = false }
                if !pair.isFinished { unfinished.insert(device) }
                current.differingTables += pair.differing
                for partition in pair.settled {
                    let source = behind[partition] ?? nil
                    if isSource || source == other {
                        // It has what the device would have, and takes no more; or it has the place of yet another one by now.
                        agreed[partition, default: 0] += needed
                    } else if source.map({ nodes.node(ofDevice: $0) == nil }) ?? true {
                        // There is none, so that nobody can write to it by an older ring.
                        agreed[partition, default: 0] += 1
                    }
                }
            }.nonisolated()
        }.assumeIsolated().flatMap { [self] in
            let caughtUp = Set(agreed.filter { $0.value >= needed }.keys)
            guard !caughtUp.isEmpty else { return eventLoop.makeSucceededVoidFuture() }
            return log.workers.run(on: eventLoop) { try log.caughtUp(kind.space, caughtUp, partPower: ring.partPower) }
                .flatMapErrorThrowing { [logger] error in
                    logger.error("Failed to record that a device has caught up", metadata: ["error": "\(error)"])
                }
        }.nonisolated()
    }

    private func compare(_ pair: TablePair, by digests: TableDigests.Snapshot) -> EventLoopFuture<Void> {
        let place = Place(own: pair.own, other: pair.other, kind: pair.kind, isSuccession: pair.isSuccession)
        pair.wasLeftAlone = leftAlone[place] ?? [:]
        let ranges =
            hasComparisons
            ? pair.differingRanges(from: digests, within: Self.timeout, on: eventLoop) : eventLoop.makeSucceededFuture([HashRange.all])
        return ranges.flatMap { [self] ranges in
            BoundedTasks.run(ranges.count, width: 1, on: eventLoop) { [self] in
                pair.isComplete ? compare(pair, in: ranges[$0]) : eventLoop.makeSucceededVoidFuture()
            }
        }.map { [self] in if pair.isComplete { leftAlone[place] = pair.leftAlone.isEmpty ? nil : pair.leftAlone } }
    }

    /// Whether all nodes know `TableComparison`.
    private var hasComparisons: Bool { formats() >= .release1Point1 }

    private func compare(_ pair: TablePair, in range: HashRange) -> EventLoopFuture<Void> {
        let query = TableQuery(
            device: pair.other, kind: pair.kind, range: range,
            mustBeForeign: pair.inherited, partPower: pair.inherited.isEmpty ? nil : UInt8(pair.ring.partPower))
        return pair.node.ask(.replication(.tables(query)), within: Self.timeout, on: eventLoop).flatMap {
            [self] reply in
            guard case .replication(.tables(let page)) = reply else {
                pair.isComplete = false
                return eventLoop.makeSucceededVoidFuture()
            }
            current.comparedTables += Int64(page.tables.count)
            let last = page.isWhole ? range.last : page.tables.last?.hash ?? range.last
            let covered = HashRange(first: range.first, last: last)
            let own = TableQuery(device: pair.own, kind: pair.kind, range: covered, limit: .max)
            return pair.log.workers.run(on: eventLoop) { [log = pair.log] in try log.summaries(own) }
                .flatMap { [self] own in merge(page.tables.filter { pair.shares($0.hash) }, over: own.tables, pair) }
                .flatMapError { [self] _ in
                    pair.isComplete = false
                    return eventLoop.makeSucceededVoidFuture()
                }.flatMap { [self] in
                    guard !page.isWhole, last < range.last, let next = last.successor else {
                        return eventLoop.makeSucceededVoidFuture()
                    }
                    return compare(pair, in: HashRange(first: next, last: range.last))
                }
        }
    }

    private func merge(
        _ theirs: [TableSummary], over own: [TableSummary], _ pair: TablePair
    ) -> EventLoopFuture<Void> {
        let known = Dictionary(own.map { ($0.hash, $0) }) { first, _ in first }
        let wanted = theirs.filter { table in
            let mine = known[table.hash]
            guard mine?.rows != table.rows || mine?.head != table.head else { return false }
            pair.differing += 1
            // Who is behind or has lost records waits for nothing, and neither does who has nothing.
            if mine?.head != table.head || pair.isBehind(table.hash) || pair.log.mayLackRows { return true }
            return isDue(table.hash, pair, lastChange: max(mine?.lastChange ?? .never, table.lastChange))
        }
        return BoundedTasks.run(wanted.count, width: 4, on: eventLoop, pause: pause(for: pair.log, pair.ring)) { [self] index in
            _ = control.step(1)
            let hash = wanted[index].hash
            return fetch(pair.table(hash), from: pair.other, log: pair.log, on: pair.node).map { isWhole in
                if !isWhole { pair.unsettle(hash) }
            }
        }
    }

    /// With fewer than three replicas, clients get 503 for a table until it has moved. No pace or pause delays that.
    /// A device that waits in an earlier pass goes on too, or it would miss the next one.
    private func pause(for log: DeviceLog, _ ring: Ring?) -> @Sendable () -> TimeAmount? {
        { [control, hasFew = (ring?.replicaCount ?? 3) < 3] in
            guard let time = control.timeToNextStep() else { return nil }
            return hasFew && Self.awaitsTables(log) ? nil : time
        }
    }

    private static func awaitsTables(_ log: DeviceLog) -> Bool {
        [.accounts, .containers].contains { log.behind($0).values.contains { $0 != nil } }
    }

    /// Ends a pass early if a pace or pause holds one device back while clients wait for the next pass of another.
    private func endingWhenHeld(_ pass: EventLoopFuture<Void>) -> EventLoopFuture<Void> {
        guard rings().values.contains(where: { $0.replicaCount < 3 }) else { return pass }
        let promise = eventLoop.makePromise(of: Void.self)
        pass.cascade(to: promise)
        let watch = eventLoop.scheduleRepeatedTask(initialDelay: .seconds(1), delay: .seconds(1)) { [self] _ in
            if control.timeToNextStep() != nil, server.devices.values.contains(where: Self.awaitsTables) { promise.succeed() }
        }
        return promise.futureResult.always { _ in watch.cancel() }
    }

    private func isDue(_ table: PathHash, _ pair: TablePair, lastChange: Timestamp) -> Bool {
        let isYoung = lastChange.ticks + Self.settling > now().ticks
        let count = pair.wasLeftAlone[table] ?? 0
        guard isYoung, !control.isAwaited, count < Self.mostLeftAlone else { return true }
        pair.leftAlone[table] = count + 1
        return false
    }

    private func fetch(
        _ table: TableAddress, from other: UInt16, log: DeviceLog, on node: any StorageNode, isGiven: Bool = false
    ) -> EventLoopFuture<Bool> {
        let fetch = TableFetch(
            own: table, other: other, log: log, node: node, server: server, on: eventLoop)
        fetch.comparesRecentRows = hasComparisons
        // A replica that is being filled cannot tell the rows of failed writes from those of lost objects.
        if table.kind == .container, !isGiven, log.standing(.containers, table.hash) == .full, !log.mayLackRows {
            fetch.check = rowCheck
        }
        // A former holder keeps its heads, and would make a table that was lost since look empty. With a cluster map,
        // a new holder pulls the heads itself while it is out of sync.
        let needsRows = isGiven && table.kind == .container && ringsVersion() > 0
        return fetch.run(isGiven: isGiven, needsRows: needsRows).map { [self] isWhole in
            current.mergedTables += 1
            current.comparedRows += Int64(fetch.comparedRows)
            current.mergedRows += Int64(fetch.rows)
            if !isWhole {
                current.failedMerges += 1
                control.note(error: "a table could not be merged from device \(other)")
            }
            return isWhole
        }
    }

    // MARK: What does not belong here

    private func giveAway(
        _ device: UInt16, _ log: DeviceLog, _ kind: StorageWire.TableKind, _ ring: Ring
    ) -> EventLoopFuture<Void> {
        snapshot(device, log, kind, ring).flatMap { [self] in
            misplacedTables.run(device, log, kind, $0, pause: pause(for: log, ring))
        }.recover { _ in MisplacedTables.Remainder(isComplete: false) }.map { [self] remainder in
            misplaced[device, default: 0] += remainder.tables
            if remainder.hasRows { holding.insert(device) }
            if !remainder.isComplete { unfinished.insert(device) }
            if !remainder.isComplete || remainder.tables > 0 { current.isComplete = false }
        }
    }

    /// Merges tables of another device into those of one here because that asks for it.
    func fetch(_ request: FetchTables, call: ServerCall) {
        eventLoop.execute { [self] in
            guard let log = server.devices[request.device], let node = nodes.node(ofDevice: request.source) else {
                let failure = StorageFailure(.noDevice, "device \(request.device) or \(request.source) is not known")
                return call.eventLoop.execute { call.reply(.failed(failure)) }
            }
            guard !log.isAvoided else {
                return call.eventLoop.execute { call.reply(.failed(ContainerServer.failure(.unresponsive))) }
            }
            let fetches = request.hashes.map { hash in
                // Whoever asks has other rings; what came now could be given up unseen.
                if log.standing(request.kind.space, hash) == .foreign { return eventLoop.makeSucceededFuture(false) }
                return fetch(
                    TableAddress(device: request.device, kind: request.kind, hash: hash), from: request.source,
                    log: log, on: node, isGiven: true)
            }
            EventLoopFuture.whenAllSucceed(fetches, on: eventLoop).whenComplete { result in
                let flags = (try? result.get()) ?? []
                call.eventLoop.execute { call.reply(.replication(.fetched(flags))) }
            }
        }
    }
}

extension Ring {
    fileprivate var deviceIDs: [UInt16] { devices.compactMap { $0.map { UInt16(truncatingIfNeeded: $0.id) } } }
}

extension ContainerServer {
    func fetchTables(_ fetch: FetchTables, call: ServerCall) {
        guard let replicator = replicator.withLock({ $0 }) else {
            return call.reply(.failed(StorageFailure(.closing, "no replicator is running")))
        }
        replicator.fetch(fetch, call: call)
    }
}
