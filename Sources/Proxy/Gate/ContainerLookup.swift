import HTTPServer
import NIOCore
import Ring
import StorageWire

/// Finds accounts and containers, in the cache or on a majority of their replicas.
struct ContainerLookup {
    struct Account {
        /// The containers of a deleted account cannot be used until it is created again.
        var isUsable: Bool
        /// Whether a majority of its replicas says so. Less is enough only for an eventual storage policy.
        var isCertain = true
        var head: TableHead?
    }

    static let uncertainAccount = OperationError(StorageFailure(.unreachable, "no majority of the account's replicas"))

    private let request: ProxyRequest
    var loop: ProxyLoop { request.loop }
    private var cache: ContainerFactsCache { request.gateway.facts }

    init(_ request: ProxyRequest) {
        self.request = request
    }

    func account(_ name: [UInt8], acceptsMinority: Bool) async throws -> Account {
        let target = TableTarget(cluster: loop.cluster, account: name)
        func cached() -> Account? {
            cache.head(ofAccount: target.hash, now: loop.eventLoop.now).map { Account(isUsable: true, head: $0) }
        }
        if let known = cached() { return known }
        let lookup = await cache.lookups.leadOrAwait(target.hash, on: loop)
        defer { cache.lookups.end(lookup) }
        if let known = cached() { return known }
        let generation = cache.generation
        var isCertain = true
        let acceptMinority = { (_: TableState) in
            isCertain = false
            return true
        }
        let isEnough = acceptsMinority && loop.cluster.acceptsMinority != nil
        let state = try await loop.replicas.read(target, acceptsMinority: isEnough ? acceptMinority : nil)
        let isUsable = !state.isRefusedAccount(at: request.now)
        if isUsable, isCertain {
            cache.insert(account: target.hash, head: state.head, generation: generation, now: loop.eventLoop.now)
        }
        return Account(isUsable: isUsable, isCertain: isCertain, head: state.head)
    }

    func cachedContainer(_ name: [UInt8], in account: [UInt8]) -> ContainerFacts? {
        cache.facts(of: loop.hash(account: account, container: name), now: loop.eventLoop.now)
    }

    /// Returns `nil` if there is no such container, or no account for it.
    func container(_ name: [UInt8], in account: [UInt8]) async throws -> ContainerFacts? {
        if let known = cachedContainer(name, in: account) { return known }
        let lookup = await cache.lookups.leadOrAwait(loop.hash(account: account, container: name), on: loop)
        defer { cache.lookups.end(lookup) }
        if let known = cachedContainer(name, in: account) { return known }
        return try await readContainer(name, in: account)
    }

    func readContainer(_ name: [UInt8], in accountName: [UInt8]) async throws -> ContainerFacts? {
        let generation = cache.generation
        let account = try await account(accountName, acceptsMinority: true)
        guard account.isUsable else { return nil }
        let target = TableTarget(cluster: loop.cluster, account: accountName, container: name)
        let asked = loop.eventLoop.now
        let state = try await BucketClosure(loop, target).read(acceptsMinority: loop.cluster.acceptsMinority)
        guard account.isCertain || state.head.map({ loop.cluster.isEventual($0.policy) }) ?? false else {
            throw Self.uncertainAccount
        }
        guard state.isLive, let head = state.head, !head.isRetired else { return nil }
        let quotas = Quotas(container: head, account: account.head, policy: loop.cluster.policyName(head.policy))
        request.gateway.storedDocuments.check(head)
        let own = loop.defaultEncryption(of: head)
        var encryption = own
        var isComplete = true
        do { encryption = try await SegmentEncryption.findDefault(of: target, own: own, loop) ?? own } catch {
            // Only a request that stores bytes needs the other bucket.
            guard request.isRead || request.head.method == .delete else { throw error }
            isComplete = false
        }
        let facts = ContainerFacts(
            of: target.hash, head: head, account: account.head, quotas: quotas.isEmpty ? nil : quotas,
            encryption: encryption)
        if isComplete { cache.insert(facts, generation: generation, now: asked) }
        return facts
    }
}
