import Ring
import StorageWire

/// The steps that split and merge a container's listing. Each is safe to repeat, on any node.
struct ShardReplicas {
    let loop: ReplicaLoop

    /// The newest layout that a majority knows of.
    func layout(of container: TableTarget) async throws(OperationError) -> ShardLayout {
        try await loop.replicas.result { ShardDirectory(loop, container).read(then: $0) }
    }

    /// Decides the next layout by Paxos. Returns `wanted`, or what another node has proposed first.
    func propose(_ wanted: ShardLayout, for container: TableTarget) async throws(OperationError) -> ShardLayout {
        try await loop.replicas.result { ShardDirectory(loop, container).propose(wanted, then: $0) }
    }

    /// Brings a decided layout to a majority.
    func publish(_ layout: ShardLayout, of container: TableTarget) async throws(OperationError) {
        try await loop.replicas.result { ShardDirectory(loop, container).publish(layout, then: $0) }
    }

    /// Publishes a layout that is copying, and then fences the tables that it copies from.
    func fence(_ layout: ShardLayout, of container: TableTarget) async throws(OperationError) {
        try await loop.replicas.result { ShardDirectory(loop, container).fence(layout, then: $0) }
    }

    /// Merges each state into the head of its table, on a majority.
    func merge(_ states: [ShardState], of container: TableTarget, reserveAccess: ReserveAccess = .essential)
        async throws(OperationError)
    {
        try await loop.replicas.result {
            ShardDirectory(loop, container).merge(states, reserveAccess: reserveAccess, then: $0)
        }
    }

    /// Writes rows to a majority of the replicas of the tables that hold their names now.
    func deliver(_ batch: ForwardedRows, by route: ShardRoute? = nil) async throws(OperationError) {
        if let failure = await loop.executor.wait({ RowDelivery.run(loop, batch, by: route, then: $0) }) {
            throw OperationError(failure)
        }
    }

    /// The states of all shards of a layout. Fails with `fenced` if the layout is out of date.
    func survey(_ container: TableTarget, _ layout: ShardLayout) async throws(OperationError) -> ShardSurvey {
        try await loop.replicas.result { ShardSurvey.run(loop, container, layout, then: $0) }
    }

    /// The states of all shards of the current layout.
    func survey(_ container: TableTarget) async throws(OperationError) -> ShardSurvey {
        var route = try await loop.replicas.result { loop.shards.find(loop, container, then: $0) }
        for _ in 0..<ShardSurvey.maxRefreshes {
            do { return try await survey(container, route.layout) } catch {
                guard error.failure == .fenced else { throw error }
            }
            route = try await loop.replicas.result { loop.shards.refresh(loop, container, then: $0) }
        }
        return try await survey(container, route.layout)
    }
}
