import Access
import ClusterMap
import Daemon
import DeviceLog
import ErasureCoding
import Logging
import NIOCore
import Proxy
import Ring
import Storage
import StorageWire

/// A machine with its disks and its clock, and the process that runs on it: the real assembly over simulated surroundings.
final class SimulatedNode: @unchecked Sendable {
    // Unchecked: there is one thread.
    let number: Int
    let world: World
    let network: Network
    var disks: [Disk]
    /// How far its clock is ahead, in ticks of 10 microseconds.
    var skew: Int64
    /// Ticks that it gains in a million.
    var drift: Int64 = 0
    /// Those in which its devices are placed.
    private(set) var rings: ClusterRings
    /// Those on its disk: written when the devices that lose partitions with them have said that they know, as by a member. A start goes on from there.
    private var noted: ClusterRings
    private let times: ReplicationTimes
    let logger: Logger
    /// Told when the machine has stopped in the middle of something.
    let onCrash: (SimulatedNode) -> Void
    private var hasStarted = false
    /// Whether it is none of the first ones, and has not been started yet.
    private(set) var isExpected: Bool
    private var lives = 0
    private(set) var running: Running?

    struct Disk {
        var id: UInt16
        var files: FaultyFileSystem
        /// As in the cluster map.
        var path = ""
        /// Not mounted, or dead.
        var isMissing = false
        /// Whether the node has run without it.
        var wasAway = false
        /// Until then its calls do not return.
        var pausedUntil: UInt64 = 0
    }

    /// Set where a cluster map decides the disks: the devices of each of its versions.
    var mapDevices: ((_ version: UInt64) -> [MapDevice])?
    /// The newest rings that it has helped to decide, which survive a crash.
    var decided: ClusterRings?

    /// The process as it is now.
    final class Running: @unchecked Sendable {
        // Unchecked: there is one thread.
        let life: Life
        let loop: SimulatedLoop
        var logs: [UInt16: DeviceLog] {
            didSet { order = logs.sorted { $0.key < $1.key }.map { ($0.key, $0.value) } }
        }
        let services: StorageServices
        /// The same in the order of their numbers.
        private(set) var order: [(id: UInt16, log: DeviceLog)]
        let table: NodeTable
        let rings: RingsInUse
        /// With which operations begin.
        var cluster: Cluster
        /// Once clients are let in.
        var proxy: ProxyLoop?
        /// Done when the proxy may use the rings that came last.
        var retired: EventLoopFuture<Void>?
        /// Devices whose next commit is on its way.
        var committing: Set<UInt16> = []

        init(
            life: Life, loop: SimulatedLoop, logs: [UInt16: DeviceLog], services: StorageServices, table: NodeTable,
            cluster: Cluster, rings: RingsInUse
        ) {
            self.table = table
            self.cluster = cluster
            self.rings = rings
            self.life = life
            self.loop = loop
            self.logs = logs
            self.services = services
            order = logs.sorted { $0.key < $1.key }.map { ($0.key, $0.value) }
        }
    }

    /// Microseconds that a sync and a piece of work in a thread take.
    private static let sync: ClosedRange<UInt64> = 100...6_000
    private static let slowSync: ClosedRange<UInt64> = 50_000...900_000
    private static let crawl: ClosedRange<UInt64> = 500_000...1_200_000
    static let work: ClosedRange<UInt64> = 2...1_500
    private static let compaction: ClosedRange<UInt64> = 1_000_000...8_000_000
    private static let confirmation: ClosedRange<UInt64> = 900_000...1_100_000
    private static let audit: ClosedRange<UInt64> = 2_000_000...15_000_000
    /// 2026-01-01.
    static let epoch: UInt64 = 1_767_225_600 * WallClock.ticksPerSecond

    var mayShard: () -> Bool = { false }
    /// For the credentials of remotes.
    var objectKeys: ObjectKeys?
    var foreignSource: SimulatedSource?
    var hasSlowDisks = false
    /// Until then, its disks hang or crawl.
    var sickness: (until: UInt64, hangs: Bool)? { didSet { hungUntil = max(hungUntil, sickness?.until ?? 0) } }
    /// A call that already hangs does not return earlier when the fault is cleared.
    private var hungUntil: UInt64 = 0
    /// Whether a crash is planned, or has come.
    private var mayCrash = false
    /// Whether its disks are nearly full.
    private(set) var isShort = false
    /// Whether all that it holds is read again and again.
    var audits = false
    /// The microseconds that a disk's workers take for a job.
    var jobTime = SimulatedNode.work
    /// Bytes of a segment of its logs.
    var segmentSize = 256 << 10
    var maximumMetadata = 2 << 10

    init(
        _ number: Int, devices: [UInt16], world: World, network: Network, skew: Int64, rings: ClusterRings,
        times: ReplicationTimes, isExpected: Bool, logger: Logger, onCrash: @escaping (SimulatedNode) -> Void
    ) {
        self.isExpected = isExpected
        self.onCrash = onCrash
        self.number = number
        self.world = world
        self.network = network
        self.skew = skew
        self.rings = rings
        noted = rings
        self.times = times
        self.logger = logger
        disks = devices.map { Disk(id: $0, files: FaultyFileSystem(seed: world.random.next(), hasColdIndex: $0 % 2 == 1)) }
    }

    // MARK: The process

    /// It is about to start for the first time, in a cluster that has data.
    func join(_ rings: ClusterRings) {
        self.rings = rings
        noted = rings
        isExpected = false
        hasStarted = true
    }

    /// Throws when a device can't be opened.
    func start(nodes: [SimulatedNode]) throws {
        guard running == nil else { return }
        lives += 1
        let life = Life(number * 1_000 + lives)
        let loop = SimulatedLoop(world, life)
        let workers = WorkerPool { [world] work in
            world.after(world.microseconds(Self.work), in: life) { work(.active) }
        }
        let last = noted
        let newest = newestRings(of: nodes)
        followDisks(of: newest.version)
        var logs: [UInt16: DeviceLog] = [:]
        for disk in disks where !disk.isMissing { logs[disk.id] = try open(disk, life) }
        try newest.place(logs, after: hasStarted ? last : nil)
        rings = newest
        hasStarted = true
        let table = NodeTable()
        let clock = WallClock { [world, unowned self] in
            let ticks = Int64(world.now / 10_000)
            return UInt64(Int64(Self.epoch) + ticks + ticks * drift / 1_000_000 + skew)
        }
        let sources = foreignSource.map { SimulatedSource.Sources(source: $0, workers: workers) }
        var surroundings = StorageServices.Surroundings(
            nodes: table, group: loop, workers: workers, clock: clock, tieBreak: tieBreak(isOfWorkers: true),
            objectKeys: objectKeys, logger: logger, largeTransferBytes: 4 << 10, limits: Self.limits,
            mayShard: { [unowned self] in $0.makeSucceededFuture(mayShard()) })
        surroundings.foreignSources = sources
        let services = StorageServices(
            logs: logs, names: [:], rings: CurrentRings(rings), times: times, surroundings: surroundings
        ) { _, call in call.reply(.failed(StorageFailure(.refused))) }
        let local = LocalNode(handler: services.handler)
        var byDevice: [UInt16: any StorageNode] = [:]
        for node in nodes {
            let way = Network.Way(from: number, to: node.number)
            for disk in node.disks { byDevice[disk.id] = node === self ? local : Peer(network, way) }
        }
        table.set(routes(of: rings.version, local: local) ?? byDevice)
        life.afterEvent = { [unowned self] in drive() }
        let cluster = rings.cluster(table)
        let inUse = RingsInUse(cluster, version: rings.version)
        services.handler.usesProxy { inUse.oldest }
        let running = Running(
            life: life, loop: loop, logs: logs, services: services, table: table, cluster: cluster,
            rings: inUse)
        self.running = running
        network.started(number, Network.Host(loop: loop, handler: services.handler, start: world.now))
        let tieBreak = tieBreak(isOfWorkers: false)
        let retirement = Retirement(from: last, to: rings)
        running.retired = services.start().flatMap { retirement.wait(for: table, on: loop) }
        running.retired?.whenSuccess { [self, rings] in
            noted = rings
            running.proxy = ProxyLoop(
                eventLoop: loop, cluster: running.cluster,
                timestamps: TimestampSource(tieBreak: tieBreak) { clock.ticks }, workers: workers,
                limits: Self.limits)
            running.proxy?.foreignSources = sources
        }
        for (id, log) in running.order { maintain(log, of: id, running) }
    }

    func maintain(_ log: DeviceLog, of device: UInt16, _ running: Running) {
        compactLater(log, of: device, running)
        confirmLater(log, of: device, running)
        if audits { auditLater(log, of: device, running) }
    }

    /// Closes its read-only devices and opens them again while the process runs, as `DeviceSet` does.
    func reopen() {
        guard let running else { return }
        world.after(world.microseconds(Self.work), in: running.life) { [self] in
            for disk in disks where disk.files.plan.outage == nil {
                guard let old = running.logs[disk.id], old.statistics().isReadOnly else { continue }
                logger.info("node \(number) reopens device \(disk.id)")
                running.services.handler.use(running.logs.filter { $0.key != disk.id }, names: [:])
                old.close()
                Remains.keep(old)
                // A node would try again later. Here the next start does.
                guard let log = try? open(disk, running.life), (try? rings.place([disk.id: log], after: rings)) != nil
                else { return onCrash(self) }
                running.logs[disk.id] = log
                running.services.handler.use(running.logs, names: [:])
                running.services.catchUp()
                maintain(log, of: disk.id, running)
            }
        }
    }

    private func tieBreak(isOfWorkers: Bool) -> UInt64 {
        TimestampSource.tieBreak(node: number, isOfWorkers: isOfWorkers, start: UInt64(lives))
    }

    /// Those of the nodes that it reaches, too: a member asks for them before it opens its devices.
    private func newestRings(of nodes: [SimulatedNode]) -> ClusterRings {
        nodes.filter { network.answers($0.number, to: number) }.map(\.rings).reduce(decided?.version ?? 0 > rings.version ? decided ?? rings : rings) {
            $1.version > $0.version ? $1 : $0
        }
    }

    /// Does something that takes a disk so long, or longer while it is sick. Its health sees the delay.
    private func onDisk(_ id: UInt16, takes time: UInt64, in life: Life, _ work: @escaping () -> Void) {
        let pausedUntil = disks.first { $0.id == id }?.pausedUntil ?? 0
        let sickness = pausedUntil > world.now ? (until: pausedUntil, hangs: true) : sickness
        guard let sickness, world.now < sickness.until, let watch = running?.logs[id]?.watch else {
            return _ = world.after(time, in: life, work)
        }
        let began = watch.begin()
        world.after(time + (sickness.hangs ? sickness.until - world.now : world.microseconds(Self.crawl)), in: life) {
            watch.end(began, reachesDisk: true)
            work()
        }
    }

    func open(_ disk: Disk, _ life: Life) throws -> DeviceLog {
        var configuration = Configuration()
        configuration.workers = WorkerPool { [unowned self, id = disk.id] work in
            onDisk(id, takes: world.microseconds(jobTime), in: life) { work(.active) }
        }
        configuration.isRotational = number % 2 == 0
        configuration.driver = .manual
        configuration.segmentSize = segmentSize
        configuration.maximumBatchBytes = 64 << 10
        configuration.maximumInlineBody = 8 << 10
        configuration.maximumPackedBody = 24 << 10
        configuration.maximumMetadata = maximumMetadata
        configuration.blobBlock = 4 << 10
        configuration.blobPiece = 8 << 10
        configuration.recentBytes = 64 << 10
        configuration.memoryEntries = 64
        // Some journals overflow between two passes, some in an outage, and some never.
        configuration.journalEntries = [8, 64, 512, 4096][Int(disk.id) % 4]
        configuration.indexRunSize = 16 << 10
        configuration.indexMemory = disk.id % 4 == 1 ? 8 << 10 : 256 << 10
        configuration.rowClassifier = .usage
        configuration.zeroAhead = 0
        configuration.reserve = 0
        let log = try DeviceLog.open(
            directory: "/device", identity: DeviceIdentity(clusterID: "simulation", deviceID: Int(disk.id)),
            isNewcomer: hasStarted, fileSystem: disk.files, configuration: configuration, logger: logger)
        // As `DiskRegister` does.
        if disk.wasAway { try log.fallBehind() }
        for index in disks.indices where disks[index].id == disk.id { disks[index].wasAway = false }
        return log
    }

    private static let limits = {
        var limits = StoreLimits()
        limits.inlineBody = 4 << 10
        limits.largestReplicatedBody = 4 << 10
        limits.stripeUnit = 2 << 10
        limits.recordWindow = .seconds(12)
        limits.uploadWindow = 32 << 10
        limits.uploadPiece = 8 << 10
        limits.downloadWindow = 16 << 10
        return limits
    }()

    /// Takes over other rings, as a member does that hears of a newer map.
    func adopt(_ new: ClusterRings) {
        guard let running, new.version > rings.version else { return }
        world.after(world.microseconds(Self.work), in: running.life) { [self] in
            guard new.version > rings.version else { return }
            // As a member that can't note them, on a full disk for example: its partitions would count as complete.
            guard (try? serveDisks(of: new.version, running)) != nil,
                (try? running.services.use(new, on: running.logs)) != nil
            else { return onCrash(self) }
            let retirement = Retirement(from: rings, to: new)
            rings = new
            logger.info("node \(number) has rings \(new.version)")
            running.loop.execute {
                // A member follows one map after the other.
                let earlier = running.retired ?? running.loop.makeSucceededVoidFuture()
                running.retired = earlier.flatMap { retirement.wait(for: running.table, on: running.loop) }
                running.retired?.whenSuccess { [self] in
                    noted = new
                    let cluster = new.cluster(running.table)
                    running.rings.add(cluster, version: new.version)
                    running.cluster = cluster
                    running.proxy?.cluster = cluster
                }
            }
        }
    }

    /// Whether the node, its proxy and its replicators are through with the last change of the rings.
    var isSettled: Bool { running.map { isSettled($0.services.handler.status()) } ?? false }

    private func isSettled(_ status: NodeStatus) -> Bool {
        status.ringsVersion == rings.version && status.devices.allSatisfy { $0.settledVersion == Int64(rings.version) }
    }

    /// Whether it serves clients, and has all that it should.
    var isWhole: Bool {
        guard let running, running.proxy != nil, isSettled else { return false }
        return running.services.handler.status().devices.allSatisfy { $0.behindPartitions == 0 && !$0.isSick } && !hasLosses
    }

    /// What its workers have not done, if there is anything.
    var leftToDo: String? {
        guard let status = running?.services.handler.status() else { return "it does not run" }
        guard world.now >= hungUntil else { return "a call to its disks may still hang" }
        guard world.now >= running?.life.stoppedUntil ?? 0 else { return "it is still paused" }
        guard isSettled(status) else {
            let replicators = (running?.services.controls ?? []).map(\.status).filter { $0.name.hasSuffix("replicator") }
                .map { "\($0.name): \($0.lastError)" }
            let settled = status.devices.map { "device \($0.device) for \($0.settledVersion), \($0.state)" }
            return
                "its replicators find differences: it has rings \(rings.version), works with \(status.ringsVersion), "
                + "settled is \(settled.joined(separator: "; ")); \(replicators)"
        }
        for device in status.devices {
            let counts = [
                ("writes that wait", device.queueDepth), ("rows that wait", device.pendingUpdates),
                ("partitions behind", device.behindPartitions), ("objects of others", device.misplacedObjects),
            ]
            if let (what, count) = counts.first(where: { $0.1 > 0 }) { return "\(count) \(what)" }
        }
        return nil
    }

    /// The process is gone from one moment to the next, with the power of the machine or without.
    func end(losesPower: Bool) {
        // Its disks are as good as new ones afterwards.
        for disk in disks {
            disk.files.plan.syncsUntilFailure = nil
            disk.files.plan.outage = nil
        }
        running?.life.isOver = true
        if let running { Remains.keep(running) }
        running = nil
        network.ended(number)
        for disk in disks {
            if losesPower { disk.files.losePower() } else { disk.files.killProcess() }
        }
        mayCrash = false
    }

    /// What a process does that is asked to end: after a kill alone, a start may not know of damage yet.
    func close() {
        for (_, log) in running?.order ?? [] { log.close() }
    }

    func pause(for nanoseconds: UInt64) {
        guard let running else { return }
        running.life.stoppedUntil = world.now + nanoseconds
        network.watch(number)
    }

    // MARK: The disks

    /// The machine will stop in the middle of what one of its disks does.
    func planCrash(within operations: Int) {
        guard !disks.isEmpty else { return }
        let disk = world.pick(disks)
        mayCrash = true
        disk.files.plan.operationsUntilCrash = 1 + Int.random(in: 0..<operations, using: &world.random)
    }

    /// While the node is off, one of its disks makes room for an empty one.
    func replaceDisk(_ device: UInt16? = nil) {
        guard running == nil else { return }
        let place = disks.firstIndex { $0.id == device } ?? Int.random(in: 0..<disks.count, using: &world.random)
        disks[place].files.destroy()
        disks[place].files = FaultyFileSystem(seed: world.random.next())
    }

    /// Gives back most of the memory that its processes leave behind.
    func destroy() {
        for disk in disks { disk.files.destroy() }
    }

    /// One of its next syncs fails, and the device takes no more writes until the process starts again.
    func planSyncFailure(within syncs: Int) {
        guard running != nil else { return }
        world.pick(disks).files.plan.syncsUntilFailure = 1 + Int.random(in: 0..<syncs, using: &world.random)
    }

    /// All its syncs fail from now on, or work again.
    func failSyncs(_ fails: Bool) {
        for disk in disks { disk.files.plan.syncsUntilFailure = fails ? 1 : nil }
    }

    func evictCache() {
        for disk in disks { disk.files.evictCache() }
    }

    /// One of its disks fails as a whole, until the process ends.
    func begin(_ outage: FaultyFileSystem.Outage) { world.pick(disks).files.plan.outage = outage }

    var hasOutage: Bool { disks.contains { $0.files.plan.outage != nil } }

    /// Its disks have so many bytes left, or all they need again.
    func setFree(_ bytes: Int64?) {
        isShort = bytes != nil
        for disk in disks {
            let used = disk.files.contents().reduce(0) { $0 + Int64($1.length) }
            disk.files.plan.capacity = bytes.map { used + $0 } ?? 1 << 40
        }
    }

    /// Changes a bit of what is on a disk. What the file is, or nil when there is none that could rot.
    func rot(_ device: UInt16? = nil) -> String? {
        let disk = disks.first { $0.id == device } ?? world.pick(disks)
        let files = disk.files.contents().filter { file in
            file.length > 0 && ["/log/", "/blobs/", "/index/"].contains { file.path.contains($0) }
        }
        guard !files.isEmpty else { return nil }
        let file = world.pick(files)
        var offset = 0
        // Most of a log is room that nothing was written to yet.
        for _ in 0..<20 {
            offset = Int.random(in: 0..<file.length, using: &world.random)
            if disk.files.byte(file.path, at: offset) ?? 0 != 0 { break }
        }
        guard disk.files.flipBit(file.path, at: offset, bit: Int.random(in: 0..<8, using: &world.random)) else {
            return nil
        }
        return "\(file.path) at \(offset) of \(file.length)"
    }

    /// Its disks do what they should from now on.
    func mend() {
        hasSlowDisks = false
        sickness = nil
        setFree(nil)
        for disk in disks {
            disk.files.plan.operationsUntilCrash = nil
            disk.files.plan.syncsUntilFailure = nil
        }
    }

    /// As operators see it, who stop the node then and start it again.
    var hasDamagedIndex: Bool {
        running?.services.handler.status().devices.contains { $0.state == "index damaged" } ?? false
    }

    /// Whether a device says that records are missing in its log.
    var hasLosses: Bool { running?.logs.values.contains { $0.mayLackRows || $0.lostRecords.condition == .unaccepted } ?? false }

    /// Whether a device takes no more writes.
    var isReadOnly: Bool { running?.logs.values.contains { $0.statistics().isReadOnly } ?? false }

    /// Whether that has come.
    var hasCrashed: Bool { mayCrash && disks.contains { $0.files.hasStopped } }

    /// After each event of the process: its commit threads take what waits.
    private func drive() {
        if hasCrashed { return onCrash(self) }
        guard let running else { return }
        for (id, log) in running.order where log.hasQueuedWrites && running.committing.insert(id).inserted {
            onDisk(id, takes: world.microseconds(hasSlowDisks ? Self.slowSync : Self.sync), in: running.life) {
                running.committing.remove(id)
                _ = log.commitOnce()
            }
        }
    }

    private func compactLater(_ log: DeviceLog, of device: UInt16, _ running: Running) {
        world.after(world.microseconds(Self.compaction), in: running.life) { [self] in
            guard running.logs[device] === log else { return }
            _ = try? log.compact()
            compactLater(log, of: device, running)
        }
    }

    private func confirmLater(_ log: DeviceLog, of device: UInt16, _ running: Running) {
        world.after(world.microseconds(Self.confirmation), in: running.life) { [self] in
            guard running.logs[device] === log else { return }
            log.confirmLastBatch()
            confirmLater(log, of: device, running)
        }
    }

    private func auditLater(_ log: DeviceLog, of device: UInt16, _ running: Running) {
        world.after(world.microseconds(Self.audit), in: running.life) { [self] in
            guard running.logs[device] === log else { return }
            let audit = DeviceAudit(log, advance: { _, _ in true }) { [services = running.services] damage in
                if case .object(let key) = damage { services.repair(key, on: device) }
            }
            _ = try? audit.run()
            auditLater(log, of: device, running)
        }
    }

    // MARK: What is there

    var bytesSavedByCompression: Int64 { running?.logs.values.reduce(0) { $0 + $1.bytesSavedByCompression } ?? 0 }

    /// What all its devices have of an object, with deletions, for the timeline.
    func held(_ key: ObjectKey) -> String {
        guard let running, !hasOutage else { return "away" }
        return running.order.map { _, log in
            guard let version = try? log.version(of: key) else { return "?" }
            return version.kind == .absent ? "-" : "\(version.kind) \(version.timestamp % 10_000_000_000_000)"
        }.joined(separator: ", ")
    }

    /// What a device has of an object, for people; nil: nothing, or only that it was deleted.
    func copy(of key: ObjectKey, on device: UInt16) throws -> String? {
        guard let log = running?.logs[device] else { return "device \(device) is away" }
        let version: ObjectVersion
        do { version = try log.version(of: key) } catch {
            // After records were lost whose names nobody knows, until all is compared with the others.
            return "\(error)"
        }
        guard version.kind != .absent, version.kind != .tombstone else { return nil }
        return "\(version.kind) at \(version.timestamp), its body at \(version.dataTimestamp)"
    }

    /// Files of bodies on a device, and those of them that one of these objects has.
    func bodies(of keys: [ObjectKey], on device: UInt16) throws -> (files: Int, used: Int) {
        guard let log = running?.logs[device], let disk = disks.first(where: { $0.id == device }) else { return (0, 0) }
        let fragments = try log.contents(of: Fragment.space(of: 0)).map { ObjectKey(policy: Fragment.space(of: 0), hash: $0.0) }
        let used = try (keys + log.links().filter { $0.policy == 0 } + fragments).count { key in
            guard case .live(let object) = try log.object(key, mayBlock: true) else { return false }
            if case .blob(let body) = object.body { return !body.isPacked }
            return false
        }
        return (disk.files.contents().count { $0.path.contains("/blobs/") }, used)
    }

    /// What a device has of a line of a listing.
    func line(_ name: [UInt8], in container: PathHash, on device: UInt16) throws -> String? {
        guard let log = running?.logs[device] else { return "device \(device) is away" }
        guard let row = try log.row(TableKey(kind: .container, hash: container), name: name), !row.deleted else {
            return nil
        }
        return "\(row.bytes) bytes at \(row.timestamp)"
    }

    /// What a device knows of a container besides its rows, for people; nil: nothing.
    func head(ofContainer hash: PathHash, on device: UInt16) throws -> String? {
        guard let log = running?.logs[device] else { return "device \(device) is away" }
        guard let info = try log.tableInfo(TableKey(kind: .container, hash: hash)).info else { return nil }
        let head = try TableHead(decoding: info)
        let items = head.metadata.map { "\(String(decoding: $0.value, as: UTF8.self)) at \($0.timestamp.rawValue)" }
        return "made \(head.put.rawValue), deleted \(head.deleted.rawValue), \(items.sorted())"
    }

    var devices: [UInt16] { disks.map(\.id) }
}
