import NIOCore
package import StorageWire

/// Containers as clients make and delete them: whoever hears that it is done finds it in the account's listing too.
package enum ContainerChanges {
    /// Makes a container, or changes its metadata (an empty value removes an item).
    ///
    /// The account is told of one that was there too: whoever made it may have heard that this failed, since the account could not be told.
    ///
    /// - Parameter state: what the container was a moment before.
    package static func put(
        _ loop: ProxyLoop, _ target: TableTarget, policy: UInt8, metadata: [ObjectHead.Header], state: TableState,
        completion: @escaping (TableChanges.Outcome) -> Void
    ) {
        if state.isLive, !state.isStartKnown, let head = state.head {
            func put(_ state: TableState) {
                Self.put(loop, target, policy: policy, metadata: metadata, state: state, completion: completion)
            }
            return TableChanges.restore(loop, target, head, undoing: head.deleted) { outcome in
                switch outcome {
                case .stored:
                    var state = state
                    state.isStartKnown = true
                    put(state)
                case .missing:
                    // Somebody has deleted it since.
                    TableRead.run(loop, target) { outcome in
                        switch outcome {
                        case .state(let state): put(state)
                        case .unavailable(let failure): completion(.unavailable(failure))
                        }
                    }
                default: completion(outcome)
                }
            }
        }
        MetadataCompaction.runIfDue(loop, target, state, failed: { completion(.unavailable($0)) }) {
            write(loop, target, policy: policy, metadata: metadata, state: state, completion: completion)
        }
    }

    private static func write(
        _ loop: ProxyLoop, _ target: TableTarget, policy: UInt8, metadata: [ObjectHead.Header], state: TableState,
        completion: @escaping (TableChanges.Outcome) -> Void
    ) {
        // Also of one that lives on because of its objects.
        let deletion = state.head.flatMap { $0.put > $0.deleted ? nil : $0.deleted }
        TableChanges.update(
            loop, target, creates: true, policy: policy,
            metadata: (deletion.map { [TableHead.madeAnew(after: $0)] } ?? []) + metadata, above: deletion ?? .never
        ) { outcome, isNews in
            guard case .stored(let timestamp, _) = outcome else { return completion(outcome) }
            func tell() {
                tellAccount(loop, target, policy: policy, state, at: timestamp, isNews: isNews) { listed in
                    if case .unavailable = listed { completion(listed) } else { completion(outcome) }
                }
            }
            guard isNews, deletion == nil, let head = state.head else { return tell() }
            voidMetadata(loop, target, ofDeletionAfter: head.deleted) { failure in
                if let failure { completion(.unavailable(failure)) } else { tell() }
            }
        }
    }

    /// What was made may have been deleted by somebody else since it was looked at: then it was made anew, and must not have its old metadata.
    private static func voidMetadata(
        _ loop: ProxyLoop, _ target: TableTarget, ofDeletionAfter known: Timestamp,
        then: @escaping (StorageFailure?) -> Void
    ) {
        TableRead.run(loop, target) { outcome in
            switch outcome {
            case .unavailable(let failure): then(failure)
            case .state(let state):
                guard let deletion = state.head?.deleted, deletion > known else { return then(nil) }
                TableChanges.update(
                    loop, target, creates: false, policy: UpdateTable.anyPolicy,
                    metadata: [TableHead.madeAnew(after: deletion)], above: deletion
                ) { outcome, _ in
                    if case .unavailable(let failure) = outcome { then(failure) } else { then(nil) }
                }
            }
        }
    }

    /// - Parameters:
    ///   - state: what the container was before it was made, or changed, at `timestamp`.
    ///   - isNews: whether that was news to some replica. Then somebody may have deleted it in between, and this has made it anew.
    private static func tellAccount(
        _ loop: ProxyLoop, _ target: TableTarget, policy: UInt8, _ state: TableState, at timestamp: Timestamp,
        isNews: Bool, completion: @escaping (TableChanges.Outcome) -> Void
    ) {
        let account = TableTarget(cluster: loop.cluster, account: target.account)
        guard let head = state.head, state.isLive else {
            return TableChanges.list(
                loop, target.container, policy: policy, in: account, at: timestamp, deleted: false,
                completion: completion)
        }
        var row = TableRow(container: head, bytes: state.bytes, count: state.count, lastChange: state.lastChange)
        if isNews { row.timestamp = max(row.timestamp, timestamp) }
        TableChanges.list(loop, row, in: account, completion: completion)
    }

    /// Changes the metadata of a container that is there (an empty value removes an item).
    ///
    /// - Parameters:
    ///   - state: what the container was a moment before.
    ///   - known: the change gets a later time than this.
    package static func post(
        _ loop: ProxyLoop, _ target: TableTarget, metadata: [ObjectHead.Header], state: TableState,
        above known: Timestamp = .never,
        completion: @escaping (TableChanges.Outcome) -> Void
    ) {
        func change() {
            MetadataCompaction.runIfDue(loop, target, state, failed: { completion(.unavailable($0)) }) {
                TableChanges.update(
                    loop, target, creates: false, policy: UpdateTable.anyPolicy, metadata: metadata, above: known
                ) { outcome, _ in completion(outcome) }
            }
        }
        guard !state.isStartKnown, let head = state.head else { return change() }
        TableChanges.restore(loop, target, head, undoing: head.deleted) { outcome in
            if case .stored = outcome { change() } else { completion(outcome) }
        }
    }

    /// Deletes a container that has no objects.
    ///
    /// Objects may have been deleted a moment before, each at another majority of the replicas: then most replicas still list one, and none of them
    /// is right. Whether there are any tells only the merged listing, and replicas that are behind are given time to hear of the last deletions.
    ///
    /// - Parameter isAllowed: a container that it rejects stays as it is, and counts as missing.
    package static func remove(
        _ loop: ProxyLoop, _ target: TableTarget, if isAllowed: ((TableHead) -> Bool)? = nil,
        completion: @escaping (TableChanges.Outcome) -> Void
    ) {
        remove(loop, target, if: isAllowed, until: loop.eventLoop.now + TableChanges.patience, completion: completion)
    }

    private static func remove(
        _ loop: ProxyLoop, _ target: TableTarget, if isAllowed: ((TableHead) -> Bool)?, until lastChance: NIODeadline,
        completion: @escaping (TableChanges.Outcome) -> Void
    ) {
        let query = ListTable(table: target.address(target.primaries.first ?? 0), limit: 1)
        TableListing.run(loop, target, query) { outcome in
            switch outcome {
            case .unavailable(let failure): completion(.unavailable(failure))
            case .page(let state, _, _) where !state.isLive: completion(.missing)
            case .page(let state, _, _) where state.head.flatMap({ isAllowed?($0) }) == false: completion(.missing)
            case .page(_, let count, _) where count > 0: completion(.notEmpty)
            case .page(let state, _, _):
                delete(loop, target, state: state) { outcome in
                    guard case .notEmpty = outcome, loop.eventLoop.now < lastChance else { return completion(outcome) }
                    loop.eventLoop.assumeIsolated().scheduleTask(in: TableChanges.pause) {
                        remove(loop, target, if: isAllowed, until: lastChance, completion: completion)
                    }
                }
            }
        }
    }

    /// - Parameter state: what the container was a moment before: it is that again when it can't be deleted after all.
    private static func delete(
        _ loop: ProxyLoop, _ target: TableTarget, state: TableState,
        completion: @escaping (TableChanges.Outcome) -> Void
    ) {
        TableChanges.delete(loop, target, head: state.head) { outcome in
            guard case .stored(let timestamp, _) = outcome else { return completion(outcome) }
            func unlist() {
                TableChanges.list(
                    loop, target.container, policy: 0, in: TableTarget(cluster: loop.cluster, account: target.account),
                    at: timestamp, deleted: true
                ) { listed in
                    if case .unavailable = listed { completion(listed) } else { completion(outcome) }
                }
            }
            guard let head = state.head, head.sharding != nil else { return unlist() }
            // The replicas of a sharded container cannot see an object that has arrived since it was listed.
            TableListing.run(loop, target, ListTable(table: target.address(0), limit: 1)) { listed in
                switch listed {
                case .unavailable(let failure): completion(.unavailable(failure))
                case .page(_, 0, _): unlist()
                case .page:
                    TableChanges.restore(loop, target, head, undoing: timestamp) { restored in
                        if case .unavailable = restored { completion(restored) } else { completion(.notEmpty) }
                    }
                }
            }
        }
    }
}
