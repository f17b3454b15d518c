import Access
import Daemon
import Databases
import PlatformKit

/// The database service with its own request threads.
final class DatabaseAssembly: ServiceAssembly {
    private static let database = "databases"

    let services: [Service]
    let catalog = [CatalogEntry(type: "database", name: "trove", path: "/database/v1.0/%(project_id)s")]
    let tasks: [PeriodicTask]
    private let databases: DatabaseService
    /// Many, because requests wait for guests.
    private let requests = WorkerPool(named: "databases", threads: 16)

    init(_ context: ServiceContext) throws {
        let configuration = DatabaseServiceConfiguration(
            database: context.database(Self.database), nodeID: context.nodeID, hostName: context.host.name,
            clusterKey: try context.directory.open().accessKey, service: { context.service($0) },
            caller: context.caller, publish: context.events.publish, world: context.world
        ) {
            let response = try OrchestrationAssembly.callStore($0, $1, $2, context, body: $3)
            return (response.status, response.body)
        }
        databases = try DatabaseService(configuration, logger: context.logger)
        do {
            try requests.start()
            tasks = try databases.startTasks()
        } catch {
            requests.close()
            databases.close()
            throw error
        }
        var service = databases.service
        service.workers = requests
        services = [service]
    }

    var healthChecks: [HealthCheck] { databases.healthChecks }

    static func moveTables(_ place: (String) -> (file: String, server: String)) throws {
        try DatabaseService.move(from: place(database).file, to: place(database).server)
    }

    func close() {
        for task in tasks { task.stop() }
        requests.close()
        databases.close()
    }
}
