import Access
import StorageWire

/// Finds the places of one account's objects for the store's own work, without asking for permission.
///
/// It remembers the containers that it has read. Bound to its event loop.
final class AccountObjects {
    private let loop: ProxyLoop
    private let account: [UInt8]
    private var containers: [[UInt8]: ContainerFacts] = [:]

    private static let maxCachedContainers = 64

    init(_ loop: ProxyLoop, account: [UInt8]) {
        self.loop = loop
        self.account = account
    }

    /// A `LinkedRead.Finder`.
    func find(_ name: ObjectName, then: @escaping (Result<ObjectTarget, OperationError>) -> Void) {
        guard name.account == account else { return then(.failure(OperationError(.notFound))) }
        if let facts = containers[name.container] {
            let target = facts.target(name.object, in: loop.cluster)
            return then(target.map { .success($0) } ?? .failure(OperationError(.unavailable)))
        }
        let table = TableTarget(cluster: loop.cluster, account: account, container: name.container)
        TableRead.run(loop, table) { [self] outcome in
            guard case .state(let state) = outcome else { return then(.failure(OperationError(.unavailable))) }
            guard state.isLive, let head = state.head else { return then(.failure(OperationError(.notFound))) }
            remember(ContainerFacts(of: table.hash, head: head))
            find(name, then: then)
        }
    }

    func remember(_ container: ContainerFacts) {
        if containers.count >= Self.maxCachedContainers { containers = [:] }
        containers[container.head.container] = container
    }
}
