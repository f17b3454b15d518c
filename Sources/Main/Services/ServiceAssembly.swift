import Daemon
import PlatformKit

/// The services that run beside identity and images. Each may use those before it while it starts; they stop in
/// reverse order.
let serviceAssemblies: [(name: String, type: any ServiceAssembly.Type)] = [
    ("metering", MeteringAssembly.self),
    ("key manager", KeyManagerAssembly.self),
    ("block storage", BlockStorageAssembly.self),
    ("networking", NetworkingAssembly.self),
    ("placement", PlacementAssembly.self),
    ("compute", ComputeAssembly.self),
    ("databases", DatabaseAssembly.self),
    ("orchestration", OrchestrationAssembly.self),
    ("store", StoreAdministration.self),
]

/// One OpenStack service with its threads and background work.
protocol ServiceAssembly: Sendable {
    /// Starts the service, and puts all that has to stop on `parts`. No requests arrive once they stop.
    init(_ context: ServiceContext, parts: Parts) throws

    /// Its APIs on the cloud port.
    var services: [Service] { get }
    var catalog: [CatalogEntry] { get }
    /// For `ringfort workers`.
    var tasks: [PeriodicTask] { get }
    /// For `ringfort doctor`, besides the check that its tasks work.
    var healthChecks: [HealthCheck] { get }
    /// For `ringfort project delete`.
    var holdings: ProjectHoldings { get }

    /// That of its database: see `Database.changeMark`. It has no default, so that no service goes without backups.
    func changeMark() throws -> String
}

extension ServiceAssembly {
    var healthChecks: [HealthCheck] { [] }
}

/// A service in the catalog.
struct CatalogEntry {
    let type: String
    let name: String
    /// On the cloud port, such as `/volume/v3`.
    let path: String
}
