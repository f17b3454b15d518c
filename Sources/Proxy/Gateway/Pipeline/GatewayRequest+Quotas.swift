import Access
import HTTPServer
import StorageWire

/// Whether there is room for another object in what an account or a container may hold.
///
/// The counts are those of a moment before, and nobody knows how long a chunked body gets: a quota may be passed by what is
/// under way at the same time, as with OpenStack Swift.
extension GatewayRequest {
    /// Lets the request go on, unless it would make more than the quotas allow.
    func checkQuotas() {
        guard head.method == .put, let facts, facts.hasPreparation, case .object(_, _, let object) = endpoint else {
            return proceed(after: .quota)
        }
        exchange.pauseBody()
        prepare(facts, object: object, length: UInt64(clamping: head.contentLength ?? 0)) { [self] error in
            if let error { fail(error) } else { proceed(after: .quota) }
        }
    }

    /// What has to be done before an object is written: looks whether there is room for it, and has a copy of the one before where the container wants that.
    func prepare(
        _ facts: ContainerFacts, object: [UInt8], length: UInt64, then: @escaping (OperationError?) -> Void
    ) {
        func archive() {
            // A part replaces nothing: the completion of its upload does.
            guard case .archived(let container, _) = facts.versioning, !call.isAboutPart
            else { return then(nil) }
            guard let target = facts.target(object, in: loop.cluster) else { return then(OperationError(.unavailable)) }
            ArchivedVersions(loop, target, container).keep(then: then)
        }
        guard let quotas = facts.quotas else { return archive() }
        check(quotas, facts.head.account, facts.head.container, length: length) { error in
            if let error { then(error) } else { archive() }
        }
    }

    /// 413 when another object of this length is too much.
    func check(
        _ quotas: Quotas, _ account: [UInt8], _ container: [UInt8], length: UInt64,
        then: @escaping (OperationError?) -> Void
    ) {
        func exceeded(_ text: String) { then(OperationError(.tooLarge, text)) }
        func read(_ target: TableTarget, _ body: @escaping (TableState) -> Void) {
            TableRead.run(loop, target, acceptsMinority: loop.cluster.acceptsMinority) { [self] outcome in
                switch outcome {
                case .state(let state): body(state)
                case .unavailable(let failure):
                    log(failure)
                    then(OperationError(.unavailable))
                }
            }
        }
        func checkAccount() {
            let isFree = quotas.account.isEmpty && quotas.policy.isEmpty || identity?.isResellerAdmin ?? false
            if isFree { return then(nil) }
            read(TableTarget(cluster: loop.cluster, account: account)) { state in
                guard !quotas.account.isExceeded(by: length, with: (state.bytes, state.count)) else {
                    return exceeded("Upload exceeds quota.")
                }
                let sum = state.sums.first { $0.policy == quotas.policyIndex }
                guard !quotas.policy.isExceeded(by: length, with: (sum?.bytes ?? 0, sum?.count ?? 0)) else {
                    return exceeded("Upload exceeds policy quota.")
                }
                then(nil)
            }
        }
        if quotas.container.isEmpty { return checkAccount() }
        read(TableTarget(cluster: loop.cluster, account: account, container: container)) { state in
            guard !quotas.container.isExceeded(by: length, with: (state.bytes, state.count)) else {
                return exceeded("Upload exceeds quota.")
            }
            checkAccount()
        }
    }
}
