import Membership
import ComputeHost
import Daemon
import Glibc
import HostAgent
import HostNetwork
import Hypervisor
import Logging
import NetworkAgent
import PlatformKit
import ServiceAPI
import StorageWire
import Synchronization
import VolumeExport

/// What a node with a cloud port does for its own machine: the exports' socket and, on a hypervisor, its agents.
///
/// It reaches the services only through its `ServiceLink`.
package final class HostAssembly: Sendable {
    /// Lets the services of this process give commands to the agent, for as long as that runs.
    typealias AgentUse = @Sendable (HostAgent, _ until: inout [HypervisorStart.Cleanup]) throws -> Void

    struct State {
        var settings: HostSettings
        var exports: ExportListener?
        var network: NetworkAgent?
        var witness: WitnessAgent?
        var hasAgent = false
        var cleanups: [HypervisorStart.Cleanup] = []
    }

    let member: Member
    let proxy: ProxyAssembly
    let hostStart: HostStart
    let link: ServiceLink
    let health: HealthMonitor
    let world: World
    let logger: Logger
    /// Whether the tables are on PostgreSQL, which can be down while this host is up.
    let isShared: Bool
    let steps: HypervisorStart
    let state: Mutex<State>

    /// - Parameter services: those of this process, if it runs any.
    init(
        member: Member, proxy: ProxyAssembly, address: String, hostStart: HostStart, services: CallTable?,
        isShared: Bool,
        health: HealthMonitor, world: World, logger: Logger
    ) throws {
        self.member = member
        self.proxy = proxy
        self.hostStart = hostStart
        self.isShared = isShared
        self.health = health
        self.world = world
        self.logger = logger
        let settings = try hostStart.settings()
        state = Mutex(State(settings: settings))
        link = ServiceLink(
            HostIdentity(name: settings.name, nodeID: member.map.nodeID, address: address),
            member: member.context, local: services)
        steps = HypervisorStart(monitor: health, logger: logger)
    }

    var settings: HostSettings { state.withLock { $0.settings } }
    /// Whether the compute agent runs, which takes the guests off the network when the host is cut off.
    var hasAgent: Bool { state.withLock { $0.hasAgent } }

    /// Where this node reaches OVN's databases at the moment, if it does.
    var databases: OVNDatabases? {
        state.withLock { $0.network?.databases ?? $0.witness?.databases ?? $0.settings.siteDatabases }
    }

    /// Returns after the hypervisor's first attempt to start.
    func start(parts: Parts, use: @escaping AgentUse = { _, _ in }) throws {
        try parts.onStop("host", close)
        listenForExports()
        try hostStart.isHypervisor ? addNetworkSteps() : startWitness()
        guard hostStart.runsServers else { return }
        steps.add { [self] in try startAgent(use, &$0) }
        // Without its database the host stays up only until its last heartbeat expires.
        let markDown: @Sendable () -> Void = { [link] in _ = try? link.ask(HostCalls.markDown, Nothing()) }
        guard hostStart.isNew else { return try steps.run(isMistake: nil, onFailure: markDown) }
        try CommandError.reportingFaults {
            try steps.run(isMistake: { !LibvirtDriver.isHostFailure($0) }, onFailure: markDown)
        }
    }

    /// Guests keep running.
    private func close() {
        steps.close()
        let (exports, cleanups) = state.withLock { ($0.exports.take(), exchange(&$0.cleanups, with: [])) }
        for cleanup in cleanups.reversed() { cleanup() }
        exports?.close()
        unlink(member.directory.file(FolderSocket.storageName))
    }

    /// Starts chores and checks, for as long as a part of the host runs.
    func run(_ chores: [Chore], _ checks: [HealthCheck], until cleanups: inout [HypervisorStart.Cleanup]) throws {
        let tasks = try chores.start(logger: logger)
        cleanups.append { for task in tasks { task.stop() } }
        health.watch(tasks)
        cleanups.append { [health] in health.remove(checks) }
        try health.add(checks)
    }

    /// Without the socket, exports work as they do while the node is down.
    private func listenForExports() {
        do {
            let listener = try ExportListener(in: member.directory) { [link] in try link.ask(HostCalls.export, $0) }
            state.withLock { $0.exports = listener }
            try member.listenLocally()
        } catch { logger.error("Failed to listen for volume exports", metadata: ["error": "\(error)"]) }
    }

    private func startAgent(_ use: AgentUse, _ cleanups: inout [HypervisorStart.Cleanup]) throws {
        let driver = try HypervisorAssembly.makeDriver(for: self)
        let agent = HostAgent(
            name: link.host.name, driver: driver, control: link, cluster: MapClusterView(member: member), world: world,
            logger: logger
        ) { [directory = member.directory] in HostRemoveGuestCommand.takeRequest(for: $0, in: directory) }
        cleanups.append(agent.close)
        try agent.open()
        driver.serveCommands { agent.receive(command: $0) }
        try use(agent, &cleanups)
        let chores = [
            driver.watchdog, driver.exportWatchdog,
            Chore("compute-addresses", everySeconds: 60) { [link] _ in
                try link.ask(HostCalls.refreshAddresses, Nothing())
            },
            Chore("guest-sampler", everySeconds: UInt64(MeteringAssembly.interval)) { [self] in
                try sample(driver, goesOn: $0)
            },
        ]
        let checks = driver.healthChecks(isTypeChosen: settings.virtType != nil) + [agent.healthCheck]
        try run(agent.chores + chores, checks, until: &cleanups)
        state.withLock { $0.hasAgent = true }
    }

    private func sample(_ driver: any HypervisorDriver, goesOn: () -> Bool) throws {
        var failure: (any Error)?
        for id in try driver.guests().keys where goesOn() {
            do {
                try link.ask(HostCalls.sample, .init(server: id, statistics: driver.statistics(of: id)))
            } catch HypervisorError.wrongState, HypervisorError.noSuchGuest {
                continue
            } catch {
                failure = error
            }
        }
        if let failure { throw failure }
    }
}
