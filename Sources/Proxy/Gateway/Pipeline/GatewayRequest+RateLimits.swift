import HTTPServer
import NIOCore
import Ring
import StorageWire

/// Waiting for one's turn where operators limit how often something may be done.
extension GatewayRequest {
    /// Lets the request go on when it is its turn, or refuses it.
    func limitRate() {
        // The client may have gone while its rights were looked up: nobody would end what the handler begins.
        guard !isGone else { return }
        guard let limits = loop.settings?.rateLimits, let subject = limitedSubject else {
            return proceed(after: .rateLimit)
        }
        if head.method == .put, case .object = endpoint { exchange.pauseBody() }
        waitForTurn(subject, limits) { [self] error in
            if let error { fail(error) } else if !isGone { proceed(after: .rateLimit) }
        }
    }

    /// Goes on at once where nothing is limited.
    func waitForTurn(_ subject: RateLimits.Subject, then: @escaping (OperationError?) -> Void) {
        guard let limits = loop.settings?.rateLimits else { return then(nil) }
        waitForTurn(subject, limits, then: then)
    }

    private func waitForTurn(
        _ subject: RateLimits.Subject, _ limits: RateLimits, then: @escaping (OperationError?) -> Void
    ) {
        guard let needsSize = limits.needsSize(subject) else { return then(nil) }
        let hash: PathHash
        switch subject {
        case .containers(let account): hash = loop.cluster.hasher.hash(account: account)
        case .objects(let account, let container), .listing(let account, let container):
            hash = loop.hash(account: account, container: container)
            guard needsSize, limits.size(of: hash, now: .now()) == nil else { break }
            let target = TableTarget(cluster: loop.cluster, account: account, container: container)
            return TableRead.run(loop, target, acceptsMinority: loop.cluster.acceptsMinority) { [self] outcome in
                switch outcome {
                case .unavailable(let failure):
                    log(failure)
                    then(OperationError(.unavailable))
                case .state(let state):
                    let size = UInt64(clamping: state.count)
                    limits.note(size: size, of: hash, now: .now())
                    take(subject, limits, hash, size: size, then: then)
                }
            }
        }
        take(subject, limits, hash, size: limits.size(of: hash, now: .now()) ?? 0, then: then)
    }

    private func take(
        _ subject: RateLimits.Subject, _ limits: RateLimits, _ hash: PathHash, size: UInt64,
        then: @escaping (OperationError?) -> Void
    ) {
        guard let wait = limits.take(subject, hash, size: size, now: .now()) else { return then(RateLimits.refusal) }
        guard wait > .zero else { return then(nil) }
        loop.eventLoop.assumeIsolated().scheduleTask(in: wait) { then(nil) }
    }

    /// What the request itself does; those that do several things wait for each.
    private var limitedSubject: RateLimits.Subject? {
        switch (endpoint, head.method) {
        case (.container(let account, _), .put), (.container(let account, _), .delete): .containers(of: account)
        case (.container(let account, let container), .get): .listing(account: account, container: container)
        case (.object(let account, let container, _), .put), (.object(let account, let container, _), .post),
            (.object(let account, let container, _), .delete):
            .objects(account: account, container: container)
        default: nil
        }
    }
}
