package import CloudBackups
import CloudCommands
import Compute
import ComputeHost
import Daemon
package import HTTPServer
import HostAgent
import Hypervisor
import JSON
import Membership
import Messaging
package import PlatformKit
import ServiceAPI

/// The compute service with its own threads. It also starts the node's own host.
package final class ComputeAssembly: ServiceAssembly {
    package static let name = "compute"
    package static var commands: ServiceCommands { ServiceCommands(use: serverCommands) }
    static let database = "compute"

    package let services: [Service]
    package let catalog = [ServiceEndpoint(type: "compute", name: "nova", path: "/compute/v2.1")]
    package let tasks: [PeriodicTask]
    private let compute: ComputeService

    package static func state(in tables: CloudTables, stores: CloudTables.Stores?) -> [CloudBackups.Service] {
        [tables.database(database, ComputeService.tables.keeping(ComputeService.revocations))]
    }

    package init(_ context: ServiceContext, parts: Parts) throws {
        let broker = try parts.start("command broker") {
            try Self.commandBroker(context)
        } stop: {
            $0.close()
        }
        let afterJobs = parts.reserve()
        // Operations stop after their current step, and go on after the next start or on another node.
        let jobs = try parts.start("jobs", turnsNamed: "compute job")
        let compute = try afterJobs.start("service") {
            try ComputeService(Self.configuration(context, jobs: jobs, broker), logger: context.logger)
        } stop: {
            $0.close()
        }
        self.compute = compute
        // Before the jobs go on, which would find their host down.
        let heartbeats = try ComputeDesk(compute, context).serve()
        try context.require(HostAssembly.self).start(parts: afterJobs) {
            try Self.use($0, for: compute, context, broker, &$1)
        }
        let requests = try parts.start("requests", pool: WorkerPool(named: "compute", threads: 8))
        tasks = try parts.startTasks {
            try (compute.chores() + (context.isShared ? [heartbeats] : [])).start(logger: context.logger)
        }
        var service = compute.service
        service.workers = requests
        service.formerCaller = context.formerCaller
        services = [service]
    }

    private static func commandBroker(_ context: ServiceContext) throws -> CommandBroker {
        let (proxy, cluster, map) = (context.proxy, context.cluster, context.member.map)
        return try CommandBroker(
            logger: context.logger, broker: { proxy.cloudBroker }, queues: { proxy.cloudBrokerQueues }
        ) {
            CommandBroker.Policy(
                isRequested: proxy.cloudBrokerCarriesCommands,
                hasAgentOnlyNodes: cluster.hasAgentOnlyNodes, hasRelease1Nodes: map.formats < .release1Point1)
        }
    }

    private static func configuration(_ context: ServiceContext, jobs: Turns, _ broker: CommandBroker) throws
        -> ComputeConfiguration
    {
        let credentials = try context.directory.open().wireCredentials()
        let (channel, hosts) = (GuestChannel(credentials: credentials), AgentChannel(credentials: credentials))
        let agents: ComputeConfiguration.Agents = { command, host, address in
            if let response = try broker.send(command, to: host) { return response }
            return try hosts.send(command, to: address)
        }
        return ComputeConfiguration(
            database: context.database(Self.database), nodeID: context.nodeID, hostName: context.hostName,
            address: context.address, clusterKey: try context.directory.open().accessKey,
            channel: { try channel.exchange($0, with: $1, at: $2, seconds: $3) },
            service: { context.service($0) }, caller: context.caller, agents: agents, cluster: context.cluster,
            publish: context.events.publish, work: { jobs.submit(for: $0, $1) }, world: context.world)
    }

    private static func use(
        _ agent: HostAgent, for compute: ComputeService, _ context: ServiceContext, _ broker: CommandBroker,
        _ cleanups: inout [HypervisorStart.Cleanup]
    ) throws {
        compute.use { agent.handle($0) }
        cleanups.append { compute.use(agent: nil) }
        let server = try broker.serve(as: context.hostName) { agent.receive(command: $0) }
        cleanups.append { server.close() }
    }

    package var holdings: ProjectHoldings { compute.holdings }
    package var healthChecks: [HealthCheck] { compute.healthChecks }

    /// The servers of all projects whose guests do not work, or may not.
    var conditions: @Sendable () throws -> [ServerID: GuestCondition] { { [compute] in try compute.conditions() } }

    package func hasCloudSchedule() throws -> Bool { try compute.hasCloudSchedule() }

    package func changeMark() throws -> String { try compute.changeMark() }

    /// Adds `/console`.
    package func extend(_ application: any HTTPApplication, _ context: ServiceContext) throws -> any HTTPApplication {
        ConsoleRelay(
            before: application, credentials: try context.directory.open().wireCredentials(), workers: context.workers,
            logger: context.logger
        ) { [compute] in try compute.consoleTarget(token: $0) }
    }
}
