import Daemon
import Placement
import PlatformKit

/// The placement service with its own request threads.
final class PlacementAssembly: ServiceAssembly {
    static let database = "placement"

    let services: [Service]
    let catalog = [CatalogEntry(type: "placement", name: "placement", path: "/placement")]
    let tasks: [PeriodicTask] = []
    private let placement: PlacementService

    init(_ context: ServiceContext, parts: Parts) throws {
        let path = context.database(Self.database)
        placement = try PlacementService(database: path, world: context.world, caller: context.caller)
        var service = placement.service
        service.workers = try parts.start("requests", pool: WorkerPool(named: "placement", threads: 3))
        services = [service]
    }

    var holdings: ProjectHoldings { placement.holdings }

    func changeMark() throws -> String { try placement.changeMark() }
}
