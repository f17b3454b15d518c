import CloudRuntime
import Program

/// What `make run` builds: the store with sign-in, its encryption keys and its pages of the dashboard.
@main
enum StoreMain {
    static func main() { Ringfort.main(with: [KeyManagerAssembly.self, StoreAdministration.self]) }
}
