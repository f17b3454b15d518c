import Daemon
import Placement
import PlatformKit

/// The placement service with its own request threads.
final class PlacementAssembly: ServiceAssembly {
    static let database = "placement"

    let services: [Service]
    let catalog = [CatalogEntry(type: "placement", name: "placement", path: "/placement")]
    let tasks: [PeriodicTask] = []
    private let requests = WorkerPool(named: "placement", threads: 3)

    init(_ context: ServiceContext) throws {
        let path = context.database(Self.database)
        var service = try PlacementService(database: path, world: context.world, caller: context.caller).service
        try requests.start()
        service.workers = requests
        services = [service]
    }

    func close() { requests.close() }
}
