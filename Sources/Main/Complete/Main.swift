import CloudRuntime
import Program
import ServiceAssemblies
import SiteRecovery

/// `ringfort`, the program that ships.
@main
enum Main {
    static func main() {
        Ringfort.main(with: [
            ImagesAssembly.self,
            HostAssembly.self,
            MeteringAssembly.self,
            KeyManagerAssembly.self,
            NetworkingAssembly.self,
            BlockStorageAssembly.self,
            PlacementAssembly.self,
            ComputeAssembly.self,
            DatabaseAssembly.self,
            OrchestrationAssembly.self,
            StoreAdministration.self,
            RecoveryAssembly.self,
        ])
    }
}
