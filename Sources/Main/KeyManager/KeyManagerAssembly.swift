import Daemon
import KeyManager
import PlatformKit

/// The key manager with its own request threads.
final class KeyManagerAssembly: ServiceAssembly {
    static let database = "secrets"

    let services: [Service]
    let catalog = [CatalogEntry(type: "key-manager", name: "barbican", path: "/key-manager")]
    let tasks: [PeriodicTask] = []
    let holdings: ProjectHoldings

    init(_ context: ServiceContext, parts: Parts) throws {
        let keyManager = try KeyManagerService(
            database: context.database(Self.database), clusterKey: context.directory.open().accessKey,
            world: context.world, caller: context.caller)
        holdings = keyManager.holdings
        var service = keyManager.service
        service.workers = try parts.start("requests", pool: WorkerPool(named: "secrets", threads: 2))
        services = [service]
    }
}
