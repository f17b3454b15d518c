package import Access
import HTTPClient
import NIOCore
import S3Protocol
import StorageWire

/// What one site asks of another. The first two need a token, and the others the link's secret.
package enum SiteOperation: String, Sendable {
    case survey, link, unlink, status, index, exchange
}

/// Both ends of the exchange of records between linked sites. Bound to its event loop.
package final class SiteExchange {
    package struct Message: Codable {
        var name: String
        var record: SiteRecord
        var copy: SiteBucket.Copy?
        /// Whether the sender has the item, and all of it.
        var isPresent = false, isWhole = false
    }

    package struct IndexQuery: Codable {
        /// See `SiteIndex.sums`.
        let sums: [Int]
        /// The bucket with which the response begins, in case not all fit.
        let first: Int
    }

    package struct IndexPage: Codable {
        /// By their numbers.
        var buckets: [String: [String: String]] = [:]
        /// Whether it has all that differ.
        var isWhole = true
        /// The sender's clock, in seconds since 1970.
        let now: Int
    }

    let ledger: SiteLedger
    private let loop: ProxyLoop
    private let users: UserDirectory

    /// A bucket's head has 1 MiB.
    package static let maxMessageBytes = 4 << 20
    /// A page ends with the bucket in which it reaches so many.
    private static let indexEntries = 2000
    /// Says that both sites have changed an item's row at the same moment.
    static let contendedStatus = 409
    private static let timeout = Duration.seconds(10)

    package init(_ loop: ProxyLoop, _ users: UserDirectory) {
        self.loop = loop
        self.users = users
        ledger = SiteLedger(loop)
    }

    var seconds: UInt64 { loop.timestamps.wallTicks() / SwiftTimestamp.ticksPerSecond }

    func item(named name: String) -> (any SiteItem)? {
        guard let entry = SharedEntry(name: name) else { return SiteBucket(name: name, loop, users) }
        return SiteUser(
            entry: entry, users: { [self] in users.users(now: seconds) { $0 } }, edit: { [self] in try await edit($0) },
            isDeleted: { [ledger] in try await ledger.load($0.name)?.row.record.isDeleted ?? false },
            now: loop.timestamps.wallTicks())
    }

    func edit(_ change: @escaping SiteUser.Edit) async throws {
        let users = users
        let result: Result<Void, any Error> = await loop.waitForOtherThread { then in
            users.changes.submit(for: Array(SiteLedger.container.utf8), { try users.edit(change) }, then: then)
        }
        try result.get()
    }

    private func step(_ item: some SiteItem, after message: Message?) async throws -> Message {
        let bucket = item as? SiteBucket
        // The other site tries again quietly.
        if let bucket, isSuspended(bucket.table.account) { throw OperationError.contended }
        bucket?.other = message?.copy
        let outcome = try await ledger.advance(item, merging: message?.record)
        if message != nil { try await ledger.report(outcome.problem, of: item.name, title: item.title(outcome.record)) }
        let isConnected = outcome.record.isDeleted ? false : try await bucket?.connect() ?? false
        let awaitsCopy = bucket?.id.isEmpty == false && outcome.isPresent && !isConnected
        return Message(
            name: item.name, record: outcome.record, copy: try await bucket?.describeCopy(),
            isPresent: outcome.isPresent, isWhole: outcome.problem == nil && !awaitsCopy)
    }

    /// The buckets and settings of a suspended account rest at both sites, so that its purge does not reach the other.
    func isSuspended(_ account: [UInt8]) -> Bool {
        if account.starts(with: StorageAccount.resellerPrefix) {
            return users.isSuspended(storageAccount: account, now: seconds)
        }
        // A service account ends with its project's id.
        return users.users(now: seconds) { $0.isSuspendedAtAnySite(account.suffix(32)) }
    }

    // MARK: Responding

    package func respond(to message: Message) async throws -> Message {
        guard let item = item(named: message.name) else { throw OperationError(.invalid, "it names no user or bucket") }
        return try await step(item, after: message)
    }

    package func respond(to query: IndexQuery) async throws -> IndexPage {
        let index = try await index()
        var (page, count) = (IndexPage(now: Int(clamping: seconds)), 0)
        for offset in index.sums.indices {
            let bucket = (offset + max(0, query.first % index.sums.count)) % index.sums.count
            guard query.sums.dropFirst(bucket).first != index.sums[bucket] else { continue }
            page.isWhole = count < Self.indexEntries
            guard page.isWhole else { break }
            page.buckets["\(bucket)"] = index.buckets[bucket]
            count += index.buckets[bucket].count
        }
        return page
    }

    func index() async throws -> SiteIndex {
        try await loop.onWorker { [users, seconds] in users.site.index(of: users.users(now: seconds) { $0 }) }
    }

    // MARK: Asking

    /// Brings an item up to date at both sites. Returns false if it has to be tried again later.
    func run(_ name: String, over link: SiteLink) async throws -> Bool {
        guard let item = item(named: name) else { return true }
        var theirs: Message = try await send(.exchange, try await step(item, after: nil), over: link)
        var own = try await step(item, after: theirs)
        if theirs.isPresent, own.record == theirs.record { try await (item as? SiteBucket)?.noteSettingsSent() }
        guard let bucket = item as? SiteBucket, own.record.isDeleted, !own.isPresent else {
            // The other site deletes a bucket here, or brings it back there.
            return own.isWhole && theirs.isWhole && own.isPresent == theirs.isPresent && own.record == theirs.record
        }
        if theirs.isPresent, try await !delete(bucket, over: link) {
            theirs.record = own.record
            theirs.record.revive()
            own = try await step(item, after: theirs)
            return false
        }
        try await ledger.forget(name)
        return true
    }

    /// Returns false if the other site's copy has objects. None is ever deleted for the sake of its bucket.
    private func delete(_ bucket: SiteBucket, over link: SiteLink) async throws -> Bool {
        let other = RemoteBucket(
            loop, link, account: bucket.table.account, bucket: bucket.table.container, id: bucket.id)
        do throws(ReplicationFailure) {
            try await other.send(RemoteBucket.Request(method: "DELETE", timeout: .seconds(30)))
        } catch {
            guard error.status == 404 || error.status == 409 else { throw error }
            return error.status == 404
        }
        return true
    }

    func send<Response: Decodable>(_ operation: SiteOperation, _ message: some Encodable, over link: SiteLink)
        async throws -> Response
    {
        let call = try SiteCall(
            operation.rawValue, message, to: link.remote.url, secret: link.secret, timeout: Self.timeout)
        let response = try await OutboundRequest.send(request: call.request, body: call.body, on: loop).get()
        guard response.status != Self.contendedStatus else { throw OperationError.contended }
        return try call.read(response)
    }
}
