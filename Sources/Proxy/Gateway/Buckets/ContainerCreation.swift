import NIOCore
import Ring
import StorageWire

/// Creates a container, and its account with the first one, or changes its metadata.
struct ContainerCreation {
    private let request: ProxyRequest
    private let table: TableTarget
    private var loop: ProxyLoop { request.loop }

    init(_ request: ProxyRequest, _ table: TableTarget) {
        self.request = request
        self.table = table
    }

    /// See `BucketPermit.create`.
    func create(policy: UInt8, metadata: [ObjectHead.Header], after state: TableState) async throws -> Bool {
        // Replicas that lack the container create it when they hear of this, and have to create the same.
        let isNamed = policy != UpdateTable.anyPolicy
        if state.isLive, let old = state.head?.policy {
            return try await put(
                isNamed ? policy : old, checked(metadata, state), state,
                acceptsOtherPolicy: !isNamed)
        }
        let new = isNamed ? policy : loop.cluster.defaultPolicy.index
        // Some proxies may still have the deleted container in their cache.
        let previous = state.head.flatMap { $0.policy == new ? nil : $0.policy }
        if let previous, loop.cluster.isEventual(previous) != loop.cluster.isEventual(new) {
            throw OperationError(.conflict, "The container recently had a storage policy with a different consistency")
        }
        try await createAccount()
        let isNew = try await put(new, joiningSiteLink(metadata), state, acceptsOtherPolicy: !isNamed)
        // After this no object goes where the deleted container had its own.
        if isNew, previous != nil { await request.sleep(ContainerFactsCache.lifetime) }
        return isNew
    }

    func update(_ metadata: [ObjectHead.Header], after state: TableState) async throws {
        defer { forgetCachedFacts() }
        let metadata = try checked(metadata, state)
        _ = try isNew(after: try await ContainerChanges(loop, table).post(metadata: metadata, state: state))
    }

    private func checked(_ metadata: [ObjectHead.Header], _ state: TableState) throws -> [ObjectHead.Header] {
        try state.head.map { try LinkedVersioning($0).checking(metadata) } ?? metadata
    }

    /// While the site is linked, a new bucket queues its changes from the first one.
    private func joiningSiteLink(_ metadata: [ObjectHead.Header]) -> [ObjectHead.Header] {
        guard let terms = loop.settings?.siteTerms, table.account != LeftSegments.account else { return metadata }
        let given = metadata.filter { $0.name != S3Item.versioning || $0.value.equals("True") }
        let head = TableHead(
            account: table.account, container: table.container, policy: 0, created: .never, put: .never,
            metadata: given.map { TableHead.Item(name: $0.name, value: $0.value, timestamp: .never) })
        guard LinkedVersioning(head).obstacle == nil else { return metadata }
        return given + LinkedVersioning(head).missingItems(id: loop.timestamps.next(), keepDays: terms.keepDays)
    }

    /// A container that the store keeps for itself, which is created when it is first needed.
    static func own(_ name: [UInt8], for request: ProxyRequest) async throws -> ContainerFacts {
        let (account, lookup) = (LeftSegments.account, request.gate.lookup)
        if let facts = try await lookup.container(name, in: account) { return facts }
        let table = TableTarget(cluster: request.loop.cluster, account: account, container: name)
        let state = try await request.loop.replicas.read(table)
        // It is never deleted, and the first storage policy is never removed.
        let policy = state.isLive ? UpdateTable.anyPolicy : 0
        _ = try await ContainerCreation(request, table).create(policy: policy, metadata: [], after: state)
        guard let facts = try await lookup.container(name, in: account) else { throw OperationError.changedMeanwhile }
        return facts
    }

    private func createAccount() async throws {
        let account = TableTarget(cluster: loop.cluster, account: table.account)
        guard try await !loop.replicas.read(account).isLive else { return }
        guard case .stored = try await loop.replicas.update(account, creates: true, metadata: []) else {
            throw OperationError(.notFound)
        }
    }

    /// - Parameter acceptsOtherPolicy: whether it may keep the policy with which somebody else has just created it.
    private func put(_ policy: UInt8, _ metadata: [ObjectHead.Header], _ state: TableState, acceptsOtherPolicy: Bool)
        async throws -> Bool
    {
        defer { forgetCachedFacts() }
        let changes = ContainerChanges(loop, table)
        var change = try await changes.put(policy: policy, metadata: metadata, state: state)
        if case .policyConflict(let existing) = change, acceptsOtherPolicy {
            change = try await changes.put(policy: existing, metadata: metadata, state: state)
        }
        return try isNew(after: change)
    }

    /// Also after a failure, because some replicas may have the change.
    private func forgetCachedFacts() {
        request.gateway.facts.remove(table.hash)
        for heir in SegmentEncryption.containers(of: table.container) {
            request.gateway.facts.remove(loop.hash(account: table.account, container: heir))
        }
    }

    private func isNew(after change: TableChange) throws(OperationError) -> Bool {
        switch change {
        case .stored(_, let isNew): return isNew
        case .policyConflict(let existing):
            throw OperationError(.conflict, "Container has storage policy '\(loop.cluster.policyName(existing))'")
        case .missing, .deleted, .notEmpty: throw OperationError(.notFound)
        }
    }
}
