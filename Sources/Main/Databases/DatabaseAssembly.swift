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
    /// Many, because requests wait for guests.
    private let requests = WorkerPool(named: "databases", threads: 16)
    private let jobs, probes: Turns

    init(_ context: ServiceContext) throws {
        let clusterKey = try context.directory.open().accessKey
        let (jobs, probes) = (try Turns(named: "database job"), try Turns(named: "database probe"))
        let configuration = DatabaseServiceConfiguration(
            database: context.database(Self.database), nodeID: context.nodeID, hostName: context.host.name,
            clusterKey: clusterKey, service: { context.service($0) }, caller: context.caller,
            publish: context.events.publish, work: { jobs.submit(for: $0, $1) },
            probes: { probes.submit(for: $0, $1) }, world: context.world
        ) {
            let response = try OrchestrationAssembly.callStore($0, $1, $2, context, body: $3)
            return (response.status, response.body)
        }
        var opened: DatabaseService?
        do {
            let databases = try DatabaseService(configuration, logger: context.logger)
            opened = databases
            try requests.start()
            tasks = try databases.startTasks()
            (self.databases, self.jobs, self.probes) = (databases, jobs, probes)
        } catch {
            requests.close()
            jobs.close()
            probes.close()
            opened?.close()
            throw error
        }
        var service = databases.service
        service.workers = requests
        services = [service]
    }

    var healthChecks: [HealthCheck] { databases.healthChecks }

    func close() {
        for task in tasks { task.stop() }
        requests.close()
        jobs.close()
        probes.close()
        databases.close()
    }
}
