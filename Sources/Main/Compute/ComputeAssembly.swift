import Compute
import ComputeHost
import Daemon
import HostAgent
import Hypervisor
import JSON
import Messaging
import PlatformKit
import ServiceAPI

/// The compute service with its own threads. It also starts the node's own host.
final class ComputeAssembly: ServiceAssembly, ConsoleTokenIssuer {
    static let database = "compute"
    /// Where agents take commands if there is a broker. Each serves it under the name of its host.
    private static let topic = Topic("ringfort", "compute-agent")

    let services: [Service]
    let catalog = [CatalogEntry(type: "compute", name: "nova", path: "/compute/v2.1")]
    let tasks: [PeriodicTask]
    private let compute: ComputeService
    private let machine: HostAssembly
    private let requests = WorkerPool(named: "compute", threads: 8)
    private let jobs: Turns

    init(_ context: ServiceContext) throws {
        let (jobs, events) = (try Turns(named: "compute job"), context.events)
        var opened: ComputeService?
        machine = context.machine
        do {
            let credentials = try context.directory.open().wireCredentials()
            let (channel, hosts) = (GuestChannel(credentials: credentials), AgentChannel(credentials: credentials))
            let agents: ComputeConfiguration.Agents = { command, host, address in
                // Hypervisors beyond the control nodes have no connection to the broker.
                guard events.hasBroker, !context.cluster.hasAgentOnlyNodes else {
                    return try hosts.send(command, to: address)
                }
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
            let heartbeats = ComputeDesk(compute, context).serve()
            try context.machine.start { try Self.use($0, for: compute, context, &$1) }
            try requests.start()
            tasks = try (compute.chores() + (context.isShared ? [heartbeats] : [])).start(logger: context.logger)
            (self.compute, self.jobs) = (compute, jobs)
        } catch {
            jobs.close()
            context.machine.close()
            opened?.close()
            throw error
        }
        var service = compute.service
        (service.workers, service.formerCaller) = (requests, context.formerCaller)
        services = [service]
    }

    private static func use(
        _ agent: HostAgent, for compute: ComputeService, _ context: ServiceContext,
        _ cleanups: inout [HypervisorStart.Cleanup]
    ) throws {
        compute.use { agent.handle($0) }
        cleanups.append { compute.use(agent: nil) }
        let endpoint = Endpoint(version: "1.0") { agent.receive(command: $0["command"]) }
        let servers = try context.events.serve(topic, as: context.host.name, threads: 8, [endpoint])
        cleanups.append { for server in servers { server.close() } }
    }

    var healthChecks: [HealthCheck] { compute.healthChecks }

    func changeMark() throws -> String { try compute.changeMark() }

    func consoleTarget(token: String) throws -> ConsoleTarget? { try compute.consoleTarget(token: token) }

    /// Guests keep running. Operations stop after their current step, and go on after the next start or on another node.
    func close() {
        for task in tasks { task.stop() }
        requests.close()
        jobs.close()
        machine.close()
        compute.close()
    }
}
