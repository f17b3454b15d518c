package import Access
import ClusterMap
package import Daemon
import DeviceLog
import Diagnostics
package import LocalNode
package import Logging
import Monitoring
package import NIOCore
import ObjectServer
package import Proxy
import Ring
package import Storage
package import StorageWire
import Synchronization

/// The devices of this node and everything that serves them.
package final class StorageAssembly: Sendable {
    private let directory: ClusterDirectory
    private let logger: Logger
    private let devices: DeviceSet
    private let exchange: StampExchange?
    private let exchanges = Mutex<[PeriodicTask]>([])
    private let services: StorageServices
    package let registry: WorkerRegistry
    package func add(_ workers: [WorkerControl]) { workers.forEach(registry.add) }
    private let auditor: Auditor

    /// Opens the devices; see `DeviceSet`.
    ///
    /// - Parameters:
    ///   - directory: of this process; what operators change about its workers is kept there.
    ///   - before: the rings that the devices were placed in last, if that is known.
    ///   - paths: those of `--device`.
    ///   - member: `nil` for a process that goes by ring files.
    ///   - isFounding: whether this begins a first start; see `ClusterDirectory.isInFirstStart`.
    package init(
        devices: [NodeDevice], directory: ClusterDirectory, clusterID: String, rings: CurrentRings,
        nodes: any NodeDirectory, process: ServerProcess, replication: ReplicationTimes, tieBreak: UInt64,
        objectKeys: ObjectKeys? = nil, member: MemberContext? = nil, isFounding: Bool = false,
        before: ClusterRings? = nil, indexDirectory: String?, paths: [String] = [], logger: Logger,
        listeners: EventHub? = nil, sources: (any ForeignSources)? = nil, audit: (any AuditSink)? = nil
    ) throws {
        registry = try WorkerSettingsFile(directory).registry()
        let reclaimAfter = Duration.nanoseconds(replication.reclaimAfter.nanoseconds)
        self.devices = try DeviceSet(
            opener: DeviceOpener(
                clusterID: clusterID, devices: devices.count, indexDirectory: indexDirectory,
                reclaimAfter: reclaimAfter, processor: process.processor, logger: logger),
            registry: registry, directory: directory, rings: rings, paths: paths,
            reclaimAfter: reclaimAfter, logger: logger)
        exchange = member.map { [set = self.devices] in StampExchange($0, devices: set, opening: devices) }
        if isFounding { try directory.beginFirstStart() }
        let served = try self.devices.open(devices, isFounding: directory.isInFirstStart, before: before)
        try directory.endFirstStart()
        let logs = Self.logs(served)
        self.directory = directory
        self.logger = logger
        let (workers, clock) = (process.workers, process.clock)
        let own = NodeWorkers(registry, threads: workers)
        let leases = ProcessNumberLeases(formats: rings.now.formats)
        services = StorageServices(
            logs: logs, names: Self.names(served), rings: rings, times: replication,
            surroundings: StorageServices.Surroundings(
                nodes: nodes, group: process.group, background: process.background, repairs: process.repairs,
                processor: process.processor, workers: workers, clock: clock.forStore,
                tieBreak: tieBreak, objectKeys: objectKeys, logger: logger, isSuspended: SuspendedAccounts(directory).contains,
                listeners: listeners, foreignSources: sources, audit: audit, linksSites: member != nil)
        ) { request, call in
            if case .nodeCall(let message) = request, let reply = leases.reply(to: message, now: call.eventLoop.now) {
                return call.reply(reply)
            }
            switch request {
            case .program: call.reply(.program(.own))
            case .clock(let confirms): clock.handle(confirms: confirms, call: call)
            case .workers: own.list(call)
            case .setWorker(let message): own.set(message, call)
            default:
                call.reply(.failed(StorageFailure(.refused, "this node uses ring files and has no cluster map")))
            }
        }
        auditor = Auditor(
            devices: served, clock: clock.forStore, logger: logger,
            repair: { [services] device, policy, hash in
                services.repair(ObjectKey(policy: policy, hash: hash), on: device)
            })
        registry.add(auditor.control)
        for control in services.controls { registry.add(control) }
        self.devices.onChange { [services, auditor] served in
            services.handler.use(Self.logs(served), names: Self.names(served))
            auditor.use(served)
        }
    }

    package var handler: NodeHandler { services.handler }

    /// The open devices, by id.
    var logs: [UInt16: DeviceLog] { Self.logs(devices.served) }

    /// See `DeviceSet.moves`.
    var moves: [DeviceMove] { devices.moves }

    func fileSystem(of device: UInt16) -> FileSystemFacts? { devices.fileSystem(of: device) }

    var oldDisks: [StateReport.OldDisk] { devices.oldDisks }

    package func register(on metrics: MetricsRegistry) throws {
        try registry.register(on: metrics)
        try services.bucketReplication.register(on: metrics)
        try registerAudit(on: metrics)
        try metrics.gauges("ringfort_memory_cached_bytes", "Allocated bytes that caches hold", by: "cache") { [weak self] in
            (self?.logs ?? [:]).values.reduce(into: [:]) { $0.merge($1.cachedBytes.mapValues(Double.init), uniquingKeysWith: +) }
        }
    }

    /// Called when a device is served that was not, on a thread that may block.
    func onLateDevice(_ listener: @escaping @Sendable () -> Void) { devices.onChange { _ in listener() } }

    /// Adds the counters of devices that have none yet.
    func registerAudit(on metrics: MetricsRegistry) throws { try auditor.register(on: metrics) }

    /// - Returns: see `Updater.start`.
    @discardableResult
    package func start() throws -> EventLoopFuture<Void> {
        try auditor.start()
        try devices.supervise { [services] in services.catchUp() }
        if let exchange {
            let started = try [Chore("disk-stamps", everySeconds: 1) { _ in exchange.exchange() }].start(logger: logger)
            exchanges.withLock { $0 = started }
            add(started.map(\.control))
        }
        return services.start()
    }

    /// Commits what is queued and closes the devices. Blocks.
    package func close() {
        for task in exchanges.withLock({ $0 }) { task.stop() }
        services.stop()
        registry.stop()
        auditor.stop()
        devices.close()
    }

    /// Opens what has come and closes what has gone, so that these devices are served. Blocks for some seconds at most.
    package func serve(_ wanted: [NodeDevice]) { devices.serve(wanted) }

    private static func logs(_ served: [Auditor.Device]) -> [UInt16: DeviceLog] {
        Dictionary(uniqueKeysWithValues: served.map { ($0.id, $0.log) })
    }

    private static func names(_ served: [Auditor.Device]) -> [UInt16: String] {
        Dictionary(uniqueKeysWithValues: served.map { ($0.id, $0.name) })
    }

    /// Takes over other rings. Throws if the node's own disk cannot record which devices have missed them.
    package func use(_ new: ClusterRings) throws { try devices.place(in: new) { [services] in try services.use(new, on: [:]) } }

    /// Takes over what operators have set.
    package func use(_ settings: ClusterSettings, identity: ClusterIdentity) {
        func users() -> UserDirectory? {
            do {
                return try UserDirectory(
                    store: directory.users(identity), clusterKey: identity.accessKey,
                    now: UInt64(WallClock.system.seconds))
            } catch {
                logger.error(
                    "Failed to read the users; container sync is stopped, and other workers lack users' policies",
                    metadata: ["error": "\(error)"])
                return nil
            }
        }
        do throws(SettingError) {
            // Also if nothing is set: the workers then know that the last notification target has been removed.
            var inForce = try SettingsInForce(settings).settings
            if inForce == nil { inForce = try .init([:], proxies: 1) }
            services.use(inForce, users: users)
        } catch {
            logger.error(
                "Failed to apply the cluster settings to the workers; keeping the previous ones",
                metadata: ["error": "\(error)"])
        }
    }
}
