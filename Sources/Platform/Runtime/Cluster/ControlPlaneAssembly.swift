import ClusterMap
import ControlNode
import Daemon
import Glibc
import Logging
import Membership
import PlatformKit
import SQL
import Synchronization

/// Connects a node to the PostgreSQL that the cluster runs itself, and moves a cloud of one node there when it grows.
///
/// The node's `member.json` decides where its rows are. A move that ends before that is written has changed nothing.
package final class ControlPlaneAssembly: Sendable {
    private struct State {
        /// Whether the services' tables are in that database.
        var isInUse: Bool
        var supervisor: ControlSupervisor?
        var tasks: [PeriodicTask] = []
        /// The address with which the services were opened, and the one that has the current control nodes.
        var openedURL, currentURL: String?
        /// Since when fewer than three nodes have been members.
        var vacantSince: ContinuousClock.Instant?
        var failedMove: (time: ContinuousClock.Instant, error: CommandError)?
    }

    /// After a move that has failed. Each attempt interrupts the APIs.
    private static let movePause = Duration.seconds(60)

    /// For each client that comes before this one when a member's place is free.
    private static let turnTime = Duration.seconds(5)

    private let member: Member
    private let mayLeaveServices: @Sendable () -> Bool
    private let files: ControlDirectory
    private let listen: String
    private let health: HealthMonitor
    private let logger: Logger
    private let state: Mutex<State>

    /// For a node that has been given no database. Throws if it has to join the control plane and cannot.
    init(
        _ member: Member, files: ControlDirectory, listen: String, health: HealthMonitor, logger: Logger,
        mayLeaveServices: @escaping @Sendable () -> Bool
    ) throws {
        self.mayLeaveServices = mayLeaveServices
        self.member = member
        self.files = files
        self.listen = listen
        self.health = health
        self.logger = logger
        let file = try MemberFile.openOrCreate(member.directory)
        let others = member.map.map?.cloudNodes(except: file.node) ?? []
        let isEstablished = others.contains { $0.controlRole != nil && $0.cloudDatabase != .sqlite }
        let hasRows = access(CloudFiles.database(of: "identity", member.directory, server: nil), F_OK) == 0
        // With a role, the rows are from before the move: the data directory has been restored.
        let joins =
            hasRows
            ? isEstablished && member.map.map?.node(file.node)?.controlRole != nil
            : isEstablished || others.map(\.cloudDatabase) == [.sqlite]
        state = Mutex(State(isInUse: file.usesControlPlane || joins))
        MapClusterView(member: member).serveProbes()
        ControlCalls.serve(on: member.context, files: files) { [weak self] in
            self?.state.withLock { $0.supervisor }
        }
        // A service's store has to keep serving; `doctor` then names the packages.
        guard joins, !file.usesControlPlane, CommandEnvironment.isTyped(anyOf: CloudOptions.self) else { return }
        do { try checkRequirements() } catch {
            if !hasRows { try CloudMembership.forgetPort(in: member.directory) }
            throw CommandError("node \(others.first?.name ?? "") already runs the OpenStack services, and \(error)")
        }
    }

    var isInUse: Bool { state.withLock { $0.isInUse } }

    /// Whether this node is a hypervisor beyond the control nodes, and runs no services.
    var leavesServices: Bool {
        guard isInUse, let map = member.map.map, let own = map.node(member.map.nodeID) else {
            return false
        }
        let isClient = own.controlRole.map { $0 == .client } ?? (map.controlMembers.count == ControlRole.maxMembers)
        return isClient && mayLeaveServices()
    }

    /// Whether the control plane has all that it should have, so that a node that joins need wait no longer.
    package var isComplete: Bool { state.withLock { $0.supervisor }?.isComplete ?? true }

    private var plan: ControlPlan {
        let (map, id) = (member.map.map, member.map.nodeID)
        let nodes = map?.nodes ?? []
        let isEstablished = nodes.contains { $0.controlRole != nil && ($0.cloudDatabase ?? .sqlite) != .sqlite }
        let members = (map?.controlMembers ?? []).map {
            ControlMember(id: $0.id, name: $0.name, host: $0.host, storagePort: $0.storagePort)
        }
        return ControlPlan(
            members: members, isFounder: !isInUse && !isEstablished || files.isAskedToFound,
            isEstablished: isEstablished,
            handsOver: map?.node(id)?.isInMaintenance == true || files.isNearlyFull)
    }

    /// The address for the services; `nil` while their tables are in files.
    package func database() throws -> String? {
        guard isInUse else { return nil }
        let plan = plan
        if member.map.map?.node(member.map.nodeID)?.controlRole == nil {
            do { try checkRequirements() } catch { throw CloudStart.NotYet(reason: "\(error)") }
        }
        guard try plan.isEstablished || MemberFile.openOrCreate(member.directory).usesControlPlane,
            !plan.members.isEmpty
        else {
            let founder = member.map.map?.cloudNodes(except: member.map.nodeID).first?.name ?? ""
            throw CloudStart.NotYet(
                reason: "node \(founder) has yet to move its rows to PostgreSQL. If that takes minutes, run "
                    + "`ringfort doctor` there")
        }
        try files.prepare()
        try archiveFiles()
        let url = files.databaseURL(plan.members)
        // An earlier use of this address may have been redirected.
        try Database.redirect(url, toHostsOf: url)
        state.withLock { ($0.openedURL, $0.currentURL) = (url, url) }
        return url
    }

    /// To be called every second.
    package func run(_ cloud: CloudStart?) throws {
        guard let map = member.map.map, let own = map.node(member.map.nodeID) else { return }
        let isAskedToGrow = own.controlRole != nil && map.nodes.count(where: { $0.controlRole != nil }) > 1
        if !isInUse, own.controlRole != nil, plan.isEstablished {
            // The data directory is from before the move, and the node has only now heard of that.
            try cloud?.whileClosed { state.withLock { $0.isInUse = true } }
        }
        guard isInUse || isAskedToGrow && plan.isFounder else { return }
        if isInUse {
            let leaves = leavesServices
            if let opened = cloud?.opened, (opened.agentOnly != nil) != leaves {
                logger.notice(
                    "\(leaves ? "Leaving the OpenStack services to the control nodes" : "Starting the OpenStack services")"
                )
                try cloud?.whileClosed {}
            }
            guard !leaves else {
                try stopSupervisor()
                return try takeRole(own, map)
            }
        }
        let supervisor = try startSupervisor()
        health.outage = health.report.cloud?.ready == true ? nil : supervisor.outage
        guard isInUse else {
            try checkRequirements()
            if supervisor.hasPrimary, let cloud { try grow(cloud) }
            return
        }
        try takeRole(own, map)
        try followMembers()
        // Patroni creates the database a moment after its server has started.
        if files.isAskedToFound, supervisor.hasPrimary,
            (try? Database.hasTables(at: files.databaseURL(plan.members))) != nil
        {
            files.endFounding()
        }
    }

    private func takeRole(_ own: MapNode, _ map: ClusterMap) throws {
        let since = state.withLock { state in
            state.vacantSince = map.controlMembers.count < ControlRole.maxMembers ? state.vacantSince ?? .now : nil
            return state.vacantSince
        }
        if own.controlRole != nil {
            guard own.controlRole == .client, let since else { return }
            let candidates = map.controlCandidates
            guard since.duration(to: .now) >= Self.turnTime * (candidates.firstIndex(of: own) ?? candidates.count)
            else { return }
        }
        try checkRequirements()
        _ = try MapChanger(member.map).change(.setControlPlane(node: own.id, joins: true))
    }

    /// For a command: has the running node create an empty database, after all control nodes have lost theirs.
    package static func createAgain(_ options: RunningStoreOptions, _ tables: CloudTables) throws {
        let (map, member) = (try options.ask { try $0.map() }, try MemberFile.openOrCreate(tables.directory))
        guard member.usesControlPlane, map.controlMembers.contains(where: { $0.id == member.node }) else {
            throw CommandError("--new-database is for a control node of the cluster's own PostgreSQL")
        }
        let files = try ControlDirectory(tables.directory, node: member.node, tables.directory.open())
        let others = map.controlMembers.filter { $0.id != member.node }
        try files.askToFound(
            beside: others.map { ControlMember(id: $0.id, name: $0.name, host: $0.host, storagePort: $0.storagePort) })
        let deadline = ContinuousClock.now + .seconds(180)
        while files.isAskedToFound {
            guard ContinuousClock.now < deadline else {
                throw CommandError("the new database has not started. Run `ringfort doctor`, then repeat the command")
            }
            usleep(200_000)
        }
    }

    /// Call it after the services have closed.
    package func close() {
        let (tasks, supervisor) = state.withLock { ($0.tasks, $0.supervisor) }
        for task in tasks { task.stop() }
        supervisor?.close()
    }

    private func checkRequirements() throws {
        try ControlSupervisor.checkRequirements()
        guard member.storagePort + ControlMember.portCount <= 65_535 else {
            throw CommandError("a control node uses the four ports after --storage-port, so that must be lower")
        }
    }

    private func startSupervisor() throws -> ControlSupervisor {
        if let supervisor = state.withLock({ $0.supervisor }) { return supervisor }
        let supervisor = try ControlSupervisor(
            files, nodeID: member.map.nodeID, listen: listen, addresses: { MachineAddresses.all }, logger: logger,
            plan: { [unowned self] in plan },
            follow: { [unowned self] primary in
                guard let url = state.withLock({ $0.openedURL }) else { return }
                try Database.follow(primary.map { ($0.host, $0.databasePort) }, at: url)
            })
        let spreading = ControlCalls.spreading(member.context, supervisor, logger)
        let tasks = try (supervisor.chores + [spreading]).start(logger: logger)
        state.withLock { ($0.supervisor, $0.tasks) = (supervisor, tasks) }
        health.watch(tasks)
        try health.add([supervisor.healthCheck])
        return supervisor
    }

    private func stopSupervisor() throws {
        guard let supervisor = state.withLock({ $0.supervisor }) else { return }
        for task in state.withLock({ exchange(&$0.tasks, with: []) }) { task.stop() }
        health.remove([supervisor.healthCheck])
        health.outage = nil
        try supervisor.retire()
        state.withLock { ($0.supervisor, $0.openedURL) = (nil, nil) }
    }

    private func followMembers() throws {
        let members = plan.members
        let url = files.databaseURL(members)
        let (opened, current) = state.withLock { ($0.openedURL, $0.currentURL) }
        guard let opened, !members.isEmpty else { return }
        if url != current { try Database.redirect(opened, toHostsOf: url) }
        state.withLock { $0.currentURL = url }
        let file = try MemberFile.openOrCreate(member.directory)
        if file.usesControlPlane, !file.isAgentOnly, file.cloudDatabase != url { try record(url) }
    }

    /// From then on the node starts on the control plane, and commands find the database.
    package func record(_ url: String) throws {
        try state.withLock { state in
            var file = try MemberFile.openOrCreate(member.directory)
            file.cloudDatabase = url
            file.usesControlPlane = true
            try file.write(to: member.directory)
            state.isInUse = true
        }
    }

    // MARK: Growing

    private func grow(_ cloud: CloudStart) throws {
        let url = files.databaseURL(plan.members)
        // Before the APIs pause: Patroni creates the database a moment after its server has started.
        _ = try Database.hasTables(at: url)
        if let (time, error) = state.withLock({ $0.failedMove }), time.duration(to: .now) < Self.movePause {
            throw error
        }
        logger.notice("Moving the cloud's rows from SQLite to PostgreSQL; the APIs pause, and guests keep running")
        do { try move(to: url, cloud) } catch {
            let failure = CommandError(
                "the cloud's rows could not be moved to PostgreSQL, and stay in SQLite: \(error)")
            state.withLock { $0.failedMove = (.now, failure) }
            throw failure
        }
    }

    private func move(to url: String, _ cloud: CloudStart) throws {
        try cloud.whileClosed {
            // What an interrupted move has left is out of date.
            for schema in try DatabaseBackup.serviceSchemas(at: url) {
                try Database.dropTables(at: CloudFiles.database(of: schema, member.directory, server: url))
            }
            try CloudAssembly.moveTables(member.directory, to: url)
            try record(url)
        }
    }

    private func databaseFiles() throws -> [String] {
        let folder = CloudFiles.directory(member.directory)
        guard access(folder, F_OK) == 0 else { return [] }
        return try DirectoryListing.names(in: folder).filter { name in
            [".db", ".db-wal", ".db-shm"].contains { name.hasSuffix($0) }
        }
    }

    /// Puts the SQLite files where nothing imports them again.
    private func archiveFiles() throws {
        let folder = CloudFiles.directory(member.directory)
        for name in try databaseFiles() {
            mkdir("\(folder)/sqlite", 0o700)
            let isMoved = rename("\(folder)/\(name)", "\(folder)/sqlite/\(name)") == 0
            // SQLite removes its other files when the last connection closes, which may be now.
            guard isMoved || errno == ENOENT && !name.hasSuffix(".db") else {
                throw FileError(operation: "move", path: "\(folder)/\(name)", code: errno)
            }
        }
    }
}
