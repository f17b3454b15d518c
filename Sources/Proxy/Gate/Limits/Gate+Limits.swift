import HTTPServer
import NIOCore
import Ring
import StorageWire

/// The one stage of rate limits: those on requests and bytes (`RequestThrottle`), then OpenStack's (`RateLimits`).
extension Gate {
    /// False for most requests.
    var hasLimits: Bool {
        (request.loop.settings?.traffic != nil || request.loop.settings?.rateLimits != nil
            || request.bucket?.trafficLimit != nil || request.bucket?.auditsObjects == true) && !requester.isRecovery
            && !requester.isLinkedSite
    }

    /// Waits for the limits on what the path names.
    func waitForLimits() async throws {
        let (endpoint, method) = (request.endpoint, request.head.method)
        if request.loop.settings?.traffic != nil || request.bucket?.trafficLimit != nil, method != .options,
            let account = endpoint.account
        {
            // The owner's limit spares requests about the bucket itself, so that the owner can always change it.
            let ownersLimit = endpoint.object == nil ? nil : request.bucket?.trafficLimit
            let user = TrafficMeter.ofUser(of: request, in: account)
            // Its snapshots count as the bucket.
            let name = request.bucket?.head.container ?? endpoint.container
            let place = TrafficMeter.of(account, name, ownersLimit: ownersLimit, for: request)
            let isCertain = request.grant?.isUnconditional ?? false
            try await RequestThrottle.admit(
                request, for: isCertain ? user + place : user, unconfirmed: isCertain ? [] : place)
        }
        switch (endpoint, method) {
        case (.container(let account, _), .put), (.container(let account, _), .delete):
            try await waitForTurn(.containers(of: account))
        case (.container(let account, let container), .get):
            try await waitForTurn(.listing(account: account, container: container))
        case (.object(let account, let container, _), _) where [.put, .post, .delete].contains(method):
            try await waitForTurn(.objects(account: account, container: container))
        default: break
        }
        try await request.audit.waitIfRecorded()
        try request.checkConnected()
    }

    /// Waits for the limits of another bucket that the request has been allowed to use.
    func waitForLimits(in bucket: ContainerFacts, isWrite: Bool) async throws {
        let (account, name) = (bucket.head.account, bucket.head.container)
        if request.loop.settings?.traffic != nil || bucket.trafficLimit != nil {
            let place = TrafficMeter.of(account, name, ownersLimit: bucket.trafficLimit, for: request)
            try await RequestThrottle.admit(request, for: TrafficMeter.ofUser(of: request, in: account) + place)
        }
        if isWrite { try await waitForTurn(.objects(account: account, container: name)) }
        if bucket.auditsObjects { try await request.audit.waitForBudget(isAboutObject: true) }
    }

    func waitForTurn(_ subject: RateLimits.Subject) async throws {
        let loop = request.loop
        guard let limits = loop.settings?.rateLimits, let needsSize = limits.needsSize(subject) else { return }
        let table =
            switch subject {
            case .containers(let account): TableTarget(cluster: loop.cluster, account: account)
            case .objects(let account, let container), .listing(let account, let container):
                TableTarget(cluster: loop.cluster, account: account, container: container)
            }
        var size = limits.size(of: table.hash, now: .now())
        if needsSize, size == nil {
            let count = UInt64(
                clamping: try await loop.replicas.read(table, acceptsMinority: loop.cluster.acceptsMinority).count)
            limits.note(size: count, of: table.hash, now: .now())
            size = count
        }
        guard let wait = limits.take(subject, table.hash, size: size ?? 0, now: .now()) else {
            throw RateLimits.refusal
        }
        if wait > .zero { await request.sleep(wait) }
    }
}
