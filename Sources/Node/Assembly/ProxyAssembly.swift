package import AMQP
package import Access
package import Daemon
import Glibc
package import HTTPServer
package import LocalNode
package import Logging
package import Membership
package import NIOCore
package import NIOPosix
package import Proxy
package import ProxyRouter
import Ring
package import Storage
package import StorageWire
import Synchronization
package import Throttling

/// The listener for clients and what answers behind it.
package final class ProxyAssembly: Sendable {
    package let listener: HTTPListener
    package let virtualListener: VirtualListener
    /// Of every listener for clients.
    package let httpConfiguration: HTTPConfiguration
    package let users: UserDirectory
    package let buffers: BufferBudget
    package let frontend: Frontend
    package let clock: ClockKeeper
    package let timestamps: TimestampSource
    package let application: ProxyRouter
    package let registry: MetricsRegistry
    private let gate: StartGate?
    private let readiness: ReadinessService?
    private let inUse: RingsInUse
    package let loops: [(eventLoop: any EventLoop, proxy: NIOLoopBound<ProxyLoop>)]
    private let settings: Mutex<SettingsInForce>
    private let policies: Mutex<[StoragePolicy]>
    private let api: Gateway
    private let objectKeys: ObjectKeys
    private let logger: Logger

    /// What it has cached of buckets.
    package var facts: ContainerFactsCache { api.facts }

    package init(
        directory: ClusterDirectory, identity: ClusterIdentity, rings: ClusterRings, nodes: any NodeDirectory,
        settings values: ClusterSettings, listen: String, port: Int, certificates: ClientCertificates?,
        frontend: Frontend, group: MultiThreadedEventLoopGroup,
        workers: WorkerPool, buffers: BufferBudget, clock keeper: ClockKeeper,
        registry: MetricsRegistry, tieBreak: UInt64, keys: ManagedKeyCache? = nil,
        knownKeys: KnownKeys = KnownKeys(), listeners: EventHub? = nil, sources: (any ForeignSources)? = nil,
        joins: JoinService? = nil,
        readiness: ReadinessService? = nil, gate: StartGate? = nil,
        storage: StorageAssembly? = nil, logger: Logger
    ) throws {
        self.logger = logger
        self.buffers = buffers
        self.frontend = frontend
        self.registry = registry
        try certificates?.register(on: registry)
        let settings: SettingsInForce
        do { settings = try SettingsInForce(values) } catch {
            throw CommandError("cannot apply the cluster settings on this node: \(error)")
        }
        self.settings = Mutex(settings)
        for problem in Setting.problems(in: values.values) {
            logger.warning("A stored setting is invalid; set it again", metadata: ["problem": "\(problem)"])
        }
        self.clock = keeper
        let clock = keeper.forStore
        let cluster = rings.cluster(nodes)
        inUse = RingsInUse(cluster, version: rings.version)
        policies = Mutex(cluster.policies)
        users = try UserDirectory(
            store: directory.users(identity), clusterKey: identity.accessKey, now: UInt64(clock.seconds))
        let timestamps = TimestampSource(tieBreak: tieBreak, clock: clock)
        self.timestamps = timestamps
        // Several separate proxies may share a directory, whereas a node has locked its own.
        let logJournal = storage.map { _ in
            AccessLogJournal(folder: directory.file("access-logs"), workers: workers, logger: logger)
        }
        let api = Gateway(
            users: users, constraints: Constraints(),
            metrics: try ProxyMetrics(registry: registry, recorder: frontend.recorder),
            logger: logger, timestamps: timestamps, version: ProgramReport.own.version,
            seed: (
                try RandomBytes.makeUInt64(), try RandomBytes.makeUInt64(), try RandomBytes.makeUInt64(),
                try RandomBytes.makeUInt64()
            ), publicURL: frontend.settings.publicURL,
            audit: frontend.audit, bufferBytes: buffers.limit, logJournal: logJournal)
        self.api = api
        let objectKeys = ObjectKeys(clusterKey: identity.accessKey, managed: keys)
        self.objectKeys = objectKeys
        api.signIns.allow(freeAttempts: settings.signInAttempts)
        api.users.site.secret = SiteLink(among: settings.settings?.remotes, objectKeys)?
            .secret(forRequestsTo: SiteSurvey.id(of: cluster))
        let digestLanes = DigestLanes(
            workers, maxWorkers: System.coreCount / 2, patience: .milliseconds(12),
            takesSHA256: getenv("RINGFORT_TEST_SHA_LANES") == nil ? nil : true)
        let loops = try group.makeIterator().map { eventLoop in
            (
                eventLoop as any EventLoop,
                try eventLoop.submit {
                    var limits = StoreLimits(idleTasks: 64)
                    limits.farWindowMemory = min(limits.farWindowMemory, min(buffers.limit / 4, 256 << 20) / System.coreCount)
                    let loop = ProxyLoop(
                        eventLoop: eventLoop, cluster: cluster, timestamps: timestamps, workers: workers,
                        limits: limits)
                    settings.apply(to: loop)
                    loop.objectKeys = objectKeys
                    loop.knownKeys = knownKeys
                    loop.listeners = listeners
                    loop.audit = frontend.audit
                    loop.foreignSources = sources
                    loop.policySubjects = api.policySubjects
                    loop.digestLanes = digestLanes
                    return NIOLoopBound(loop, eventLoop: eventLoop)
                }.wait()
            )
        }
        self.loops = loops.map { (eventLoop: $0.0, proxy: $0.1) }
        for (eventLoop, proxy) in loops.prefix(1) {
            eventLoop.scheduleRepeatedAsyncTask(initialDelay: Self.logInterval, delay: Self.logInterval) { _ in
                api.metrics.buckets.refresh(proxy.value)
                return api.deliverLogs(proxy.value, all: false)
            }
        }
        let reports = NodeReports(
            version: ProgramReport.own.version, directory: directory, storage: storage.map { ($0.handler, $0.registry) })
        let application = ProxyRouter(
            gateway: api, loops: loops,
            internalHandler: joins.map { joins in { @Sendable head, exchange in joins.accept(head, exchange) } },
            health: readiness?.probes,
            reports: { reports.json($0)?.encoded },
            mayReadMetrics: { frontend.mayReadMetrics($0, $1) }
        ) { path in
            guard path == "/metrics" else { return nil }
            return ("text/plain; version=0.0.4; charset=utf-8", registry.render() + api.metrics.buckets.render())
        }
        self.application = application
        self.gate = gate
        self.readiness = readiness
        let guarded = gate?.guarding(application) ?? application
        var configuration = frontend.httpConfiguration
        configuration.budget = buffers
        if let certificates { configuration.encryption = { certificates.handler() } }
        do {
            listener = try HTTPListener.bind(
                host: listen, port: port, group: group, application: guarded, configuration: configuration,
                logger: logger
            ).wait()
        } catch {
            throw CommandError("can't listen on \(listen):\(port): \(error). Is another server there? Try --port.")
        }
        httpConfiguration = configuration
        virtualListener = VirtualListener(
            beside: listener, application: guarded, configuration: configuration, group: group, logger: logger)
    }

    /// In MinIO's place, the console port has the health paths too.
    package func addingHealthPaths(to console: any HTTPApplication) -> any HTTPApplication {
        gate?.guarding(console, health: readiness?.probes) ?? console
    }

    /// Works with other rings and settings from now on; operations under way keep their rings. Returns when every event loop has them.
    package func use(_ rings: ClusterRings, nodes: any NodeDirectory, settings values: ClusterSettings) {
        let settings = settings.withLock { known in
            do throws(SettingError) { try known.change(to: values) } catch {
                logger.error(
                    "Failed to apply the cluster settings; keeping the previous ones",
                    metadata: ["error": "\(error)"])
            }
            return known
        }
        let cluster = rings.cluster(nodes)
        api.signIns.allow(freeAttempts: settings.signInAttempts)
        users.site.secret = SiteLink(among: settings.settings?.remotes, objectKeys)?
            .secret(forRequestsTo: SiteSurvey.id(of: cluster))
        inUse.add(cluster, version: rings.version)
        policies.withLock { $0 = cluster.policies }
        for loop in loops {
            try? loop.eventLoop.submit {
                settings.apply(to: loop.proxy.value)
                loop.proxy.value.cluster = cluster
            }.wait()
        }
    }

    /// Who hears what OpenStack's services do.
    package var cloudBroker: BrokerAddress? { settings.withLock { $0.settings?.cloudBroker } }
    package var cloudBrokerCarriesCommands: Bool { settings.withLock { $0.settings?.cloudBrokerCarriesCommands ?? false } }
    package var cloudVirtualIP: String? { settings.withLock { $0.settings?.cloudVirtualIP } }
    package var cloudBalancesServers: Bool { settings.withLock { $0.settings?.cloudBalancesServers ?? false } }
    package var cloudUsesCommonCPU: Bool { settings.withLock { $0.settings?.cloudUsesCommonCPU ?? true } }
    package var cloudRestartsServers: Bool { settings.withLock { $0.settings?.cloudRestartsServers ?? true } }
    package var storagePolicies: [StoragePolicy] { policies.withLock { $0 } }
    package var cloudBackupDays: Int { settings.withLock { $0.settings?.cloudBackupDays } ?? Int(Setting.cloudBackupDays.standard) ?? 0 }
    var rates: SharedRates { api.rates }
    package var signIns: SignInThrottle { api.signIns }
    var blockedLogBuckets: [String] { api.blockedLogBuckets }
    package var accountTally: AccountTally { api.metrics.accounts }
    package var cloudBrokerQueues: BrokerQueueType { settings.withLock { $0.settings?.cloudBrokerQueues ?? .transient } }

    /// How many bytes of images a node keeps in front of the store.
    package var imageCacheBytes: Int64 { settings.withLock { $0.settings?.imageCacheBytes ?? 0 } }

    /// The internal networks that downloads may come from.
    package var imageNetworks: [AddressRange] { settings.withLock { $0.settings?.imageNetworks } ?? [] }

    /// The URL of the image catalog's mirror.
    package var imageCatalog: String? { settings.withLock { $0.settings?.imageCatalog } }

    /// The version of the oldest rings that an operation under way began with, or of the newest.
    var oldestRings: UInt64 { inUse.oldest }

    /// Between two looks whether access logs are due.
    private static let logInterval = TimeAmount.seconds(1)

    /// Lets running requests end, and writes down which there were: with closing the devices the whole stop takes 30 seconds at most.
    package func drain() {
        let virtual = virtualListener.drain(within: .seconds(26))
        try? listener.drain(within: .seconds(26)).wait()
        try? virtual?.wait()
        users.changes.close()
        users.sealing.close()
        frontend.recorder.accessLog?.drain()
        guard let loop = loops.first else { return }
        try? loop.eventLoop.flatSubmit { [api] in
            let done = loop.eventLoop.makePromise(of: Void.self)
            api.deliverLogs(loop.proxy.value, all: true).cascade(to: done)
            loop.eventLoop.scheduleTask(in: .seconds(2)) { done.succeed() }
            return done.futureResult
        }.wait()
    }
}
