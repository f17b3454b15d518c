package import CloudBackups
import Daemon
import Placement
package import PlatformKit

/// The placement service with its own request threads.
package final class PlacementAssembly: ServiceAssembly {
    package static let name = "placement"
    static let database = "placement"

    package let services: [Service]
    package let catalog = [ServiceEndpoint(type: "placement", name: "placement", path: "/placement")]
    package let tasks: [PeriodicTask] = []
    private let placement: PlacementService

    package static func state(in tables: CloudTables, stores: CloudTables.Stores?) -> [CloudBackups.Service] {
        [tables.database(database, PlacementService.tables)]
    }

    package init(_ context: ServiceContext, parts: Parts) throws {
        let path = context.database(Self.database)
        placement = try PlacementService(database: path, world: context.world, caller: context.caller)
        var service = placement.service
        service.workers = try parts.start("requests", pool: WorkerPool(named: "placement", threads: 3))
        services = [service]
    }

    package var holdings: ProjectHoldings { placement.holdings }

    package func changeMark() throws -> String { try placement.changeMark() }
}
