import Access
package import CloudBackups
import CloudCommands
import Daemon
import Databases
package import PlatformKit
import Proxy

/// The database service with its own request threads.
package final class DatabaseAssembly: ServiceAssembly {
    package static let name = "databases"
    package static var commands: ServiceCommands { ServiceCommands(use: [databaseCommand]) }
    static let database = "databases"

    package let services: [Service]
    package let catalog = [ServiceEndpoint(type: "database", name: "trove", path: "/database/v1.0/%(project_id)s")]
    package let tasks: [PeriodicTask]
    private let databases: DatabaseService

    package static func state(in tables: CloudTables, stores: CloudTables.Stores?) -> [CloudBackups.Service] {
        [tables.database(database, DatabaseService.tables)]
    }

    package init(_ context: ServiceContext, parts: Parts) throws {
        let clusterKey = try context.directory.open().accessKey
        let afterJobs = parts.reserve()
        let probes = try parts.start("probes", turnsNamed: "database probe")
        let jobs = try parts.start("jobs", turnsNamed: "database job")
        let transfers = try parts.start("transfers", turnsNamed: "database log")
        var configuration = DatabaseServiceConfiguration(
            database: context.database(Self.database), nodeID: context.nodeID, hostName: context.hostName,
            clusterKey: clusterKey, service: { context.service($0) }, caller: context.caller,
            publish: context.events.publish, work: { jobs.submit(for: $0, $1) },
            probes: { probes.submit(for: $0, $1) }, world: context.world
        ) {
            let response = try OrchestrationAssembly.callStore($0, $1, $2, context, body: $3)
            return (response.status, response.body)
        }
        configuration.transfers = { transfers.submit(for: $0, $1) }
        configuration.conditions = try context.require(ComputeAssembly.self).conditions
        // In the policy with the lowest number, so that a new default policy hides no archive.
        configuration.archiveStore = { [proxy = context.proxy] in
            guard let policy = proxy.storagePolicies.filter({ !$0.isEventual }).map(\.index).min() else {
                throw Fault(503, "The store has no strongly consistent storage policy.")
            }
            return proxy.diskStore(container: DatabaseService.container, policy: policy)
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

    package var holdings: ProjectHoldings { databases.holdings }

    func archiveBytes() throws -> [String: Int] { try databases.archiveBytes() }

    package func changeMark() throws -> String { try databases.changeMark() }
    package var healthChecks: [HealthCheck] { databases.healthChecks }
}
