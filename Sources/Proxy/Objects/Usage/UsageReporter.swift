package import NIOCore
import Ring
import StorageWire

/// Makes `UsageReport`s. The time that one takes follows the number of buckets, and not of objects.
package final class UsageReporter {
    /// Decides whether a bucket is included. It ends a long report by throwing.
    package typealias Filter = (_ bucket: [UInt8]) async throws -> Bool

    private let loop: ProxyLoop
    private let archive: UsageArchive
    private let timeout: TimeAmount
    private var hasArchive: Bool?

    /// The account of the store's own containers, such as those of volumes and images.
    package static let ownAccount = LeftSegments.account
    private static let pageSize = 256

    /// - Parameter timeout: see `UsageMeter.measure`.
    package init(_ loop: ProxyLoop, timeout: TimeAmount = .seconds(10)) throws(OperationError) {
        guard loop.usage.isAvailable else { throw OperationError(.unavailable, UsageMeter.unfinishedUpgrade) }
        self.loop = loop
        self.timeout = timeout
        archive = UsageArchive(loop)
    }

    /// Fails with `notFound` if there is no such bucket.
    package func bucket(_ name: [UInt8], of account: [UInt8]) async throws(OperationError) -> UsageReport {
        let table = TableTarget(cluster: loop.cluster, account: account, container: name)
        var report = Self.report(of: name, try await loop.usage.measure(table, timeout: timeout))
        try await addHistory(UsageArchive.name(ofBucket: name, in: account), to: &report)
        return report
    }

    /// It has the account's history only if the filter has let all buckets pass.
    package func account(_ name: [UInt8], filter: Filter) async throws -> UsageReport {
        var (report, isWhole) = try await measure(account: name, filter)
        if isWhole { try await addHistory(UsageArchive.name(ofAccount: name), to: &report) }
        return report
    }

    package func store(filter: Filter) async throws -> UsageReport {
        var report = UsageReport(name: "")
        for name in try await accounts() {
            var account = try await self.account(name, filter: filter)
            account.history = nil
            if !account.parts.isEmpty || !account.failures.isEmpty { report.add(account) }
        }
        report.sortParts()
        try await addHistory(UsageArchive.storeName, to: &report)
        return report
    }

    /// The accounts that have a bucket of this name.
    package func owners(of bucket: [UInt8]) async throws(OperationError) -> [[UInt8]] {
        let accounts = try await accounts().filter { $0 != Self.ownAccount }
        var isOwner = accounts.map { _ in false }
        try await loop.executor.forEach(accounts.count, width: 16) { [loop] index in
            let table = TableTarget(cluster: loop.cluster, account: accounts[index], container: bucket)
            let state = try await loop.replicas.read(table)
            isOwner[index] = state.isLive
        }
        return zip(accounts, isOwner).filter(\.1).map(\.0)
    }

    private func accounts() async throws(OperationError) -> [[UInt8]] {
        let census = try await AccountCensus(loop)
        return try await census.names(of: census.sightings.keys.sorted()).filter { $0 != Self.ownAccount }
            + [Self.ownAccount]
    }

    private func measure(account: [UInt8], _ filter: Filter) async throws -> (UsageReport, isWhole: Bool) {
        let table = TableTarget(cluster: loop.cluster, account: account)
        var report = UsageReport(name: String(decoding: account, as: UTF8.self))
        var isWhole = true
        var next: [UInt8]? = []
        while let marker = next {
            let page = try await loop.replicas.page(table, after: marker, limit: Self.pageSize)
            var names: [[UInt8]] = []
            for row in page.rows where !UsageArchive.isItself(row.name, in: account) {
                if try await filter(row.name) { names.append(row.name) } else { isWhole = false }
            }
            for (name, result) in zip(names, await loop.usage.measure(names, of: account, timeout: timeout)) {
                switch result {
                case .success(let usage): report.add(Self.report(of: name, usage))
                case .failure(let error):
                    report.note(failure: "\(report.name)/\(String(decoding: name, as: UTF8.self)): \(error.summary)")
                case nil: break
                }
            }
            next = page.next
        }
        report.sortParts()
        if try await hasHistories() { try await addGrowth(to: &report, account) }
        return (report, isWhole)
    }

    private static func report(of name: [UInt8], _ usage: BucketUsage) -> UsageReport {
        UsageReport(name: String(decoding: name, as: UTF8.self), space: usage.space, hasBase: usage.hasBase)
    }

    // MARK: Histories

    private func hasHistories() async throws(OperationError) -> Bool {
        if hasArchive == nil { hasArchive = try await archive.exists() }
        return hasArchive == true
    }

    private func addHistory(_ name: String, to report: inout UsageReport) async throws(OperationError) {
        let history = try await hasHistories() ? archive.history(name) : UsageHistory()
        report.growth = history.growth(to: report.space, today: loop.today)
        report.history = history.json(endingWith: report.space, today: loop.today)
    }

    private func addGrowth(to report: inout UsageReport, _ account: [UInt8]) async throws(OperationError) {
        var buckets = report.parts
        try await loop.executor.forEach(buckets.count, width: 16) { [archive, loop] index in
            let history = try await archive.history(
                UsageArchive.name(ofBucket: Array(buckets[index].name.utf8), in: account))
            let growth = history.growth(to: buckets[index].space, today: loop.today)
            buckets[index].growth = growth
        }
        report.parts = buckets
    }
}
