package import NIOCore
package import PlatformKit
package import Proxy
import StorageWire
import Synchronization

/// The storage policies as a service uses them. Each has a container for it.
package final class ServiceStores: BulkStores {
    private let eventLoop: any EventLoop
    private let loop: NIOLoopBound<ProxyLoop>
    private let container: String
    private let clientLoops: [NIOLoopBound<ProxyLoop>]
    private let policies: @Sendable () -> [StoragePolicy]
    private let known = Mutex<[UInt8: ServiceObjects]>([:])

    /// - Parameters:
    ///   - clientLoops: the proxy on each event loop that has connections of the service's clients.
    ///   - policies: as they are now.
    package init(
        _ loop: NIOLoopBound<ProxyLoop>, eventLoop: any EventLoop, container: String,
        clientLoops: [NIOLoopBound<ProxyLoop>] = [], policies: @escaping @Sendable () -> [StoragePolicy]
    ) {
        self.clientLoops = clientLoops
        self.eventLoop = eventLoop
        self.loop = loop
        self.container = container
        self.policies = policies
    }

    package var places: [BulkPlace] {
        let all = policies()
        // A default policy with a class is the operator's choice.
        let fast = all.contains { $0.isDefault && $0.hasClass } ? nil : all.first { $0.suitsGuests && !$0.isDeprecated }
        return all.map { policy in
            var place = BulkPlace(
                number: Int(policy.index), name: policy.name, aliases: policy.aliases, isDefault: policy.isDefault,
                isClosed: policy.isDeprecated)
            place.isForGuests = policy == fast
            return place
        }
    }

    package func objects(_ place: Int) throws -> any BulkStore {
        let policy = UInt8(clamping: place)
        if let objects = known.withLock({ $0[policy] }) { return objects }
        let objects = try eventLoop.submit { [loop, container, clientLoops] in
            ServiceObjects(loop, container: container, policy: policy, clientLoops: clientLoops)
        }.wait()
        return known.withLock { known in
            let first = known[policy] ?? objects
            known[policy] = first
            return first
        }
    }

    package func first() throws -> Int? {
        let policy = eventLoop.flatSubmit { [loop, container] in
            loop.value.future { try await OwnObjects.firstPolicy(loop.value, container: container) }
        }
        do { return try policy.wait().map { Int($0) } } catch { throw ServiceObjects.fault(error) }
    }
}
