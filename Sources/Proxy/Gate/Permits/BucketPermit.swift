import Daemon
import HTTPServer
import NIOCore
import Ring
package import StorageWire

/// The right to do one thing with a bucket. Only the `Gate` makes it.
///
/// In the Swift API, an owner's request reads the container only once, so the `Deny` statements of its policy are
/// applied by the operations here, to the head that they read.
package struct BucketPermit {
    package let request: ProxyRequest
    /// The bucket at the admission. In the S3 API it is set unless the action creates it; in the Swift API, not always.
    package let facts: ContainerFacts?
    package let table: TableTarget
    private var access: AccessRequest
    private let grant: AccessDecision.Grant
    private let isAccountCertain: Bool

    init(
        _ request: ProxyRequest, _ access: AccessRequest, grant: AccessDecision.Grant, facts: ContainerFacts?,
        isAccountCertain: Bool
    ) {
        self.request = request
        self.access = access
        self.grant = grant
        self.facts = facts
        self.isAccountCertain = isAccountCertain
        if let facts, facts.isSnapshot { self.access.bucket = facts.head.container }
        table = TableTarget(cluster: request.loop.cluster, account: access.account, container: self.access.bucket ?? [])
            .at(snapshot: facts?.view?.number)
    }

    var loop: ProxyLoop { request.loop }
    var action: AccessAction { access.action }
    package var account: [UInt8] { table.account }
    /// For a snapshot, that of the live bucket.
    package var name: [UInt8] { table.container }
    /// Whether the requester acts as the account's owner, or a policy has allowed the action.
    package var isOwner: Bool { grant.isOwner }

    // MARK: Rights

    /// Fails unless further actions are allowed too, such as setting the ACL of a new bucket.
    package func require(_ others: [AccessAction]) async throws {
        try await request.gate.require(others, accompanying: access, grant, AccessFacts(bucket: .some(facts)))
    }

    /// For a request that decides on many objects, and lets other connections have their turn between them.
    package func renewMatchBudget() { request.matchBudget = nil }

    /// Fails if a policy denies a further action to a request of the Swift API.
    ///
    /// - Parameter head: `nil` if the container does not exist.
    package func refuseIfDenied(_ action: AccessAction, _ head: TableHead?, conditions: [String: [UInt8]] = [:])
        throws(OperationError)
    {
        let other = AccessRequest(action: action, account: account, bucket: name, conditions: conditions)
        try AccessDecision.denial(of: other, head, request.gate).check()
        // As in `Gate.decision`, only denials share a budget.
        if request.call.api == .swift { request.matchBudget = nil }
    }

    /// Applies what the admission has left for the time when the container is read.
    package func confirm(_ state: TableState, conditions: [String: [UInt8]] = [:]) throws {
        guard isAccountCertain || state.head.map({ loop.cluster.isEventual($0.policy) }) ?? false else {
            throw ContainerLookup.uncertainAccount
        }
        if state.isLive, state.head?.isBeingRecovered == true, !request.requester.isRecovery {
            throw RecoveryMark.refusal
        }
        if !request.isRead, state.isLive, TransferMark(of: state.head) != nil { throw TransferMark.refusal }
        if state.isLive, state.head?.isRetired == true {
            guard access.action.effect == .create else { throw OperationError(.notFound) }
            throw OperationError(.conflict, "A deleted bucket of this name is still being copied into its forks.")
        }
        guard access.defersDenials, state.isLive || access.action.effect == .create else { return }
        try refuseIfDenied(access.action, state.isLive ? state.head : nil, conditions: conditions)
        if table.snapshot != nil, access.action.showsKeys {
            try refuseIfDenied(.listSnapshot, state.head, conditions: conditions)
        }
    }

    // MARK: Reading

    /// The bucket as it is now, whatever is cached. It may be deleted, or never have existed.
    ///
    /// - Parameter acceptsMinority: whether an eventual storage policy may be read from fewer than a majority.
    package func readState(acceptsMinority: Bool = false) async throws -> TableState {
        let state = try await loop.replicas.read(
            table, acceptsMinority: acceptsMinority ? loop.cluster.acceptsMinority : nil)
        try confirm(state)
        return state
    }

    /// The bucket's settings as they are now. Fails with `notFound` if it does not exist.
    package func readHead() async throws -> TableHead {
        let state = try await readState()
        guard state.isLive, let head = state.head else { throw OperationError(.notFound) }
        return head
    }

    /// A page of the listing, with its entries still encoded. Fails with `notFound` if the bucket does not exist.
    ///
    /// - Parameter conditions: the listing's values of `s3:prefix` and the like, for the Swift API.
    package func list(_ query: ListTable, conditions: [String: [UInt8]] = [:]) async throws -> ListingPage {
        try confirmed(try await request.list(table, prepared(query), sharded: shardedHead), conditions: conditions)
    }

    /// Like `list`, for a page that is small enough not to queue behind large listings.
    package func listUnqueued(_ query: ListTable) async throws -> ListingPage {
        let acceptsMinority = loop.cluster.acceptsMinority
        return try confirmed(
            try await loop.listings.list(
                table, prepared(query), acceptsMinority: acceptsMinority, sharded: shardedHead, for: request))
    }

    /// Saves a fork the second read of its own rows.
    private func prepared(_ query: ListTable) -> ListTable {
        var query = query
        query.includesEvidenceValue = facts?.base != nil && !query.delimiter.isEmpty
        return query
    }

    /// A listing of the Swift API shows the container's metadata, so it needs the current head.
    private var shardedHead: TableHead? { request.call.api == .swift ? nil : facts?.leasedShardedHead(on: loop) }

    private func confirmed(_ page: ListingPage, conditions: [String: [UInt8]] = [:]) throws -> ListingPage {
        try confirm(page.state, conditions: conditions)
        guard page.state.isLive else { throw OperationError(.notFound) }
        return page
    }

    /// Which of a key's versions the S3 API calls `null`, for a listing of versions.
    package func nullVersion(of key: [UInt8]) async throws -> VersionChoice {
        guard let facts, facts.hasVersions, let plan = facts.plan(for: key, in: loop.cluster) else {
            return .unversioned
        }
        return try await NullVersion(loop, plan).locate() ?? .unversioned
    }

    /// The state with the counts that a response may show.
    package func recount(_ state: TableState) async throws -> TableState { try await request.recount(table, state) }

    /// Has the response of the Swift API use the container's settings, such as those for CORS.
    package func useSettings(of head: TableHead) {
        if table.snapshot == nil { request.bucket = ContainerFacts(of: table.hash, head: head) }
    }

    /// Whether any object, version or multipart upload has a key that begins with a slash.
    package func hasKeysWithLeadingSlash() async throws -> Bool { try await loop.hasKeysWithLeadingSlash(in: table) }

    // MARK: The operator's settings

    package var swiftEnforcesPolicies: Bool { loop.swiftEnforcesPolicies }
    /// The dialect of a new bucket that names none.
    package var standardDialect: BucketDialect { loop.standardDialect }

    /// The items that give a new bucket a dialect.
    package func items(for dialect: BucketDialect) -> [ObjectHead.Header] { loop.items(for: dialect) }

    /// How new objects are encrypted, by the bucket's setting or else the operator's.
    package func defaultEncryption(of head: TableHead) -> Encryption? { loop.defaultEncryption(of: head) }

    // MARK: Changing

    /// Fails unless the requester may use the key of this encryption in the bucket's account.
    package func requireKey(for encryption: Encryption?) async throws(EncryptionProblem) {
        _ = try await loop.keys.key(for: encryption, in: account, by: request)
    }

    /// Returns when no proxy relies on settings that it has cached before now.
    package func waitForCaches() async { await loop.waitForCaches() }

    /// Waits until nobody else changes the bucket's metadata through this proxy.
    package func takeTurn() async throws -> MetadataTurns.Turn { try await request.takeTurn(table.hash) }

    /// Whether all settings share one limit, because nodes of release 1.0 drop what exceeds it.
    package var sharesRoom: Bool { loop.cluster.formats < .release1Point1 }

    /// Sets items that depend on their present values, and loses no concurrent change that is made in this way.
    ///
    /// - Parameter change: may be called several times. `isRetry`: the head may already have an earlier result.
    package func amend(_ change: (TableHead, _ isRetry: Bool) throws -> [ObjectHead.Header]) async throws {
        let turn = try await takeTurn()
        defer { withExtendedLifetime(turn) {} }
        defer { request.gateway.facts.remove(table.hash) }
        let state = try await readState()
        guard state.isLive, let head = state.head else { throw OperationError(.notFound) }
        request.audit.note(changes: try change(head, false), bucket: name)
        try await HeadAmendment(loop: loop, table: table).run(after: state, change)
    }

    /// Sets items of the bucket; an empty value removes one.
    ///
    /// - Parameter state: from `readState`.
    package func update(_ metadata: [ObjectHead.Header], after state: TableState) async throws {
        request.audit.note(changes: metadata, bucket: name)
        try await ContainerCreation(request, table).update(metadata, after: state)
    }

    /// Creates the bucket, and its account if necessary, or updates the one that exists. Returns whether it is new.
    ///
    /// - Parameters:
    ///   - policy: `UpdateTable.anyPolicy` for the storage policy that it has, or the default.
    ///   - state: from `readState`.
    @discardableResult
    package func create(
        policy: UInt8 = UpdateTable.anyPolicy, metadata: [ObjectHead.Header] = [], after state: TableState
    )
        async throws -> Bool
    {
        // Of the path, the gate has taken the turn already.
        if !access.defersDenials { try await request.gate.waitForTurn(.containers(of: account)) }
        if !state.isLive { try await requireOrdinaryName() }
        request.audit.note(changes: metadata, bucket: name)
        let isNew = try await ContainerCreation(request, table).create(policy: policy, metadata: metadata, after: state)
        if isNew { publish(.bucketCreation) }
        return isNew
    }

    /// Deletes the bucket. Fails with `conflict` if it is not empty.
    package func delete() async throws {
        if !access.defersDenials { try await request.gate.waitForTurn(.containers(of: account)) }
        try await ContainerDeletion(self).run()
        publish(.bucketRemoval)
    }

    /// The names of the S3 API's buckets.
    package var index: BucketIndex { BucketIndex(request) }
}

extension ObjectPermit {
    /// The newest row among the key's versions, which may be a delete marker.
    package func newestVersionRow() async throws -> TableRow? {
        let query = ListTable(table: table.address(0), limit: 1, prefix: VersionName.prefix(of: key))
        let page = try await request.list(table, query)
        guard page.state.isLive else { throw OperationError(.notFound) }
        guard case .row(let row)? = try page.entries().first else { return nil }
        return row
    }
}
