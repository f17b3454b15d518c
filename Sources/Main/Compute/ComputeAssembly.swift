import Compute
import ComputeHost
import Daemon
import HostAgent
import HostNetwork
import Hypervisor
import JSON
import Messaging
import Metering
import PlatformKit
import ServiceAPI

/// The compute service with its own threads, and on a hypervisor the agent of that host.
final class ComputeAssembly: ServiceAssembly, ConsoleTokenIssuer {
    static let database = "compute"
    /// Where agents take commands if there is a broker. Each serves it under the name of its host.
    private static let topic = Topic("ringfort", "compute-agent")

    let services: [Service]
    let catalog = [CatalogEntry(type: "compute", name: "nova", path: "/compute/v2.1")]
    let tasks: [PeriodicTask]
    private let compute: ComputeService
    private let hypervisor: HypervisorStart
    private let requests = WorkerPool(named: "compute", threads: 8)
    private let jobs: Turns

    init(_ context: ServiceContext) throws {
        let (jobs, events) = (try Turns(named: "compute job"), context.events)
        var opened: ComputeService?
        hypervisor = context.hypervisor
        do {
            let credentials = try context.directory.open().wireCredentials()
            let (channel, hosts) = (GuestChannel(credentials: credentials), AgentChannel(credentials: credentials))
            let agents: ComputeConfiguration.Agents = { command, host, address in
                guard events.hasBroker else { return try hosts.send(command, to: address) }
                let call = MethodCall("run", [JSONMember("command", command)])
                return try events.bus.call(Self.topic, server: host, call, within: .seconds(10))
            }
            let configuration = ComputeConfiguration(
                database: context.database(Self.database), nodeID: context.nodeID, hostName: context.host.name,
                address: context.address, clusterKey: try context.directory.open().accessKey,
                channel: { try channel.exchange($0, with: $1, at: $2, seconds: $3) },
                service: { context.service($0) }, caller: context.caller, agents: agents, cluster: context.cluster,
                publish: events.publish, work: { jobs.submit(for: $0, $1) }, world: context.world)
            let compute = try ComputeService(configuration, logger: context.logger)
            opened = compute
            // Before the jobs go on, which would find their host down.
            if context.hostStart.runsServers { try Self.startHypervisor(for: compute, context) }
            try requests.start()
            tasks = try compute.startTasks()
            (self.compute, self.jobs) = (compute, jobs)
        } catch {
            jobs.close()
            context.hypervisor.close()
            opened?.close()
            throw error
        }
        var service = compute.service
        (service.workers, service.formerCaller) = (requests, context.formerCaller)
        services = [service]
    }

    private static func startHypervisor(for compute: ComputeService, _ context: ServiceContext) throws {
        context.hypervisor.add { cleanups in
            guard let driver = try HypervisorAssembly.makeDriver(context) else { return }
            let agent = HostAgent(
                name: context.host.name, driver: driver, control: compute.controlPlane, cluster: context.cluster,
                world: context.world,
                logger: context.logger
            ) { [directory = context.directory] in HostRemoveGuestCommand.takeRequest(for: $0, in: directory) }
            cleanups.append {
                compute.use(agent: nil)
                agent.close()
            }
            try agent.open()
            compute.use { agent.handle($0) }
            let chores = agent.chores + compute.hostChores + (context.isShared ? [compute.metadataChore] : [])
            let tasks = try chores.start(logger: context.logger)
            cleanups.append { for task in tasks { task.stop() } }
            (driver as? LibvirtDriver)?.serveCommands { compute.receive(command: $0) }
            let endpoint = Endpoint(version: "1.0") { compute.receive(command: $0["command"]) }
            let servers = try context.events.serve(topic, as: context.host.name, threads: 8, [endpoint])
            cleanups.append { for server in servers { server.close() } }
            context.hostNetwork?.serveMetadata { compute.metadata(for: $0) }
            let sampler = try context.metering?.startSampling(driver)
            cleanups.append { sampler?.stop() }
            context.health.watch(tasks + [sampler].compactMap { $0 })
            let checks = (driver as? LibvirtDriver)?.healthChecks(isTypeChosen: context.host.virtType != nil)
            try context.watch((checks ?? []) + [agent.healthCheck], until: &cleanups)
        }
        // Without its database the host stays up only until its last heartbeat expires.
        let markDown: @Sendable () -> Void = { try? compute.markHostDown() }
        guard context.hostStart.isNew else { return try context.hypervisor.run(isMistake: nil, onFailure: markDown) }
        try VolumeCommand.reportingFaults {
            try context.hypervisor.run(isMistake: { !LibvirtDriver.isHostFailure($0) }, onFailure: markDown)
        }
    }

    var healthChecks: [HealthCheck] { compute.healthChecks }

    func changeMark() throws -> String { try compute.changeMark() }

    func consoleTarget(token: String) throws -> ConsoleTarget? { try compute.consoleTarget(token: token) }

    /// Guests keep running. Operations stop after their current step, and go on after the next start or on another node.
    func close() {
        for task in tasks { task.stop() }
        requests.close()
        jobs.close()
        hypervisor.close()
        compute.close()
    }
}
