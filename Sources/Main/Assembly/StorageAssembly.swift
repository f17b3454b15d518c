import Access
import ClusterMap
import Daemon
import DeviceLog
import Glibc
import Logging
import NIOCore
import ObjectServer
import Proxy
import Ring
import Setup
import Storage
import StorageWire
import Synchronization

/// The devices of this node and everything that serves them.
final class StorageAssembly: Sendable {
    private let clusterID: String
    private let directory: ClusterDirectory
    private let logger: Logger
    private let open: Mutex<Open>
    private let services: StorageServices
    private let registry: WorkerRegistry
    var workerStatuses: [WorkerStatus] { registry.statuses }
    func add(_ workers: [WorkerControl]) { workers.forEach(registry.add) }
    private let auditor: Auditor

    private struct Open {
        var devices: [Device] = []
        var logs: [UInt16: DeviceLog] = [:]
        var compactors: [UInt16: WorkerControl] = [:]

        /// Adds devices that were opened.
        mutating func add(_ devices: [Device], _ opened: Opened) {
            self.devices += devices
            logs.merge(opened.logs) { $1 }
            compactors.merge(opened.compactors) { $1 }
        }
    }

    private struct Opened {
        var logs: [UInt16: DeviceLog] = [:]
        var compactors: [UInt16: WorkerControl] = [:]
        var failures: [UInt16: CommandError] = [:]
        /// Of a device that is not broken, but needs another program.
        var otherFormat: CommandError?

        mutating func fail(_ device: Device, _ error: any Error) {
            failures[device.id] = CommandError("device \(device.name) (\(device.directory)): \(reason(error))")
            if case DeviceLogError.unknownFormat = error { otherFormat = failures[device.id] }
        }
    }

    struct Device: Equatable, Sendable {
        var id: UInt16
        var name: String
        var directory: String

        var isEmpty: Bool { access(directory + "/device.json", F_OK) != 0 }
    }

    /// Opens all devices at once: each recovers on a thread of its own. A node goes on without those that can't be opened, unless that is all.
    ///
    /// - Parameters:
    ///   - directory: of this process; what operators change about its workers is kept there.
    ///   - before: the rings that the devices were placed in last, if that is known.
    ///   - isFounding: whether empty devices are those of a new cluster; else they join others that have data.
    init(
        devices: [Device], directory: ClusterDirectory, clusterID: String, rings: CurrentRings,
        nodes: any NodeDirectory, group: any EventLoopGroup, workers: WorkerPool, clock: ClockKeeper,
        replication: ReplicationTimes, tieBreak: UInt64, objectKeys: ObjectKeys? = nil, isFounding: Bool,
        before: ClusterRings? = nil, logger: Logger
    ) throws {
        Self.warnOfEmpty(devices, try DiskRegister(directory), logger)
        registry = try WorkerSettingsFile(directory).registry()
        let opened = try Self.open(
            devices, of: directory, clusterID: clusterID, isFounding: isFounding, registry, logger: logger)
        let devices = devices.filter { opened.logs[$0.id] != nil }
        for failure in opened.failures.values {
            logger.error(
                "Failed to open a device; continuing without it until the node restarts",
                metadata: ["error": "\(failure)"])
        }
        let logs = opened.logs
        try rings.now.place(logs, after: before)
        self.clusterID = clusterID
        self.directory = directory
        self.logger = logger
        var all = Open()
        all.add(devices, opened)
        open = Mutex(all)
        let own = NodeWorkers(registry, threads: workers)
        services = StorageServices(
            logs: logs, names: Self.names(devices), rings: rings, times: replication,
            surroundings: StorageServices.Surroundings(
                nodes: nodes, group: group, workers: workers, clock: clock.forStore, tieBreak: tieBreak,
                objectKeys: objectKeys, logger: logger)
        ) { request, call in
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
            devices: Self.audited(all), logger: logger,
            repair: { [services] device, policy, hash in
                services.repair(ObjectKey(policy: policy, hash: hash), on: device)
            })
        registry.add(auditor.control)
        for control in services.controls { registry.add(control) }
    }

    var handler: NodeHandler { services.handler }

    /// The open devices, by id.
    var logs: [UInt16: DeviceLog] { open.withLock { $0.logs } }

    func register(on metrics: MetricsRegistry) throws {
        try registry.register(on: metrics)
        try services.bucketReplication.register(on: metrics)
        try registerAudit(on: metrics)
    }

    /// Adds the counters of devices that have none yet.
    func registerAudit(on metrics: MetricsRegistry) throws { try auditor.register(on: metrics) }

    /// - Returns: see `Updater.start`.
    @discardableResult
    func start() throws -> EventLoopFuture<Void> {
        try auditor.start()
        return services.start()
    }

    /// Commits what is queued and closes the devices. Blocks.
    func close() {
        services.stop()
        registry.stop()
        auditor.stop()
        for log in open.withLock({ Array($0.logs.values) }) { log.close() }
    }

    /// Opens what has come and closes what has gone, so that these devices are served. Blocks.
    ///
    /// - Throws: `CommandError` when a device can't be opened; the others are served all the same.
    func serve(_ devices: [Device]) throws {
        try open.withLock { open in
            let kept = open.devices.filter { devices.contains($0) }
            let gone = open
            open.devices = kept
            open.logs = gone.logs.filter { id, _ in kept.contains { $0.id == id } }
            open.compactors = gone.compactors.filter { open.logs[$0.key] != nil }
            // Nobody may find a device that is being closed.
            use(open)
            for (id, log) in gone.logs where open.logs[id] == nil {
                // One that an operator holds would hold the closing too.
                if let compactor = gone.compactors[id] { registry.remove(compactor) }
                log.close()
            }
            var failure: (any Error)?
            for device in devices where !kept.contains(device) {
                let opened: Opened
                do {
                    // It comes to others that have data.
                    opened = try Self.open(
                        [device], of: directory, clusterID: clusterID, isFounding: false, registry, logger: logger)
                } catch {
                    failure = error
                    continue
                }
                open.add([device], opened)
                use(open)
                logger.notice("Serving a device", metadata: ["device": "\(device.name)", "id": "\(device.id)"])
            }
            if let failure { throw failure }
        }
    }

    private func use(_ open: Open) {
        handler.use(open.logs, names: Self.names(open.devices))
        auditor.use(Self.audited(open))
    }

    private static func audited(_ open: Open) -> [Auditor.Device] {
        open.devices.compactMap { device in
            open.logs[device.id].map { Auditor.Device(id: device.id, name: device.name, log: $0) }
        }
    }

    private static func names(_ devices: [Device]) -> [UInt16: String] {
        Dictionary(uniqueKeysWithValues: devices.map { ($0.id, $0.name) })
    }

    /// A device that has had a disk and lacks its file was emptied, or its disk is not mounted.
    private static func warnOfEmpty(_ devices: [Device], _ disks: DiskRegister, _ logger: Logger) {
        for device in devices where device.isEmpty && disks.knows(device.id) {
            guard MountTable.missingMount(of: device.directory) == nil else { continue }
            logger.warning(
                "A device is empty and is being initialized; is its disk mounted?",
                metadata: ["device": "\(device.name)", "directory": "\(device.directory)"])
        }
    }

    /// Takes over other rings.
    func use(_ new: ClusterRings) throws { try services.use(new, on: open.withLock { $0.logs }) }

    /// Takes over what operators have set.
    func use(_ settings: ClusterSettings, identity: ClusterIdentity) {
        func users() -> UserDirectory? {
            do {
                return try UserDirectory(
                    store: directory.users(identity), clusterKey: identity.accessKey,
                    now: UInt64(WallClock.system.seconds))
            } catch {
                logger.error("Failed to read the users; container sync is stopped", metadata: ["error": "\(error)"])
                return nil
            }
        }
        do throws(SettingError) { services.use(try SettingsInForce(settings).settings, users: users) } catch {
            logger.error(
                "Failed to apply the cluster settings to the workers; keeping the previous ones",
                metadata: ["error": "\(error)"])
        }
    }

    /// Bytes of old segments per second and device. Clients wait for the same commits, and garbage does no harm while more is free than that: then
    /// the pace does not count.
    private static let compactionPace: Int64 = 512 << 10

    /// Opens devices, and notes which disks they are on.
    ///
    /// - Throws: when none can be served, one needs another program, or a new cluster lacks one that it was given.
    private static func open(
        _ devices: [Device], of directory: ClusterDirectory, clusterID: String, isFounding: Bool,
        _ registry: WorkerRegistry, logger: Logger
    ) throws -> Opened {
        let before = try DiskRegister(directory)
        var disks = before
        var opened = try recover(devices, clusterID: clusterID, isFounding: isFounding, registry, logger: logger)
        func drop(_ device: UInt16) {
            // One that an operator holds would hold the closing too.
            if let compactor = opened.compactors.removeValue(forKey: device) { registry.remove(compactor) }
            opened.logs.removeValue(forKey: device)?.close()
        }
        for device in devices {
            do {
                if let log = opened.logs[device.id] { try disks.admit(log, as: device) }
            } catch { opened.fail(device, error) }
            guard opened.failures[device.id] != nil else { continue }
            drop(device.id)
            disks.miss(device.id)
        }
        do {
            if let failure = opened.otherFormat { throw failure }
            if opened.logs.isEmpty || isFounding, let failure = opened.failures.values.first { throw failure }
            if disks != before { try disks.write() }
            return opened
        } catch {
            for device in devices { drop(device.id) }
            throw error
        }
    }

    private static func recover(
        _ devices: [Device], clusterID: String, isFounding: Bool, _ registry: WorkerRegistry, logger: Logger
    ) throws -> Opened {
        let opened = Mutex(Opened())
        var threads: [ServiceThread] = []
        for device in devices {
            let compactor = WorkerControl(name: "compactor-\(device.name)", unit: .bytes, pace: Self.compactionPace)
            registry.add(compactor)
            opened.withLock { $0.compactors[device.id] = compactor }
            var configuration = Configuration()
            configuration.compactionSteering = CompactionSteering(
                begin: { compactor.beginPass(total: $0) }, advance: { compactor.advance($0, isHurried: $1) },
                end: { compactor.endPass() })
            let steered = configuration
            threads.append(
                try ServiceThread(named: "open \(device.name)") {
                    do {
                        if device.isEmpty, let mount = MountTable.missingMount(of: device.directory) {
                            throw CommandError("/etc/fstab has a disk for \(mount), but none is mounted there")
                        }
                        try ClusterDirectory.makeDirectory(device.directory)
                        let log = try DeviceLog.open(
                            directory: device.directory,
                            identity: DeviceIdentity(clusterID: clusterID, deviceID: Int(device.id)),
                            isNewcomer: !isFounding, configuration: steered, logger: logger)
                        opened.withLock { $0.logs[device.id] = log }
                    } catch {
                        opened.withLock { $0.fail(device, error) }
                    }
                })
        }
        for thread in threads { thread.join() }
        return opened.withLock { $0 }
    }

    private static func reason(_ error: any Error) -> String {
        switch error {
        case DeviceLogError.refused(let reason), DeviceLogError.unknownFormat(let reason): reason
        case DeviceLogError.io(let errno): "\(String(cString: strerror(errno))). Is its disk mounted?"
        default: "\(error)"
        }
    }
}
