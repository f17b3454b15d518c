import Access
import Daemon
import Databases
import PlatformKit

/// The database service with its own request threads.
final class DatabaseAssembly: ServiceAssembly {
    static let database = "databases"

    let services: [Service]
    let catalog = [CatalogEntry(type: "database", name: "trove", path: "/database/v1.0/%(project_id)s")]
    let tasks: [PeriodicTask]
    private let databases: DatabaseService

    init(_ context: ServiceContext, parts: Parts) throws {
        let clusterKey = try context.directory.open().accessKey
        let afterJobs = parts.reserve()
        let probes = try parts.start("probes", turnsNamed: "database probe")
        let jobs = try parts.start("jobs", turnsNamed: "database job")
        let configuration = DatabaseServiceConfiguration(
            database: context.database(Self.database), nodeID: context.nodeID, hostName: context.host.name,
            clusterKey: clusterKey, service: { context.service($0) }, caller: context.caller,
            publish: context.events.publish, work: { jobs.submit(for: $0, $1) },
            probes: { probes.submit(for: $0, $1) }, world: context.world
        ) {
            let response = try OrchestrationAssembly.callStore($0, $1, $2, context, body: $3)
            return (response.status, response.body)
        }
        let databases = try afterJobs.start("service") {
            try DatabaseService(configuration, logger: context.logger)
        } stop: {
            $0.close()
        }
        self.databases = databases
        // Many, because requests wait for guests.
        let requests = try parts.start("requests", pool: WorkerPool(named: "databases", threads: 16))
        tasks = try parts.startTasks { try databases.startTasks() }
        var service = databases.service
        service.workers = requests
        services = [service]
    }

    var holdings: ProjectHoldings { databases.holdings }

    func changeMark() throws -> String { try databases.changeMark() }
    var healthChecks: [HealthCheck] { databases.healthChecks }
}
