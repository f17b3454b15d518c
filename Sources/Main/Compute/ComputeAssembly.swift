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

    init(_ context: ServiceContext, parts: Parts) throws {
        let afterJobs = parts.reserve()
        // Operations stop after their current step, and go on after the next start or on another node.
        let jobs = try parts.start("jobs", turnsNamed: "compute job")
        let compute = try afterJobs.start("service") {
            try ComputeService(Self.configuration(context, jobs: jobs), logger: context.logger)
        } stop: {
            $0.close()
        }
        self.compute = compute
        // Before the jobs go on, which would find their host down.
        let heartbeats = ComputeDesk(compute, context).serve()
        try context.machine.start(parts: afterJobs) { try Self.use($0, for: compute, context, &$1) }
        let requests = try parts.start("requests", pool: WorkerPool(named: "compute", threads: 8))
        tasks = try parts.startTasks {
            try (compute.chores() + (context.isShared ? [heartbeats] : [])).start(logger: context.logger)
        }
        var service = compute.service
        service.workers = requests
        service.formerCaller = context.formerCaller
        services = [service]
    }

    private static func configuration(_ context: ServiceContext, jobs: Turns) throws -> ComputeConfiguration {
        let events = context.events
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
        return ComputeConfiguration(
            database: context.database(Self.database), nodeID: context.nodeID, hostName: context.host.name,
            address: context.address, clusterKey: try context.directory.open().accessKey,
            channel: { try channel.exchange($0, with: $1, at: $2, seconds: $3) },
            service: { context.service($0) }, caller: context.caller, agents: agents, cluster: context.cluster,
            publish: events.publish, work: { jobs.submit(for: $0, $1) }, world: context.world)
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

    var holdings: ProjectHoldings { compute.holdings }
    var healthChecks: [HealthCheck] { compute.healthChecks }

    func changeMark() throws -> String { try compute.changeMark() }

    func consoleTarget(token: String) throws -> ConsoleTarget? { try compute.consoleTarget(token: token) }
}
