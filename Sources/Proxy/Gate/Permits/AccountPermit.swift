import HTTPServer
import NIOCore
import Ring
package import StorageWire

/// The right to do one thing with an account. Only the `Gate` makes it.
package struct AccountPermit {
    package let request: ProxyRequest
    package let account: [UInt8]
    /// Whether the requester acts as the account's owner, or a policy has allowed the action.
    package let isOwner: Bool
    /// The listing of its containers.
    package let table: TableTarget
    /// Whether a response may name only the buckets that `shows` lets pass.
    package let isFiltered: Bool

    init(_ request: ProxyRequest, account: [UInt8], grant: AccessDecision.Grant) {
        self.request = request
        self.account = account
        isOwner = grant.isOwner
        isFiltered = grant.isFiltered
        table = TableTarget(cluster: request.loop.cluster, account: account)
    }

    var loop: ProxyLoop { request.loop }

    /// Whether the requester's own policies let them list or locate a bucket.
    package func shows(_ bucket: [UInt8]) async throws -> Bool {
        await request.yield()
        try request.checkConnected()
        request.matchBudget = nil
        let conditions: [String: [UInt8]] = ["s3:prefix": [], "s3:delimiter": Array("/".utf8)]
        for action in AccessAction.seeBucket {
            var facts = AccessFacts()
            let access = AccessRequest(action: action, account: account, bucket: bucket, conditions: conditions)
            if case .success = try await request.gate.decision(on: access, &facts) { return true }
        }
        return false
    }

    /// The name of the first bucket that has object lock or a locked version.
    package func firstBucketWithLock() async throws -> [UInt8]? {
        var next: [UInt8]? = []
        while let marker = next {
            let page = try await loop.replicas.page(table, after: marker, limit: 1_000)
            for row in page.rows {
                try request.checkConnected()
                let bucket = try await loop.replicas.read(
                    TableTarget(cluster: loop.cluster, account: account, container: row.name))
                guard bucket.isLive else { continue }
                if bucket.head?.lock != nil { return row.name }
                if try await hasLockedVersion(row.name) { return row.name }
            }
            next = page.next
        }
        return nil
    }

    private func hasLockedVersion(_ bucket: [UInt8]) async throws -> Bool {
        let purge = AccountPurge(loop, account: account)
        guard try await purge.mayHaveLocks(bucket) else { return false }
        var marker: [UInt8] = []
        while true {
            try request.checkConnected()
            switch try await purge.scan(bucket, after: marker) {
            case .more(let next): marker = next
            case .locked: return true
            case .end: return false
            }
        }
    }

    /// The account as it is now. It may be deleted, or never have been written.
    package func readState() async throws -> TableState { try await loop.replicas.read(table) }

    /// A page of the listing, with its entries still encoded.
    package func list(_ query: ListTable) async throws -> ListingPage { try await request.list(table, query) }

    /// Like `list`, for a page that is small enough not to queue behind large listings.
    package func listUnqueued(_ query: ListTable) async throws -> ListingPage {
        try await loop.replicas.list(table, query)
    }

    /// To be called before `update`; see `MetadataCompaction`.
    package func compactMetadata(_ state: TableState) async throws {
        try await MetadataCompaction(loop, table).runIfDue(state)
    }

    /// Sets items of the account, and creates it if necessary. An empty value removes an item.
    package func update(_ metadata: [ObjectHead.Header]) async throws -> TableChange {
        // The cached facts of its containers include its quotas.
        defer { request.gateway.facts.removeAll() }
        return try await loop.replicas.update(table, creates: true, metadata: metadata)
    }

    /// Deletes the account, whose contents the reaper removes later.
    package func delete() async throws {
        defer { request.gateway.facts.removeAll() }
        guard case .stored = try await loop.replicas.delete(table) else { throw OperationError(.notFound) }
    }

    /// Waits until nobody else changes the account's metadata through this proxy.
    package func takeTurn() async throws -> MetadataTurns.Turn { try await request.takeTurn(table.hash) }

    /// The state with the counts that a response may show.
    package func recount(_ state: TableState) async throws -> TableState { try await request.recount(table, state) }
}

extension ProxyRequest {
    /// A request whose turn comes later than this may try again.
    private static let longestTurnWait = TimeAmount.seconds(10)

    func takeTurn(_ hash: PathHash) async throws -> MetadataTurns.Turn {
        let latest = loop.eventLoop.now + Self.longestTurnWait
        let turn: MetadataTurns.Turn? = await wait { then in
            let bound = NIOLoopBound(then, eventLoop: loop.eventLoop)
            switch gateway.metadataTurns.take(hash, later: { turn in bound.eventLoop.execute { bound.value(turn) } }) {
            case .first(let turn): then(turn)
            case .behindOthers: break
            case .none: then(nil)
            }
        }
        try checkConnected()
        guard let turn, loop.eventLoop.now < latest else {
            throw OperationError(.unavailable, "Other changes of these settings have not ended. Please try again.")
        }
        return turn
    }

    func recount(_ table: TableTarget, _ state: TableState) async throws -> TableState {
        try await loop.listings.recount(table, state, waits: head.method == .head)
    }

    func list(_ table: TableTarget, _ query: ListTable, sharded: TableHead? = nil)
        async throws(OperationError) -> ListingPage
    {
        try await loop.listings.list(
            table, query, acceptsMinority: table.kind == .container ? loop.cluster.acceptsMinority : nil,
            sharded: sharded, reserve: exchange.reserveDocument, for: self)
    }
}
