import HTTPServer
import NIOCore
import Ring
import StorageWire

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

    /// What storage operations run on.
    package var loop: ProxyLoop { request.loop }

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
            let page = try await request.wait {
                TablePage.read(loop, table, after: marker, limit: 1_000, completion: $0)
            }.get()
            for row in page.rows {
                try request.checkConnected()
                let bucket = try await loop.read(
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
        guard try await request.wait({ purge.mayHaveLocks(bucket).assumeIsolated().whenComplete($0) }).get() else {
            return false
        }
        var marker: [UInt8] = []
        while true {
            try request.checkConnected()
            switch try await request.wait({ purge.scan(bucket, after: marker).assumeIsolated().whenComplete($0) }).get()
            {
            case .more(let next): marker = next
            case .locked: return true
            case .end: return false
            }
        }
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
        guard let turn, loop.eventLoop.now < latest else { throw OperationError(.unavailable) }
        return turn
    }

    func recount(_ table: TableTarget, _ state: TableState) async throws -> TableState {
        try await wait { TableRecount.run(loop, table, state, waits: head.method == .head, completion: $0) }.get()
    }
}
