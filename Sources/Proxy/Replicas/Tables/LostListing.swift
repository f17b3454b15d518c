import StorageWire

/// Tells a table that has lost all its replicas from an empty one, by what refers to it.
/// See Documentation/design/consistency.md.
enum LostListing {
    static let failure = StorageFailure(.corrupt, "a part of the listing is lost: run `ringfort bucket repair`")

    /// Whether a shard is lost, given the merged heads of a majority of its replicas.
    ///
    /// A shard has a head before any layout names it.
    static func isLost(shard state: ShardState?) -> Bool { state?.isLost ?? true }

    /// Fails if a table that a majority has answered for is lost. Only a container without a head costs a request.
    static func check(
        _ loop: ReplicaLoop, _ target: TableTarget, _ state: TableState, then: @escaping (StorageFailure?) -> Void
    ) {
        if target.isShard { return then(isLost(shard: state.head?.sharding) ? failure : nil) }
        guard target.isContainer, !state.wasCreated else { return then(nil) }
        accountRow(loop, of: target) { result in
            switch result {
            case .failure(let failure): then(failure)
            // A creation that failed can leave a row too, but one without contents.
            case .success(let row?) where !row.deleted && (row.count > 0 || row.bytes > 0): confirm(loop, target, then)
            case .success: then(nil)
            }
        }
    }

    /// The container's row in its account, even if that is a deletion.
    static func accountRow(
        _ loop: ReplicaLoop, of container: TableTarget, then: @escaping (Result<TableRow?, StorageFailure>) -> Void
    ) {
        let account = TableTarget(cluster: loop.cluster, account: container.account)
        let query = ListTable(
            table: account.address(0), limit: 1, endMarker: container.container + [0], prefix: container.container,
            includesDeleted: true)
        TablePage.readFew(loop, account, query) { then($0.map(\.first)) }
    }

    /// The container may have been created since it was read.
    private static func confirm(_ loop: ReplicaLoop, _ target: TableTarget, _ then: @escaping (StorageFailure?) -> Void)
    {
        TableRead.runUnchecked(loop, target) { outcome in
            switch outcome {
            case .failure(let failure): then(failure)
            case .success(let state): then(state.wasCreated ? nil : failure)
            }
        }
    }
}

extension TableTarget {
    var isShard: Bool { table > ShardLayout.directory }
}

extension TableState {
    /// Whether a client has ever created or deleted it. A fence alone also leaves a head.
    var wasCreated: Bool { head.map { $0.put != .never || $0.deleted != .never } ?? false }
}
