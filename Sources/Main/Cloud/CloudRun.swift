import SQL
import OperatorTools
import Addressing
import CloudBackups
import ClusterMap
import ControlNode
import Daemon
import Glibc
import Logging
import Membership
import NetworkAgent
import PlatformKit
import ServiceAPI
import Synchronization

/// The OpenStack services of a node with what they stand on: their database, the control plane and the virtual IP.
final class CloudRun: Sendable {
    /// What the node has been told about the services.
    struct Options: Sendable {
        let port: Int
        /// The site's own PostgreSQL, and whether it has had the tables before. Then the store does not wait for it.
        var database: String?
        var isDatabaseKnown = false
        /// False if `--cloud-database sqlite` keeps the cloud on this node.
        var mayGrow = true
        var virtualIP: String?
    }

    /// For so long a node that joins the control plane holds back its ready line.
    private static let joinTime = Duration.seconds(180)

    private let control: ControlPlaneAssembly?
    private let address: VirtualIPAssembly
    private let standIn: CloudStandIn
    private let start = Mutex<CloudStart?>(nil)
    private let tasks = Mutex<[PeriodicTask]>([])

    /// - Parameter password: of the first user.
    init(
        _ options: Options, member: Member, proxy: ProxyAssembly, places: MemberOptions.Places, host: HostStart,
        password: [UInt8], health: HealthMonitor, process: ServerProcess
    ) throws {
        let (logger, group) = (process.logger, process.group)
        let files = try ControlDirectory(member.directory, node: member.map.nodeID, member.identity)
        let listen = MachineAddresses.resolve(places.listen)?.description ?? places.listen
        let control =
            options.database == nil && options.mayGrow
            ? try ControlPlaneAssembly(member, files: files, listen: listen, health: health, logger: logger) {
                AgentOnlyAssembly.isPossible(member.directory, host)
            } : nil
        self.control = control
        address = VirtualIPAssembly(member, proxy: proxy, files: files, health: health, logger: logger)
        let standIn = CloudStandIn(
            listen: places.listen, port: options.port, configuration: proxy.httpConfiguration, health: health,
            group: group, logger: logger)
        self.standIn = standIn
        if control == nil, member.map.map?.node(member.map.nodeID)?.controlRole != nil {
            member.map.propose(.setControlPlane(node: member.map.nodeID, joins: false)) { _ in }
        }
        if let option = options.virtualIP { try VirtualIPAssembly.apply(option: option, of: member) }
        let isJoining = try control?.isInUse == true && !MemberFile.openOrCreate(member.directory).usesControlPlane
        member.calls.own.serve(NodeHealth.call, mayBlock: false) { [self] _ in
            NodeHealth(health.report, cloudPort: opened?.cloud?.port)
        }
        do {
            try startTasks(host.isHypervisor ? [isolationChore(member)] : [], health, logger)
            try health.add([address.portCheck(cloudPort: options.port)])
            let cloud = try CloudStart(
                waits: options.isDatabaseKnown || control?.isInUse == true, health: health, logger: logger,
                standIn: standIn, usesControlPlane: { control?.isInUse == true }
            ) { isLate in
                let host = isLate ? host.unattended : host
                guard control?.leavesServices != true else {
                    standIn.close()
                    return try Self.open(
                        AgentOnlyAssembly(
                            member: member, proxy: proxy, places: places, port: options.port, hostStart: host,
                            password: password, health: health, group: group, logger: logger), health, logger)
                }
                let server = try control?.database() ?? options.database
                do {
                    let tables = CloudTables(directory: member.directory, server: server)
                    try Self.requireRows(tables, member, proxy)
                    let membership = CloudMembership(member, server: server, logger: logger)
                    let database = try membership.join()
                    standIn.close()
                    let cloud = try CloudAssembly(
                        beside: proxy, member: member, places: places, port: options.port, database: server,
                        hostStart: host, health: health, group: group, logger: logger)
                    let checks = cloud.healthChecks
                    let backups: [PeriodicTask]
                    do {
                        try cloud.open(password: password)
                        if let control, let server {
                            try control.record(server)
                        } else {
                            try MemberFile.note(cloudDatabase: server, in: member.directory)
                        }
                        health.watch(cloud.tasks)
                        try health.add(checks)
                        try membership.start(cloud.identity, on: database)
                        backups = try Self.startBackups(of: cloud, tables, proxy, logger)
                        health.watch(backups)
                    } catch {
                        membership.close()
                        cloud.close()
                        throw error
                    }
                    member.share(cloud.tokens)
                    return CloudStart.Opened(cloud: cloud, membership: membership, tasks: backups, healthChecks: checks)
                } catch {
                    if let server { Database.closeAll(at: server) }
                    throw error
                }
            }
            start.withLock { $0 = cloud }
        } catch {
            close()
            throw error
        }
        let deadline = ContinuousClock.now + Self.joinTime
        while isJoining, dashboardURL == nil || control?.isComplete == false, ContinuousClock.now < deadline,
            !process.isAskedToStop
        {
            usleep(100_000)
        }
    }

    /// `nil` while the services wait for their database.
    var dashboardURL: String? {
        opened.flatMap { $0.cloud?.clientSettings ?? $0.agentOnly?.clientSettings }?.dashboardURL
    }

    private var opened: CloudStart.Opened? { start.withLock { $0 }?.opened }

    private static func open(_ agent: AgentOnlyAssembly, _ health: HealthMonitor, _ logger: Logger) throws
        -> CloudStart.Opened
    {
        do {
            let checks = [
                agent.healthCheck, agent.host.proxy.cloudStores.healthCheck(of: agent.host.member.map.nodeID),
            ]
            let tasks = try agent.chores.start(logger: logger)
            health.watch(tasks)
            try health.add(checks)
            return CloudStart.Opened(agentOnly: agent, tasks: tasks, healthChecks: checks)
        } catch {
            agent.close()
            throw error
        }
    }

    /// Hands the virtual IP over first, and the database last.
    func close() {
        for task in tasks.withLock({ $0 }) { task.stop() }
        address.close()
        start.withLock { $0 }?.close()
        standIn.close()
        control?.close()
    }

    /// On an empty database the services would take every guest off its networks, so they wait for a restore.
    private static func requireRows(_ tables: CloudTables, _ member: Member, _ proxy: ProxyAssembly) throws {
        guard try MemberFile.openOrCreate(member.directory).cloudDatabase != nil, proxy.cloudBackupDays != 0,
            try tables.isEmptyServer()
        else { return }
        do { guard try !proxy.cloudStores.archive().names().isEmpty else { return } } catch {
            throw CloudStart.NotYet(
                reason: "the database is empty, and its backups cannot be listed: \(error)", waits: true)
        }
        throw CloudStart.NotYet(
            reason: "the database is empty, but the store has backups of it. Run `ringfort cloud restore latest`, or "
                + "start an empty cloud with `ringfort settings set cloud.backup-days 0`", waits: true)
    }

    private static func startBackups(
        of cloud: CloudAssembly, _ tables: CloudTables, _ proxy: ProxyAssembly, _ logger: Logger
    ) throws -> [PeriodicTask] {
        let schedule = BackupSchedule(
            world: .system(clock: proxy.clock.forServices), days: { proxy.cloudBackupDays },
            changeMark: { try cloud.changeMark() },
            backups: { try tables.backups(in: proxy.cloudStores, clock: proxy.clock.forServices) })
        return try [schedule.chore].start(logger: logger)
    }

    /// The compute agent isolates a cut-off host's guests, but it cannot start without the database.
    private func isolationChore(_ member: Member) -> Chore {
        let cluster = MapClusterView(member: member)
        return Chore("host-isolation", everySeconds: 3) { [self] _ in
            func isWaiting() -> Bool {
                start.withLock { $0 }.map { $0.opened.map { $0.agentOnly?.host.hasAgent == false } ?? true } ?? false
            }
            guard isWaiting(), cluster.canDeclareHostsLost, cluster.isCutOff(), isWaiting() else { return }
            try HostCommand.hostSwitch(of: member.directory).takeGuestLinksDown()
        }
    }

    private func startTasks(_ more: [Chore], _ health: HealthMonitor, _ logger: Logger) throws {
        let chores =
            more + [
                Chore("control-plane", everySeconds: 1) { [self] _ in try control?.run(start.withLock { $0 }) },
                Chore("virtual-ip", everySeconds: 1) { [self] _ in
                    address.run { address in
                        try standIn.listen(onVirtualIP: address)
                        try opened?.cloud?.listen(onVirtualIP: address)
                    }
                },
            ]
        let started = try chores.start(logger: logger)
        tasks.withLock { $0 = started }
        health.watch(started)
        try health.add([address.healthCheck, address.holderCheck])
    }
}

extension ControlDirectory {
    init(_ directory: ClusterDirectory, node: String, _ identity: ClusterIdentity) throws {
        self.init(
            in: try directory.resolvedPath(), nodeID: node, clusterKey: identity.accessKey,
            clusterID: identity.clusterID)
    }
}

extension ClusterDirectory {
    /// The absolute path without symbolic links, for other programs.
    func resolvedPath() throws -> String {
        guard let text = realpath(path, nil) else { throw FileError(operation: "resolve", path: path, code: errno) }
        defer { free(text) }
        return String(cString: text)
    }
}
