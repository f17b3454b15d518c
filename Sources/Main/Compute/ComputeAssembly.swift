import Compute
import ComputeHost
import Daemon
import HostNetwork
import Hypervisor
import Messaging
import Metering
import PlatformKit

/// The compute service with its own threads, and on a hypervisor the agent of that host.
final class ComputeAssembly: ServiceAssembly, ConsoleTokenIssuer {
    private static let database = "compute"

    let services: [Service]
    let catalog = [CatalogEntry(type: "compute", name: "nova", path: "/compute/v2.1")]
    let tasks: [PeriodicTask]
    private let compute: ComputeService
    private let agentServers: [any MessageServer]
    private let requests = WorkerPool(named: "compute", threads: 8)
    private let jobs: Turns

    init(_ context: ServiceContext) throws {
        let (jobs, events) = (try Turns(named: "compute job"), context.events)
        var (opened, servers): (ComputeService?, [any MessageServer]) = (nil, [])
        var sampler: PeriodicTask?
        do {
            let driver = try HypervisorAssembly.makeDriver(context)
            let channel = GuestChannel(credentials: try context.directory.open().wireCredentials())
            let configuration = ComputeConfiguration(
                database: context.database(Self.database), nodeID: context.nodeID, hostName: context.host.name,
                address: context.address, clusterKey: try context.directory.open().accessKey, driver: driver,
                channel: { try channel.exchange($0, with: $1, at: $2, seconds: $3) },
                service: { context.service($0) }, caller: context.caller, bus: { events.bus },
                publish: events.publish, work: { jobs.submit(for: $0, $1) })
            let compute = try ComputeService(configuration, logger: context.logger)
            opened = compute
            if let endpoint = compute.agentEndpoint {
                servers = try events.serve(ComputeService.topic, as: context.host.name, threads: 8, [endpoint])
            }
            context.hostNetwork?.serveMetadata { compute.metadata(for: $0) }
            try requests.start()
            if let driver { sampler = try context.metering?.startSampling(driver) }
            tasks = try compute.startTasks() + [sampler].compactMap { $0 }
            (self.compute, self.jobs, agentServers) = (compute, jobs, servers)
        } catch {
            sampler?.stop()
            for server in servers { server.close() }
            jobs.close()
            opened?.close()
            throw error
        }
        var service = compute.service
        (service.workers, service.formerCaller) = (requests, context.formerCaller)
        services = [service]
    }

    static func moveTables(_ place: (String) -> (file: String, server: String)) throws {
        try ComputeService.move(from: place(database).file, to: place(database).server)
    }

    func consoleTarget(token: String) throws -> ConsoleTarget? { try compute.consoleTarget(token: token) }

    /// Guests keep running. Jobs stop after their current step, and go on after the next start or on another node.
    func close() {
        for task in tasks { task.stop() }
        requests.close()
        jobs.close()
        for server in agentServers { server.close() }
        compute.close()
    }
}
