import NIOCore
import Ring
package import StorageWire

/// What a majority of the replicas has made of a write to a container or an account.
package enum TableChange: Equatable, Sendable {
    /// `created` is true if the table did not exist before.
    case stored(Timestamp, created: Bool)
    /// The table does not exist, or has something newer than a write that came with its own timestamp.
    case missing
    /// The account was deleted recently, and cannot be created again yet.
    case deleted
    case notEmpty
    /// The container exists with this storage policy.
    case policyConflict(UInt8)

    /// How long replicas that disagree are given to learn of each other's writes.
    static let convergenceTimeout = TimeAmount.seconds(1)
    static let retryInterval = TimeAmount.milliseconds(20)

    /// The time of the write, if it was stored.
    package var timestamp: Timestamp? { if case .stored(let timestamp, _) = self { timestamp } else { nil } }

    fileprivate init(_ result: ReplicatedWrite.Result, created: Bool = false) throws(OperationError) {
        switch result {
        case .stored(let timestamp): self = .stored(timestamp, created: created)
        case .refused(.notEmpty): self = .notEmpty
        case .refused(.tombstone): self = .deleted
        case .refused(.policyConflict(let policy)): self = .policyConflict(policy)
        case .refused: self = .missing
        case .unavailable(let failure): throw OperationError(failure)
        }
    }
}

extension Replicas {
    /// Creates a table, or changes its metadata. An empty value removes an item.
    ///
    /// - Parameters:
    ///   - timestamp: of the change; newer items stay. Without it, the change is newer than everything in the table.
    ///   - known: the newest timestamp that is known to be there. If a write fails halfway, its first round stays.
    @discardableResult
    package func update(
        _ table: TableTarget, creates: Bool = false, policy: UInt8 = UpdateTable.anyPolicy,
        metadata: [ObjectHead.Header], at timestamp: Timestamp? = nil, above known: Timestamp = .never
    ) async throws(OperationError) -> TableChange {
        try await updateNotingCreation(
            table, creates: creates, policy: policy, metadata: metadata, at: timestamp, above: known
        ).change
    }

    /// Like `update`, and also returns whether any replica lacked the table.
    func updateNotingCreation(
        _ table: TableTarget, creates: Bool, policy: UInt8, metadata: [ObjectHead.Header],
        at timestamp: Timestamp? = nil, above known: Timestamp
    ) async throws(OperationError) -> (change: TableChange, isNewSomewhere: Bool) {
        var known = known
        if timestamp == nil, !metadata.isEmpty, loop.isLinked {
            let state = try await read(table)
            if state.isLive, let head = state.head { known = max(known, head.siteFloor) }
        }
        // A replica that has created the table in one round only changes it in the next.
        var creators: Set<Int> = []
        let result = await write(to: table, at: timestamp, above: known) { reply, index in
            if case .tableStored(created: true) = reply { creators.insert(index) }
            return reply
        } request: { address, timestamp in
            .updateTable(
                UpdateTable(
                    table: address, timestamp: timestamp, creates: creates, account: table.account,
                    container: table.container, policy: policy, metadata: metadata))
        }
        let isCreated = Quorum(replicas: table.primaries.count).isMajority(creators.count)
        return (try TableChange(result, created: isCreated), !creators.isEmpty)
    }

    /// Brings the head of an existing container to all replicas, also to those that believe it to be deleted.
    ///
    /// - Parameter deletion: the newest deletion that is void. The result is `missing` if there is a newer one.
    @discardableResult
    package func restore(_ table: TableTarget, _ head: TableHead, undoing deletion: Timestamp)
        async throws(OperationError) -> TableChange
    {
        var head = head
        // The metadata from before its deletion must not come back.
        if head.put <= head.deleted { head.begin(after: head.deleted) }
        let result = await write(to: table) { reply, _ in
            reply
        } request: { [head] address, _ in
            .restoreTable(RestoreTable(table: address, undone: deletion, head: head))
        }
        return try TableChange(result)
    }

    // MARK: Deletion

    /// Deletes an account, or an empty container. If a replica still has rows, those that had agreed are revived.
    ///
    /// A replica that lacks the container does not record the deletion, so it could not outvote one that has missed
    /// it. If a majority needs such a replica, the container is created there first.
    ///
    /// - Parameter head: what the container was a moment before, for these two cases.
    @discardableResult
    package func delete(_ table: TableTarget, head: TableHead? = nil) async throws(OperationError) -> TableChange {
        var createsMissing = table.kind == .container
        var deadline: NIODeadline?
        while true {
            var isMissingSomewhere = false
            var attempted = Timestamp.never
            // What `HeadAmendment` has written must end with the container, whichever clock has dated it.
            let result = await write(to: table, above: head?.floor ?? .never) { reply, _ in
                guard case .absent = reply else { return reply }
                isMissingSomewhere = true
                return .failed(StorageFailure(.busy, "a replica does not have the container"))
            } request: { address, timestamp in
                attempted = max(attempted, timestamp)
                return table.deletion(from: address, at: timestamp)
            }
            switch result {
            case .refused(.notEmpty):
                // Nothing orders the deletions of an eventually consistent container, so an outdated row must not make
                // one of them undo another.
                if let head, loop.cluster.isEventual(head.policy) {
                    let end = deadline ?? loop.eventLoop.now + TableChange.convergenceTimeout
                    if try await isEmpty(table) {
                        guard loop.eventLoop.now < end else {
                            throw OperationError(StorageFailure(.busy, "a replica lists a deleted object"))
                        }
                        deadline = end
                        await loop.sleep(TableChange.retryInterval)
                        continue
                    }
                }
                _ = try await revive(table, head, undoing: attempted)
                return .notEmpty
            case .unavailable where isMissingSomewhere && createsMissing:
                let revived = try await revive(table, head, undoing: attempted)
                guard case .stored = revived else { return revived }
                createsMissing = false
                deadline = nil
            default: return try TableChange(result)
            }
        }
    }

    /// Deletes an account, or an empty container, as of a time: later changes stay. A container that is not empty is
    /// not revived, because the caller will delete it again.
    @discardableResult
    package func delete(_ table: TableTarget, at timestamp: Timestamp) async throws(OperationError) -> TableChange {
        let result = await write(to: table, at: timestamp) { reply, _ in
            // The table is gone from that replica already, or has never reached it.
            if case .absent = reply { .tableStored(created: false) } else { reply }
        } request: { address, timestamp in
            table.deletion(from: address, at: timestamp)
        }
        return try TableChange(result)
    }

    private func revive(_ table: TableTarget, _ head: TableHead?, undoing deletion: Timestamp)
        async throws(OperationError) -> TableChange
    {
        guard let head else { return try await update(table, creates: true, metadata: []) }
        return try await restore(table, head, undoing: deletion)
    }

    // MARK: Rows

    /// Writes the row of a container into its account.
    ///
    /// - Parameter timestamp: of the container's PUT or DELETE, so that whatever happens to it afterwards is newer.
    @discardableResult
    package func putRow(
        of container: [UInt8], policy: UInt8, in account: TableTarget, at timestamp: Timestamp, deleted: Bool
    ) async throws(OperationError) -> TableChange {
        let row = TableRow(
            name: container, timestamp: timestamp, deleted: deleted, policy: policy, bytes: 0, count: 0,
            value: ContainerRowValue(put: timestamp).encoded())
        return try await putRow(row, in: account)
    }

    /// Writes the row of a container, with its totals, into its account.
    @discardableResult
    package func putRow(_ row: TableRow, in account: TableTarget) async throws(OperationError) -> TableChange {
        let result = await write(to: account) { reply, _ in
            // A report of the container has come in between: it exists (again), and that row is newer than this one.
            if case .superseded = reply { .stored(rowStored: true) } else { reply }
        } request: { address, _ in
            .putRow(PutRow(table: address, row: row))
        }
        return try TableChange(result)
    }

    /// Writes to all replicas of a table, and retries for a while if only some of them have it.
    private func write(
        to table: TableTarget, at timestamp: Timestamp? = nil, above known: Timestamp = .never,
        translate: @escaping (StorageReply, Int) -> StorageReply,
        request: @escaping (TableAddress, Timestamp) -> StorageRequest
    ) async -> ReplicatedWrite.Result {
        let deadline = loop.eventLoop.now + TableChange.convergenceTimeout
        let majority = Quorum(replicas: table.primaries.count).majority
        while true {
            var existsSomewhere = false
            var absent: Set<Int> = []
            var notEmpty: Set<Int> = []
            var shape = ReplicatedWrite.Shape(replicas: table.primaries.count)
            shape.timestamp = timestamp
            shape.floor = known
            shape.refuses = { reply, index in
                switch reply {
                case .policyConflict, .tombstone: return true
                case .notEmpty:
                    // One replica may have missed the last object's deletion. An acknowledged object is on a majority.
                    notEmpty.insert(index)
                    return notEmpty.count >= majority
                case .absent:
                    absent.insert(index)
                    return absent.count >= majority
                default: return false
                }
            }
            let result: ReplicatedWrite.Result = await loop.executor.wait { done in
                ReplicatedRequest.run(
                    loop, devices: table.primaries, shape: shape,
                    translate: { reply, index in
                        let reply = translate(reply, index)
                        if case .tableStored = reply { existsSomewhere = true }
                        return reply
                    },
                    make: { _, device, timestamp in request(table.address(device), timestamp) }, completion: done)
            }
            guard case .unavailable = result else { return result }
            // No majority has contradicted the replica that still has rows, so its reply stands.
            guard notEmpty.isEmpty else { return .refused(.notEmpty) }
            // Another client's deletion has not reached all replicas yet.
            guard existsSomewhere, !absent.isEmpty, loop.eventLoop.now < deadline else { return result }
            await loop.sleep(TableChange.retryInterval)
        }
    }
}

extension TableTarget {
    fileprivate func deletion(from address: TableAddress, at timestamp: Timestamp) -> StorageRequest {
        switch kind {
        case .container: .deleteTable(DeleteTable(table: address, timestamp: timestamp))
        case .account: .deleteAccount(DeleteAccount(table: address, timestamp: timestamp, account: account))
        }
    }
}
