import ClusterDisks
import NIOCore
import Node
package import VirtualDisk

extension ProxyAssembly {
    /// A hidden container in a storage policy. Its calls fail with `unavailable` after ten seconds of retries.
    package func diskStore(container: String, policy: UInt8) -> any DiskStore {
        let (eventLoop, proxy) = loops[loops.count - 1]
        return ClusterDiskStore(proxy, on: eventLoop, container: container, policy: policy, retryingFor: .seconds(10))
    }

    /// Objects of the store itself, for a service.
    package func stores(in container: String) -> ServiceStores {
        ServiceStores(
            loops[0].proxy, eventLoop: loops[0].eventLoop, container: container, clientLoops: loops.map(\.proxy)
        ) { [weak self] in
            self?.storagePolicies ?? []
        }
    }

    /// Outbound HTTP for a service.
    package func pages() -> ServicePages { ServicePages { [weak self] in self?.imageNetworks ?? [] } }
}
