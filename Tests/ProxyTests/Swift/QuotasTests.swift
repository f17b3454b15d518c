import NIOCore
import Ring
import StorageWire
import Testing

@testable import Proxy

@Suite struct QuotasTests {
    private func head(_ items: KeyValuePairs<String, String>) -> TableHead {
        var head = TableHead(
            account: [97], container: [99], policy: 1, created: Timestamp(ticks: 1), put: Timestamp(ticks: 1))
        head.metadata = items.map { name, value in
            TableHead.Item(name: Array(name.utf8), value: Array(value.utf8), timestamp: Timestamp(ticks: 1))
        }
        return head
    }

    private func quotas(container: KeyValuePairs<String, String> = [:], account: KeyValuePairs<String, String>)
        -> Quotas
    {
        Quotas(container: head(container), account: head(account), policy: "Gold")
    }

    @Test func comeFromTheMetadata() {
        let all = quotas(
            container: ["X-Container-Meta-Quota-Bytes": "10", "X-Container-Meta-Quota-Count": "2"],
            account: [
                "X-Account-Quota-Bytes": "30", "X-Account-Quota-Count": "4", "X-Account-Quota-Bytes-Policy-Gold": "50",
                "X-Account-Quota-Count-Policy-gold": "6", "X-Account-Quota-Bytes-Policy-Silver": "7",
            ])
        #expect(all.container == Quota(bytes: 10, count: 2))
        #expect(all.account == Quota(bytes: 30, count: 4))
        #expect(all.policy == Quota(bytes: 50, count: 6))
        #expect(quotas(account: ["X-Account-Meta-Quota-Bytes": "9"]).account == Quota(bytes: 9))
        #expect(quotas(account: ["X-Account-Meta-Color": "9"]).isEmpty)
        #expect(Quotas(container: head([:]), account: nil, policy: "Gold").isEmpty)
    }

    @Test(arguments: [
        (Quota(bytes: 10), 4, Int64(6), Int64(1), false), (Quota(bytes: 10), 5, 6, 1, true),
        (Quota(bytes: 10), 0, 11, 1, true), (Quota(bytes: 10), UInt64.max, 6, 1, true),
        (Quota(count: 2), 4, 6, 1, false), (Quota(count: 2), 0, 0, 2, true), (Quota(), UInt64.max, 6, 1, false),
    ])
    func endWhereTheySay(_ quota: Quota, _ length: UInt64, _ bytes: Int64, _ count: Int64, _ isExceeded: Bool) {
        #expect(quota.isExceeded(by: length, with: (bytes, count)) == isExceeded)
    }

    @Test func theTightestQuotaLimitsAnUpload() {
        let all = quotas(
            container: ["X-Container-Meta-Quota-Bytes": "100"], account: ["X-Account-Quota-Bytes-Policy-Gold": "50"])
        let usage = Quotas.Usage(container: (30, 1), account: (900, 9), policy: (40, 2))
        #expect(all.room(with: usage) == 10)
        #expect([10, 11, 71].map { all.refusal(of: $0, with: usage) } == [nil, .policyQuota, .quota])
    }

    @Test func aCommitCountsForLaterOnesUntilItEnds() {
        let commits = QuotaCommits()
        let hasher = PathHasher(prefix: [], suffix: [1])
        let container = hasher.hash(account: [97], container: [99])
        var first: QuotaCommits.Ticket? = commits.enter(container, size: 5)
        let second = commits.enter(container, size: 7)
        let elsewhere = commits.enter(hasher.hash(account: [97], container: [100]), size: 9)
        #expect([first?.ahead.bytes, second.ahead.bytes, second.ahead.count, elsewhere.ahead.bytes] == [0, 5, 1, 0])
        withExtendedLifetime(first) {}
        first = nil
        #expect(second.ahead.count == 0)
    }

    @Test func aCommitThatHasEndedIsRememberedForAWhile() {
        let commits = QuotaCommits()
        let container = PathHasher(prefix: [], suffix: [1]).hash(account: [97], container: [99])
        func recent(at seconds: Int64) -> Int64 {
            commits.recent(in: container, now: .uptimeNanoseconds(0) + .seconds(seconds)).bytes
        }
        #expect(recent(at: 1) == 0)
        _ = commits.enter(container, size: 5)
        #expect([2, 11, 20, 21].map(recent) == [5, 5, 5, 0])
    }

    @Test(arguments: [(Int64(10), true), (11, false)])
    func commitsCountThoughNoReplicaListsThemAll(_ size: Int64, _ fits: Bool) async throws {
        let cluster = try await TestCluster()
        #expect(await cluster.create().isStored)
        let (commits, container) = (QuotaCommits(), cluster.container().hash)
        for away in 0..<2 {
            cluster.nodes[away].fault = .refuses(.unreachable)
            #expect(await cluster.put("\(away)", Array(repeating: 1, count: 20)).isStored)
            _ = commits.enter(container, size: 20)
            _ = await cluster.commits {}
            cluster.heal()
        }
        // Only this one has both rows.
        cluster.nodes[2].fault = .refuses(.unreachable)
        let head = head(["X-Container-Meta-Quota-Bytes": "50"])
        let bucket = ContainerFacts(
            of: container, head: head, account: nil, quotas: Quotas(container: head, account: nil, policy: "Gold"),
            encryption: nil)
        let refusal: OperationError? = await cluster.run { loop in
            let check = QuotaCheck(loop, commits: commits, ignoresAccount: false)
            do throws(OperationError) { try await check.reserveCopies(size, in: bucket) } catch { return error }
            return nil
        }
        #expect(refusal == (fits ? nil : .quota))
        try await cluster.stop()
    }
}
