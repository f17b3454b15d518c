import HTTPServer
import NIOCore
import StorageWire

/// Containers come into being, and their accounts with the first of them.
extension GatewayRequest {
    /// Makes a container, or changes the metadata of one that is there.
    ///
    /// - Parameters:
    ///   - policy: `UpdateTable.anyPolicy` for that which it has, or the default.
    ///   - metadata: an empty value removes an item.
    ///   - state: what the container was a moment before.
    ///   - then: whether it was made.
    func makeContainer(
        _ target: TableTarget, policy: UInt8, metadata: [ObjectHead.Header], state: TableState,
        then: @escaping (Result<Bool, OperationError>) -> Void
    ) {
        // Replicas that lack the container make it when they hear of this, and have to make the same.
        let isNamed = policy != UpdateTable.anyPolicy
        if state.isLive, let old = state.head?.policy {
            return put(target, isNamed ? policy : old, metadata, state, mayHaveOther: !isNamed, then: then)
        }
        let new = isNamed ? policy : loop.cluster.defaultPolicy.index
        // As some proxies may still believe.
        let hadOther = state.head.map { $0.policy != new } ?? false
        if hadOther, let old = state.head?.policy, loop.cluster.isEventual(old) != loop.cluster.isEventual(new) {
            return then(
                .failure(
                    OperationError(
                        .conflict, "The container recently had a storage policy with a different consistency")))
        }
        makeAccount(target.account) { [self] error in
            if let error { return then(.failure(error)) }
            put(target, new, metadata, state, mayHaveOther: !isNamed) { [self] result in
                guard hadOther, case .success(true) = result else { return then(result) }
                // By then every proxy looks anew, and no object goes where the container of before had its own.
                loop.eventLoop.assumeIsolated().scheduleTask(in: ContainerFactsCache.lifetime) { then(result) }
            }
        }
    }

    /// Makes a container that is missing, with nothing special about it.
    func makeContainer(_ name: [UInt8], in account: [UInt8], then: @escaping (Result<Bool, OperationError>) -> Void) {
        let target = TableTarget(cluster: loop.cluster, account: account, container: name)
        TableRead.run(loop, target) { [self] outcome in
            switch outcome {
            case .unavailable(let failure): then(.failure(unavailable(failure)))
            case .state(let state):
                makeContainer(target, policy: target.impliedPolicy(state), metadata: [], state: state, then: then)
            }
        }
    }

    /// A container that the store keeps for itself, which comes into being when it is needed.
    func findOwn(_ container: [UInt8], then: @escaping (Result<ContainerFacts, OperationError>) -> Void) {
        func find(isMade: Bool) {
            self.find(account: LeftSegments.account, container: container) { [self] result in
                switch result {
                case .failure(let failure): then(.failure(unavailable(failure)))
                case .success(let facts?): then(.success(facts))
                case .success(nil):
                    guard !isMade else { return then(.failure(OperationError(.unavailable))) }
                    makeContainer(container, in: LeftSegments.account) { result in
                        if case .failure(let error) = result { then(.failure(error)) } else { find(isMade: true) }
                    }
                }
            }
        }
        find(isMade: false)
    }

    private func unavailable(_ failure: StorageFailure) -> OperationError {
        log(failure)
        return OperationError(.unavailable)
    }

    private func makeAccount(_ account: [UInt8], then: @escaping (OperationError?) -> Void) {
        let target = TableTarget(cluster: loop.cluster, account: account)
        TableRead.run(loop, target) { [self] outcome in
            switch outcome {
            case .unavailable(let failure): then(unavailable(failure))
            case .state(let state):
                if state.isLive { return then(nil) }
                TableChanges.update(
                    loop, target, creates: true, policy: UpdateTable.anyPolicy, metadata: []
                ) { [self] outcome in
                    switch outcome {
                    case .stored: then(nil)
                    case .deleted, .missing, .notEmpty, .policyConflict: then(OperationError(.notFound))
                    case .unavailable(let failure): then(unavailable(failure))
                    }
                }
            }
        }
    }

    /// - Parameter mayHaveOther: whether the container may have another policy, if somebody else has made it meanwhile.
    private func put(
        _ target: TableTarget, _ policy: UInt8, _ metadata: [ObjectHead.Header], _ state: TableState,
        mayHaveOther: Bool, then: @escaping (Result<Bool, OperationError>) -> Void
    ) {
        ContainerChanges.put(loop, target, policy: policy, metadata: metadata, state: state) { [self] outcome in
            if case .policyConflict(let existing) = outcome, mayHaveOther {
                return put(target, existing, metadata, state, mayHaveOther: false, then: then)
            }
            then(changed(outcome, target))
        }
    }

    /// What a change of a container means to a client: whether it was made, or an error.
    func changed(_ outcome: TableChanges.Outcome, _ target: TableTarget) -> Result<Bool, OperationError> {
        gateway.facts.remove(target.hash)
        for heir in SegmentEncryption.containers(of: target.container) {
            gateway.facts.remove(loop.hash(account: target.account, container: heir))
        }
        switch outcome {
        case .stored(_, let created): return .success(created)
        case .policyConflict(let existing):
            let policy = loop.cluster.policyName(existing)
            return .failure(OperationError(.conflict, "Container has storage policy '\(policy)'"))
        case .missing, .deleted, .notEmpty: return .failure(OperationError(.notFound))
        case .unavailable(let failure): return .failure(unavailable(failure))
        }
    }
}

extension GatewayRequest {
    /// A page of a container's rows; answers the request when it can't be had.
    func read(
        _ table: TableTarget, _ query: ListTable, then: @escaping (TableState, [ListingEntry]) -> Void
    ) {
        TableListing.runForClient(
            loop, table, query, acceptsMinority: loop.cluster.acceptsMinority, reserve: exchange.reserveDocument
        ) { [self] outcome in
            switch outcome {
            case .unavailable(let failure): fail(failure)
            case .page(let state, _, let entries):
                guard isCertain(of: state.head) else { return fail(Self.uncertainAccount) }
                guard state.isLive else { return fail(OperationError(.notFound)) }
                var read: [ListingEntry] = []
                guard ListingEntry.forEach(in: entries, { read.append($0) }) else {
                    return fail(StorageFailure(.corrupt, "a listing can't be read"))
                }
                then(state, read)
            }
        }
    }
}

extension GatewayRequest {
    /// Goes on with the counts that a response may show; responds with 503 when they cannot be had.
    func recount(_ target: TableTarget, _ state: TableState, then: @escaping (TableState) -> Void) {
        TableRecount.run(loop, target, state, waits: head.method == .head) { [self] outcome in
            switch outcome {
            case .unavailable(let failure): fail(failure)
            case .state(let state): then(state)
            }
        }
    }
}

extension TableTarget {
    /// The store's own containers get the first storage policy: they are never deleted, and it is never removed.
    fileprivate func impliedPolicy(_ state: TableState) -> UInt8 {
        account == LeftSegments.account && !state.isLive ? 0 : UpdateTable.anyPolicy
    }
}
