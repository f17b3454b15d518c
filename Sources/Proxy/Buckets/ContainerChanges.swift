import NIOCore
package import StorageWire

/// Creates, changes and deletes a container for a client. Once that has succeeded, the account's listing shows it too.
///
/// Each `state` is what the container was a moment before. An empty value in `metadata` removes an item.
package struct ContainerChanges {
    private let loop: ProxyLoop
    private let table: TableTarget

    package init(_ loop: ProxyLoop, _ table: TableTarget) {
        self.loop = loop
        self.table = table
    }

    private var replicas: Replicas { loop.replicas }
    private var account: TableTarget { TableTarget(cluster: loop.cluster, account: table.account) }

    /// Creates the container, or changes its metadata.
    ///
    /// The account's row is written for an existing container too, because its creation may have failed at that step.
    @discardableResult
    package func put(policy: UInt8, metadata: [ObjectHead.Header], state: TableState) async throws(OperationError)
        -> TableChange
    {
        var state = state
        while state.isLive, !state.isStartKnown, let head = state.head {
            switch try await replicas.restore(table, head, undoing: head.deleted) {
            case .stored: state.isStartKnown = true
            // Somebody has deleted it since.
            case .missing: state = try await replicas.read(table)
            case let refusal: return refusal
            }
        }
        try await MetadataCompaction(loop, table).runIfDue(state)
        // A container that has outlived its deletion because of its objects has one too.
        let deletion = state.head.flatMap { $0.put > $0.deleted ? nil : $0.deleted }
        let (change, isNewSomewhere) = try await replicas.updateNotingCreation(
            table, creates: true, policy: policy,
            metadata: (deletion.map { [TableHead.madeAnew(after: $0)] } ?? []) + metadata, above: deletion ?? .never)
        guard let timestamp = change.timestamp else { return change }
        // If a replica lacked the container, somebody may have deleted it meanwhile, and this write has recreated it.
        if isNewSomewhere, deletion == nil, let head = state.head {
            try await voidMetadata(ofDeletionAfter: head.deleted)
        }
        if state.isLive, let head = state.head {
            var row = TableRow(container: head, bytes: state.bytes, count: state.count, lastChange: state.lastChange)
            if isNewSomewhere { row.timestamp = max(row.timestamp, timestamp) }
            try await replicas.putRow(row, in: account)
        } else {
            try await replicas.putRow(of: table.container, policy: policy, in: account, at: timestamp, deleted: false)
        }
        return change
    }

    /// A recreated container must not have the metadata from before its deletion.
    private func voidMetadata(ofDeletionAfter known: Timestamp) async throws(OperationError) {
        guard let deletion = try await replicas.read(table).head?.deleted, deletion > known else { return }
        try await replicas.update(table, metadata: [TableHead.madeAnew(after: deletion)], above: deletion)
    }

    /// Changes the metadata of an existing container, at a later time than `known`.
    @discardableResult
    package func post(metadata: [ObjectHead.Header], state: TableState, above known: Timestamp = .never)
        async throws(OperationError) -> TableChange
    {
        if !state.isStartKnown, let head = state.head {
            let restored = try await replicas.restore(table, head, undoing: head.deleted)
            guard case .stored = restored else { return restored }
        }
        try await MetadataCompaction(loop, table).runIfDue(state)
        return try await replicas.update(table, metadata: metadata, above: known)
    }

    /// Deletes the container if it has no objects.
    ///
    /// Objects may have been deleted a moment before, each on another majority, so that most replicas still list one.
    /// Only the merged listing shows whether there are any, and lagging replicas are given time to catch up.
    ///
    /// - Parameter isAllowed: a container that it rejects stays as it is, and counts as missing.
    @discardableResult
    package func remove(if isAllowed: ((TableHead) -> Bool)? = nil) async throws(OperationError) -> TableChange {
        let deadline = loop.eventLoop.now + TableChange.convergenceTimeout
        let query = ListTable(table: table.address(table.primaries.first ?? 0), limit: 1)
        while true {
            let page = try await replicas.list(table, query)
            guard page.state.isLive, let head = page.state.head, isAllowed?(head) ?? true else { return .missing }
            guard page.count == 0 else { return .notEmpty }
            let change = try await delete(head)
            guard case .notEmpty = change, loop.eventLoop.now < deadline else { return change }
            await loop.sleep(TableChange.retryInterval)
        }
    }

    /// - Parameter head: is restored if the container cannot be deleted after all.
    private func delete(_ head: TableHead) async throws(OperationError) -> TableChange {
        let change = try await replicas.delete(table, head: head)
        guard let timestamp = change.timestamp else { return change }
        // The replicas of a sharded container cannot see an object that has arrived since it was listed.
        if head.sharding != nil, try await !replicas.isEmpty(table) {
            try await replicas.restore(table, head, undoing: timestamp)
            return .notEmpty
        }
        try await replicas.putRow(of: table.container, policy: 0, in: account, at: timestamp, deleted: true)
        return change
    }
}
