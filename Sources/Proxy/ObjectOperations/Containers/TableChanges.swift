import NIOCore
import Ring
package import StorageWire

/// Writes to containers and accounts.
package enum TableChanges {
    package enum Outcome {
        /// Done; `created` when it was not there before.
        case stored(Timestamp, created: Bool)
        /// Not there, or something newer than a write whose time was given.
        case missing
        /// The account was deleted lately, and can't be made again yet.
        case deleted
        case notEmpty
        /// Exists under this storage policy.
        case policyConflict(UInt8)
        case unavailable(StorageFailure)
    }

    /// For how long replicas that disagree are given time to hear of what others do, and how often they are asked.
    static let patience = TimeAmount.seconds(1)
    static let pause = TimeAmount.milliseconds(20)

    /// Makes a table, or changes its metadata (an empty value removes an item).
    package static func update(
        _ loop: ProxyLoop, _ target: TableTarget, creates: Bool, policy: UInt8, metadata: [ObjectHead.Header],
        completion: @escaping (Outcome) -> Void
    ) {
        update(loop, target, creates: creates, policy: policy, metadata: metadata) { outcome, _ in
            completion(outcome)
        }
    }

    /// - Parameters:
    ///   - timestamp: of the change; what is newer stays. Without it, above everything that is there.
    ///   - known: the newest that is known to be there. Where a write fails half way, its first round stays.
    ///   - completion: also hears whether any of the replicas did not have it.
    static func update(
        _ loop: ProxyLoop, _ target: TableTarget, creates: Bool, policy: UInt8, metadata: [ObjectHead.Header],
        at timestamp: Timestamp? = nil, above known: Timestamp = .never,
        completion: @escaping (Outcome, _ isNews: Bool) -> Void
    ) {
        var shape = ReplicatedWrite.Shape(replicas: target.primaries.count)
        shape.timestamp = timestamp
        shape.floor = known
        // A replica that made it in an earlier round only changes it in a later one.
        var created: Set<Int> = []
        run(
            loop, target, shape: shape,
            translate: { reply, index in
                if case .tableStored(created: true) = reply { created.insert(index) }
                return reply
            },
            make: { device, timestamp in
                .updateTable(
                    UpdateTable(
                        table: target.address(device), timestamp: timestamp, creates: creates,
                        account: target.account, container: target.container, policy: policy, metadata: metadata))
            },
            completion: { result in
                let isCreated = Quorum(replicas: target.primaries.count).isMajority(created.count)
                completion(outcome(result, created: isCreated), !created.isEmpty)
            })
    }

    /// Deletes an account, or a container that has no objects. Replicas that had agreed when another still had rows are made live again.
    ///
    /// A replica that does not have the container is no witness of its end: it would not tell of it when one that has it, and did not hear of the
    /// end, is asked later. So where a majority comes about only with such, the container is made there first.
    ///
    /// - Parameter head: what the container was a moment before, for these cases.
    package static func delete(
        _ loop: ProxyLoop, _ target: TableTarget, head: TableHead? = nil, completion: @escaping (Outcome) -> Void
    ) {
        delete(loop, target, head: head, makesMissing: target.kind == .container, completion: completion)
    }

    private static func delete(
        _ loop: ProxyLoop, _ target: TableTarget, head: TableHead?, makesMissing: Bool, until deadline: NIODeadline? = nil,
        completion: @escaping (Outcome) -> Void
    ) {
        var isMissingSomewhere = false
        var tried = Timestamp.never
        func make(then: @escaping (Outcome) -> Void) {
            if let head { return restore(loop, target, head, undoing: tried, completion: then) }
            update(loop, target, creates: true, policy: UpdateTable.anyPolicy, metadata: [], completion: then)
        }
        func undo() {
            make { made in
                // Without that it is not as it was.
                if case .unavailable = made { completion(made) } else { completion(.notEmpty) }
            }
        }
        // Nothing keeps such a container's deletions apart, so an outdated row must not make one undo another.
        func undoIfListed() {
            let deadline = deadline ?? loop.eventLoop.now + patience
            TableListing.run(loop, target, ListTable(table: target.address(0), limit: 1)) { listed in
                switch listed {
                case .unavailable(let failure): completion(.unavailable(failure))
                case .page(_, 0, _) where loop.eventLoop.now < deadline:
                    loop.eventLoop.assumeIsolated().scheduleTask(in: pause) {
                        delete(loop, target, head: head, makesMissing: makesMissing, until: deadline, completion: completion)
                    }
                case .page(_, 0, _): completion(.unavailable(StorageFailure(.busy, "a replica lists a deleted object")))
                case .page: undo()
                }
            }
        }
        let shape = ReplicatedWrite.Shape(replicas: target.primaries.count)
        delete(
            loop, target, shape: shape, isMissing: { isMissingSomewhere = true }, isTried: { tried = max(tried, $0) }
        ) { result in
            switch result {
            case .refused(.notEmpty):
                if let head, loop.cluster.isEventual(head.policy) { undoIfListed() } else { undo() }
            case .unavailable where isMissingSomewhere && makesMissing:
                make { made in
                    guard case .stored = made else { return completion(made) }
                    delete(loop, target, head: head, makesMissing: false, completion: completion)
                }
            default: completion(outcome(result, created: false))
            }
        }
    }

    /// Brings what is known of a container that is there to all replicas, also to those that believe it to be deleted.
    ///
    /// - Parameter deletion: the newest that is void. `missing` is the outcome when there is a newer one.
    static func restore(
        _ loop: ProxyLoop, _ target: TableTarget, _ head: TableHead, undoing deletion: Timestamp,
        completion: @escaping (Outcome) -> Void
    ) {
        var head = head
        // What it had before its deletion must not be there again.
        if head.put <= head.deleted { head.begin(after: head.deleted) }
        run(
            loop, target,
            make: { device, _ in
                .restoreTable(RestoreTable(table: target.address(device), undone: deletion, head: head))
            },
            completion: { completion(outcome($0, created: false)) })
    }

    /// Deletes an account, or a container that has no objects, as it was until a time: what has happened to it since then stays. A container that
    /// is not empty is left as it is, for it is to be deleted again.
    package static func delete(
        _ loop: ProxyLoop, _ target: TableTarget, at timestamp: Timestamp, completion: @escaping (Outcome) -> Void
    ) {
        var shape = ReplicatedWrite.Shape(replicas: target.primaries.count)
        shape.timestamp = timestamp
        delete(loop, target, shape: shape, isMissing: nil, isTried: { _ in }) {
            completion(outcome($0, created: false))
        }
    }

    /// - Parameters:
    ///   - isMissing: called when a replica does not have it; nil: that counts as deleted.
    ///   - isTried: hears with what time.
    private static func delete(
        _ loop: ProxyLoop, _ target: TableTarget, shape: ReplicatedWrite.Shape, isMissing: (() -> Void)?,
        isTried: @escaping (Timestamp) -> Void,
        completion: @escaping (ReplicatedWrite.Result) -> Void
    ) {
        run(
            loop, target, shape: shape,
            translate: { reply, _ in
                // It is gone there already, or never came there.
                guard case .absent = reply else { return reply }
                guard let isMissing else { return .tableStored(created: false) }
                isMissing()
                return .failed(StorageFailure(.busy, "a replica does not have the container"))
            },
            make: { device, timestamp in
                isTried(timestamp)
                let table = target.address(device)
                return switch target.kind {
                case .container: .deleteTable(DeleteTable(table: table, timestamp: timestamp))
                case .account:
                    .deleteAccount(DeleteAccount(table: table, timestamp: timestamp, account: target.account))
                }
            },
            completion: completion)
    }

    /// Writes the row of a container into its account.
    ///
    /// - Parameter timestamp: of the container's PUT or DELETE, so that whatever happens to the container after it is newer.
    package static func list(
        _ loop: ProxyLoop, _ container: [UInt8], policy: UInt8, in account: TableTarget, at timestamp: Timestamp,
        deleted: Bool, completion: @escaping (Outcome) -> Void
    ) {
        let row = TableRow(
            name: container, timestamp: timestamp, deleted: deleted, policy: policy, bytes: 0, count: 0,
            value: ContainerRowValue(put: timestamp).encoded())
        list(loop, row, in: account, completion: completion)
    }

    /// As above, with what the container holds.
    static func list(
        _ loop: ProxyLoop, _ row: TableRow, in account: TableTarget, completion: @escaping (Outcome) -> Void
    ) {
        run(
            loop, account,
            translate: { reply, _ in
                // A report of the container came between: it is there (again), and the row that says so is newer than ours.
                if case .superseded = reply { return .stored(rowStored: true) }
                return reply
            },
            make: { device, _ in
                .putRow(PutRow(table: account.address(device), row: row))
            },
            completion: { completion(outcome($0, created: false)) })
    }

    /// - Parameter lastChance: until when it is tried again while some replicas have the table and others don't; nil: for `patience`.
    private static func run(
        _ loop: ProxyLoop, _ target: TableTarget, shape wanted: ReplicatedWrite.Shape? = nil,
        until lastChance: NIODeadline? = nil,
        translate: @escaping (StorageReply, Int) -> StorageReply = { reply, _ in reply },
        make: @escaping (UInt16, Timestamp) -> StorageRequest,
        completion: @escaping (ReplicatedWrite.Result) -> Void
    ) {
        var shape = wanted ?? ReplicatedWrite.Shape(replicas: target.primaries.count)
        let lastChance = lastChance ?? loop.eventLoop.now + patience
        var isThere = false
        var absent: Set<Int> = []
        var notEmpty: Set<Int> = []
        let majority = Quorum(replicas: target.primaries.count).majority
        shape.refuses = { reply, index in
            switch reply {
            case .policyConflict, .tombstone: return true
            case .notEmpty:
                // One alone may merely not have heard yet that the last object is gone; an object that was acknowledged is known to
                // a majority.
                notEmpty.insert(index)
                return notEmpty.count >= majority
            case .absent:
                absent.insert(index)
                return absent.count >= majority
            default: return false
            }
        }
        ReplicatedRequest.run(
            loop, devices: target.primaries, shape: shape,
            translate: { reply, index in
                let reply = translate(reply, index)
                if case .tableStored = reply { isThere = true }
                return reply
            },
            make: { _, device, timestamp in make(device, timestamp) },
            completion: { result in
                guard case .unavailable = result else { return completion(result) }
                // Nobody else could be asked, or agreed: what the one said stands.
                guard notEmpty.isEmpty else { return completion(.refused(.notEmpty)) }
                // Somebody else's deletion has not reached all of them yet.
                guard isThere, !absent.isEmpty, loop.eventLoop.now < lastChance else { return completion(result) }
                loop.eventLoop.assumeIsolated().scheduleTask(in: pause) {
                    run(
                        loop, target, shape: wanted, until: lastChance, translate: translate, make: make,
                        completion: completion)
                }
            })
    }

    private static func outcome(_ result: ReplicatedWrite.Result, created: Bool) -> Outcome {
        switch result {
        case .stored(let timestamp): .stored(timestamp, created: created)
        case .refused(.notEmpty): .notEmpty
        case .refused(.tombstone): .deleted
        case .refused(.policyConflict(let policy)): .policyConflict(policy)
        case .refused: .missing
        case .unavailable(let failure): .unavailable(failure)
        }
    }
}
