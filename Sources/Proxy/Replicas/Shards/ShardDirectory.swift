import NIOCore
import Ring
import StorageWire

/// Reads and changes the layout of a container, and the heads of its tables. Each step is safe to repeat, on any node.
struct ShardDirectory {
    typealias Completion<Value> = (Result<Value, StorageFailure>) -> Void

    private let loop: ReplicaLoop
    private let container: TableTarget

    private static let outbid = StorageFailure(.busy, "another node is changing the shards")

    init(_ loop: ReplicaLoop, _ container: TableTarget) {
        self.loop = loop
        self.container = container
    }

    /// The newest layout that a majority knows of.
    func read(then: @escaping Completion<ShardLayout>) {
        TableRead.run(loop, container.table(ShardLayout.directory, in: loop.cluster)) { outcome in
            then(outcome.map { $0.head?.sharding?.decided ?? ShardLayout() })
        }
    }

    /// Brings a decided layout to a majority.
    func publish(_ layout: ShardLayout, then: @escaping Completion<Void>) {
        var state = ShardState(table: ShardLayout.directory)
        state.decided = layout
        merge([state], then: then)
    }

    /// Fences the tables that a layout is copying from. It is published first, so that a fence always leads to it.
    func fence(_ layout: ShardLayout, then: @escaping Completion<Void>) {
        guard layout.isCopying else { return then(.success(())) }
        publish(layout) { result in
            if case .failure = result { return then(result) }
            merge(layout.sourceStates, then: then)
        }
    }

    /// Decides the next layout by Paxos. The result is `wanted`, or what another node has proposed first.
    func propose(_ wanted: ShardLayout, then: @escaping Completion<ShardLayout>) {
        propose(wanted, above: .never, mayRetry: true, then: then)
    }

    private func propose(
        _ wanted: ShardLayout, above: Timestamp, mayRetry: Bool, then: @escaping Completion<ShardLayout>
    ) {
        var state = ShardState(table: ShardLayout.directory)
        let ballot = loop.timestamps.next(after: above)
        state.promised = ballot
        var heard = state
        func counts(_ reply: ShardState) -> Bool {
            heard.merge(reply)
            return reply.promised == ballot && reply.decided?.version ?? 0 < wanted.version
        }
        func fail(_ failure: StorageFailure) {
            if let decided = heard.decided, decided.version >= wanted.version { return then(.success(decided)) }
            // An earlier proposer's clock may have been ahead.
            guard mayRetry, heard.promised > ballot else { return then(.failure(failure)) }
            propose(wanted, above: heard.promised, mayRetry: false, then: then)
        }
        merge(state, counts: counts) { failure in
            if let failure { return fail(failure) }
            guard heard.decided?.version ?? 0 < wanted.version else { return fail(Self.outbid) }
            let layout = heard.accepted.flatMap { $0.layout.version == wanted.version ? $0.layout : nil } ?? wanted
            var accept = ShardState(table: ShardLayout.directory)
            accept.promised = ballot
            accept.accepted = ShardState.Proposal(ballot: ballot, layout: layout)
            merge(accept, counts: counts) { failure in
                if let failure { fail(failure) } else { then(.success(layout)) }
            }
        }
    }

    /// Merges each state into the head of its table, on a majority.
    func merge(_ states: [ShardState], reserveAccess: ReserveAccess = .essential, then: @escaping Completion<Void>) {
        loop.runAll(states.count, { merge(states[$0], reserveAccess: reserveAccess, then: $1) }, then: then)
    }

    private func merge(
        _ state: ShardState, reserveAccess: ReserveAccess = .essential,
        counts: @escaping (ShardState) -> Bool = { _ in true }, then: @escaping (StorageFailure?) -> Void
    ) {
        let table = container.table(state.table, in: loop.cluster)
        loop.askMajority(of: table.primaries, timeout: loop.limits.readTimeout) { device in
            .replication(
                .shard(
                    .merge(
                        table.address(device), account: table.account, container: table.container, state, reserveAccess)
                ))
        } check: { reply in
            guard case .table(let table) = reply,
                let merged = table.head.flatMap({ try? TableHead(decoding: $0) })?.sharding
            else { return reply.asFailure }
            return counts(merged) ? nil : Self.outbid
        } then: {
            then($0)
        }
    }
}
