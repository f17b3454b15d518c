package import Access
internal import ContainerServer
package import Daemon
package import DeviceLog
package import Logging
package import NIOCore
internal import ObjectServer
package import Proxy
internal import Ring
package import StorageWire
internal import Synchronization

/// When the replicators do what.
package struct ReplicationTimes: Sendable {
    /// From the end of a pass to the next one.
    package var interval: TimeAmount
    /// How old tombstones are, at least, when they are given up.
    package var reclaimAfter: TimeAmount
    /// Seconds from the deletion of an account until its data is removed.
    package var delayReaping: Int64
    /// How long fragments are kept that no object refers to, unless their upload is known to be over.
    package var orphanAge: TimeAmount
    /// How long fragments are kept whose record was acknowledged and has vanished.
    package var lostRecordAge = TimeAmount.hours(7 * 24)

    package var shards: ShardLimits

    package init(interval: TimeAmount, reclaimAfter: TimeAmount, delayReaping: Int64) {
        self.interval = interval
        self.reclaimAfter = reclaimAfter
        self.delayReaping = delayReaping
        orphanAge = max(reclaimAfter, StoreLimits().recordWindow * 5)
        shards = ShardLimits(idleTime: reclaimAfter * 2, interval: min(interval, .seconds(10)))
    }
}

/// The servers of a node's devices and the workers that need no thread of their own, put together. The same in a process and in a simulation, which
/// bring threads, clocks, disks and the way to other nodes.
package final class StorageServices: Sendable {
    package let handler: NodeHandler
    private let rings: CurrentRings
    /// The sharder forwards the rows of clients' writes, so it waits for a second replica as a proxy does.
    private let sharderRings: CurrentRings
    private let nodes: any NodeDirectory
    private let watcher: DeviceWatcher
    private let updater: Updater
    private let reporter: AccountReporter
    private let replicator: ObjectReplicator
    private let tableReplicator: TableReplicator
    private let retries: PassRetries
    private let expirer: Expirer
    private let reaper: AccountReaper
    private let sync: ContainerSync
    private let subjects = KnownSubjects()
    private let sweeper: UploadSweeper
    private let lifecycle: LifecycleWorker
    private let notifications: NotificationWorker
    private let inventory: InventoryWorker
    private let rules: RuleWorker
    private let site: SiteWorker?
    private let snapshots: SnapshotWorker
    private let fills: FillWorker
    private let usage: UsageWorker
    private let conversions: ConversionWorker
    private let upgrades: UpgradeWorker
    private let sharder: ShardWorker
    private let containers: ContainerServer
    package let bucketReplication: ReplicationWorker
    /// Whether the rings have given a device something since its last run, or it has lost records.
    private let startsBehind: Bool
    private let eventLoop: any EventLoop

    /// What a node has of the outside.
    package struct Surroundings: Sendable {
        package var nodes: any NodeDirectory
        package var group: any EventLoopGroup
        /// For the workers, whose long turns would delay clients' requests. `nil`: they run on `group`.
        package var background: (any EventLoopGroup)?
        /// The same for the object replicator alone, since clients wait for some of its fetches.
        package var repairs: (any EventLoopGroup)?
        /// The budget of background work, which is told of clients' requests.
        package var processor: ProcessorShare?
        package var workers: WorkerPool
        package var clock: WallClock
        /// Tells the timestamps of this node from those that others make at the same moment.
        package var tieBreak: UInt64
        /// What keys of encrypted objects are locked with; `nil` where none are written.
        package var objectKeys: ObjectKeys?
        package var logger: Logger
        /// A simulation has small bodies, and shrinks the sizes at which transfers pause for small requests.
        package var largeTransferBytes: Int?
        package var limits: StoreLimits
        package var mayShard: ShardWorker.Gate
        /// Whether the buckets of an account are neither replicated nor synced for now.
        package var isSuspended: @Sendable (_ account: [UInt8]) -> Bool
        /// Takes the events of what workers create and delete.
        package var listeners: EventHub?
        package var foreignSources: (any ForeignSources)?
        /// Takes the records of what workers destroy.
        package var audit: (any AuditSink)?
        /// Whether the node is in a cluster that can be linked with another site.
        package var linksSites: Bool

        /// See `ProcessorShare.portion`.
        var backgroundPortion: Double { processor?.portion ?? 1 }

        package init(
            nodes: any NodeDirectory, group: any EventLoopGroup, background: (any EventLoopGroup)? = nil,
            repairs: (any EventLoopGroup)? = nil, processor: ProcessorShare? = nil,
            workers: WorkerPool, clock: WallClock, tieBreak: UInt64, objectKeys: ObjectKeys? = nil, logger: Logger,
            largeTransferBytes: Int? = nil, limits: StoreLimits = StoreLimits(),
            isSuspended: @escaping @Sendable (_ account: [UInt8]) -> Bool = { _ in false },
            listeners: EventHub? = nil, foreignSources: (any ForeignSources)? = nil, audit: (any AuditSink)? = nil,
            linksSites: Bool = false,
            mayShard: @escaping ShardWorker.Gate = { $0.makeSucceededFuture(true) }
        ) {
            self.listeners = listeners
            self.audit = audit
            self.linksSites = linksSites
            self.foreignSources = foreignSources
            self.isSuspended = isSuspended
            self.mayShard = mayShard
            self.largeTransferBytes = largeTransferBytes
            self.limits = limits
            self.nodes = nodes
            self.group = group
            self.background = background
            self.repairs = repairs
            self.processor = processor
            self.workers = workers
            self.clock = clock
            self.tieBreak = tieBreak
            self.objectKeys = objectKeys
            self.logger = logger
        }
    }

    /// - Parameters:
    ///   - logs: the devices, which know their places in the rings.
    ///   - process: see `NodeHandler`.
    package init(
        logs: [UInt16: DeviceLog], names: [UInt16: String], rings: CurrentRings, times: ReplicationTimes,
        surroundings: Surroundings, process: @escaping NodeHandler.ProcessRequests
    ) {
        self.rings = rings
        let sharderRings = CurrentRings(rings.now)
        self.sharderRings = sharderRings
        self.nodes = surroundings.nodes
        startsBehind = logs.values.contains { $0.isUncertain }
        eventLoop = surroundings.group.next()
        let (nodes, group, logger) = (surroundings.nodes, surroundings.group, surroundings.logger)
        let (clock, repairs) = (surroundings.clock, surroundings.repairs ?? group)
        var background = surroundings
        background.group = surroundings.background ?? group
        let sinks = EventLoopSinks()
        let containers = ContainerServer(devices: logs, sinks: sinks, logger: logger)
        var pauses = BulkPauses.Limits()
        if let bytes = surroundings.largeTransferBytes {
            (pauses.busyBytes, pauses.smallReadBytes, pauses.shortUploadBytes) = (bytes, bytes, 3 * bytes)
        }
        let shares = FairShares(clock: clock, limits: pauses)
        let objects = ObjectServer(
            devices: logs, nodes: nodes, sinks: sinks,
            rowsBeside: RowsBeside(
                write: { containers.write($0, beside: $1, on: $2) }, stored: { containers.noteChange(of: $0) }),
            fenceHooks: FenceHooks(rings, background), shares: shares, logger: logger)
        handler = NodeHandler(
            objects: objects, containers: containers, process: process, logs: logs, names: names, clock: clock,
            processor: surroundings.processor,
            ringsVersion: { rings.now.version }, sharderVersion: { sharderRings.now.version })
        watcher = DeviceWatcher(handler, logger: logger)
        updater = Updater(
            server: objects, eventLoop: background.group.next(), logger: logger,
            rowTarget: { rings.now.rowTarget(of: $0, policy: $1, onDevice: $2) },
            replicas: { rings.now.replicas(of: $0, policy: $1, container: $2) })
        replicator = ObjectReplicator(
            server: objects, eventLoop: repairs.next(), fetchLoops: Array(repairs.makeIterator()),
            usesJournals: { rings.now.formats >= .release1Point1 }, logger: logger, interval: times.interval,
            reclaimAfter: times.reclaimAfter, now: { Timestamp(ticks: clock.earliestTicks) },
            ringsVersion: { rings.now.version },
            rowTarget: { rings.now.rowTarget(of: $0, policy: $1, onDevice: $2) },
            isEventual: { rings.now.isEventual($0) },
            fragments: FragmentSettings(orphanAge: times.orphanAge, lostRecordAge: times.lostRecordAge) {
                rings.now.placements.dropFirst(Int($0)).first
            }
        ) { rings.now.ringsBySpace }
        tableReplicator = TableReplicator(
            server: containers, nodes: nodes, eventLoop: background.group.next(), logger: logger, interval: times.interval,
            reclaimAfter: times.reclaimAfter,
            updates: TableReplicator.Updates(
                devices: {
                    Set(rings.now.objects[0].devices.compactMap { $0.map { UInt16(truncatingIfNeeded: $0.id) } })
                },
                settledSince: { [updater] in updater.settledSince }),
            objects: { policy, account, container, object in
                let rings = rings.now
                guard Int(policy) < rings.objects.count, !rings.isEventual(policy), !rings.isRemoved(Int(policy)) else { return nil }
                let hash = rings.hasher.hash(account: account, container: container, object: object)
                return ObjectPlace(hash: hash, primaries: rings.objects[Int(policy)].devices(of: hash))
            },
            now: { Timestamp(ticks: clock.earliestTicks) },
            ringsVersion: { rings.now.version }, formats: { rings.now.formats }
        ) {
            let rings = rings.now
            return [.account: rings.account, .container: rings.container]
        }
        retries = PassRetries(
            on: eventLoop, interval: times.interval,
            isSettled: { [handler] in handler.isSettled },
            passes: [{ [replicator] in replicator.runPass() }, { [tableReplicator] in tableReplicator.runPass() }])
        notifications = Self.notifications(of: containers, rings, times, background)
        expirer = Expirer(
            server: objects, eventLoop: background.group.next(), logger: logger, interval: times.interval,
            now: { clock.earliestSeconds }, rings: { rings.now.objectRings },
            rowTarget: { rings.now.rowTarget(of: $0, policy: $1, onDevice: $2) },
            replicas: { rings.now.replicas(of: $0, policy: $1, container: $2) },
            announce: { [notifications] in notifications.announceExpiry(of: $0, written: $1) })
        reaper = Self.reaper(of: containers, rings, times, background)
        sync = Self.sync(of: containers, rings, times, background)
        sweeper = Self.sweeper(of: containers, rings, times, background)
        lifecycle = Self.lifecycle(of: containers, rings, times, background)
        inventory = Self.inventory(of: containers, rings, times, background)
        bucketReplication = Self.bucketReplication(of: containers, rings, times, background)
        sharder = Self.sharder(of: containers, sharderRings, times, background)
        rules = Self.rules(of: containers, rings, times, background)
        site = surroundings.linksSites ? Self.site(of: containers, rings, times, background) : nil
        snapshots = Self.snapshots(of: containers, rings, times, background)
        fills = Self.fills(of: containers, rings, times, background)
        usage = Self.usage(of: containers, rings, times, background)
        conversions = Self.conversions(of: containers, rings, times, background)
        upgrades = Self.upgrades(of: containers, rings, times, background) { [subjects, clock = surroundings.clock] in
            subjects.value.withLock { $0 }?.hasMinIORoot(now: UInt64(clamping: clock.seconds)) ?? false
        }
        self.containers = containers
        let forwarder = RowForwarder(
            eventLoop: group.next(), workers: surroundings.workers, limits: surroundings.limits,
            timestamps: TimestampSource(tieBreak: surroundings.tieBreak, clock: clock)
        ) { sharderRings.now.cluster(nodes) }
        containers.use { forwarder.forward($0) }
        reporter = AccountReporter(
            server: containers, nodes: nodes, eventLoop: background.group.next(), logger: logger,
            replicas: { rings.now.container.devices(of: $0.hash) },
            accountTarget: { rings.now.accountTarget(of: $0, table: $1) })
        handler.replicators.withLock { [replicator, tableReplicator] in
            $0 = Replicators(objects: replicator, tables: tableReplicator)
        }
    }

    /// What operators have set for the proxies counts for workers too.
    package func use(_ settings: ProxySettings?, users: () -> UserDirectory? = { nil }) {
        let known = subjects.value.withLock { $0 } ?? users().map { PolicySubjects($0) }
        subjects.value.withLock { $0 = known }
        sync.use(settings, subjects: known)
        notifications.use(settings, subjects: known)
        lifecycle.use(settings, subjects: known)
        inventory.use(settings, subjects: known)
        sweeper.use(settings)
        rules.use(known)
        site?.use(settings, subjects: known)
        upgrades.use(known)
        bucketReplication.use(settings, subjects: known)
    }

    /// Of the workers, for operators.
    package var controls: [WorkerControl] {
        [
            updater.control, replicator.control, tableReplicator.control, expirer.control, reaper.control, sync.control,
            sweeper.control, lifecycle.control, notifications.control, inventory.control, bucketReplication.control,
            sharder.control, rules.control, upgrades.control, snapshots.control, fills.control, usage.control,
            conversions.control,
        ] + (site?.controls ?? [])
    }

    /// - Returns: see `Updater.start`.
    @discardableResult
    package func start() -> EventLoopFuture<Void> {
        watcher.start(on: eventLoop)
        reporter.start()
        replicator.start()
        tableReplicator.start()
        expirer.start()
        reaper.start()
        sync.start()
        sweeper.start()
        lifecycle.start()
        notifications.start()
        inventory.start()
        rules.start()
        site?.start()
        upgrades.start()
        snapshots.start()
        fills.start()
        usage.start()
        conversions.start()
        bucketReplication.start()
        sharder.start()
        if startsBehind {
            catchUp()
            // The others may just be starting too.
            eventLoop.scheduleTask(in: .seconds(2)) { [self] in catchUp() }
        }
        if rings.now.previous != nil { retries.begin() }
        return updater.start()
    }

    /// Where a device is behind, it answers only with the help of others: clients are waiting for that to end.
    package func catchUp() {
        replicator.runPass()
        tableReplicator.runPass()
    }

    package func stop() {
        retries.stop()
        replicator.stop()
        tableReplicator.stop()
        expirer.stop()
        reaper.stop()
        sync.stop()
        sweeper.stop()
        lifecycle.stop()
        notifications.stop()
        inventory.stop()
        rules.stop()
        site?.stop()
        upgrades.stop()
        snapshots.stop()
        fills.stop()
        usage.stop()
        conversions.stop()
        bucketReplication.stop()
        sharder.stop()
        containers.use(forwarder: nil)
        updater.stop()
        reporter.stop()
        watcher.stop()
    }

    /// Has a damaged object fetched from another replica.
    package func repair(_ key: ObjectKey, on device: UInt16) { replicator.repair(key, on: device) }

    /// Takes over other rings: the devices are told what is their own now before anybody asks them, and the replicators begin.
    package func use(_ new: ClusterRings, on logs: [UInt16: DeviceLog]) throws(DeviceLogError) {
        try new.place(logs, after: rings.now)
        rings.set(new)
        sharderRings.follow(new, asking: nodes, on: eventLoop)
        catchUp()
        retries.begin()
    }
}

/// The users, once they have been read.
private final class KnownSubjects: Sendable {
    let value = Mutex<PolicySubjects?>(nil)
}
