import Daemon
import PlatformKit

/// The services that run beside identity and images. Each may use those before it while it starts; they close in
/// reverse order.
let serviceAssemblies: [any ServiceAssembly.Type] = [
    MeteringAssembly.self,
    BlockStorageAssembly.self,
    KeyManagerAssembly.self,
    NetworkingAssembly.self,
    PlacementAssembly.self,
    ComputeAssembly.self,
    DatabaseAssembly.self,
    OrchestrationAssembly.self,
    StoreAdministration.self,
]

/// One OpenStack service with its threads and background work.
protocol ServiceAssembly: Sendable {
    /// Starts the service. Leaves nothing running if it throws.
    init(_ context: ServiceContext) throws

    /// Its APIs on the cloud port.
    var services: [Service] { get }
    var catalog: [CatalogEntry] { get }
    /// For `ringfort workers`.
    var tasks: [PeriodicTask] { get }
    /// For `ringfort doctor`, besides the check that its tasks work.
    var healthChecks: [HealthCheck] { get }

    /// Stops the background work. No requests arrive any more.
    func close()

    /// Changes whenever the rows change that stand for guests or stored data.
    func changeMark() throws -> String
}

extension ServiceAssembly {
    var healthChecks: [HealthCheck] { [] }
    func changeMark() throws -> String { "" }
}

/// A service in the catalog.
struct CatalogEntry {
    let type: String
    let name: String
    /// On the cloud port, such as `/volume/v3`.
    let path: String
}
