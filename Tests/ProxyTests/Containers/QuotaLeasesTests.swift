import NIOCore
import Ring
import StorageWire
import Testing

@testable import Proxy

@Suite(.serialized) struct QuotaLeasesTests {
    enum Subject: CaseIterable { case table, shards, account }

    private static func quota(_ name: String, bytes: Int) -> [ObjectHead.Header] {
        [ObjectHead.Header(name: name.bytes, value: "\(bytes)".bytes)]
    }

    private func facts(of cluster: TestCluster) async throws -> ContainerFacts {
        let account = TableTarget(cluster: cluster.cluster, account: "a".bytes)
        let head = try #require(try await cluster.run { try await $0.replicas.read(cluster.container()).head })
        let accountHead = try await cluster.run { try await $0.replicas.read(account).head }
        return ContainerFacts(
            of: cluster.container().hash, head: head, account: accountHead,
            quotas: Quotas(container: head, account: accountHead, policy: "default"), encryption: nil)
    }

    /// Makes both checks of so many uploads, and stores nothing.
    private func check(_ uploads: Int, in bucket: ContainerFacts, _ cluster: TestCluster, _ commits: QuotaCommits)
        async -> OperationError?
    {
        await cluster.run { (loop: ProxyLoop) async -> OperationError? in
            for _ in 0..<uploads {
                let check = QuotaCheck(loop, commits: commits, ignoresAccount: false)
                do throws(OperationError) {
                    try await check.admit(10, to: bucket)
                    _ = try await check.confirm(10, in: bucket, for: nil)
                } catch { return error }
            }
            return nil
        }
    }

    @Test(arguments: Subject.allCases) func uploadsFarFromAQuotaShareTheirReads(_ subject: Subject) async throws {
        let cluster = try await TestCluster()
        let account = TableTarget(cluster: cluster.cluster, account: "a".bytes)
        if subject == .account {
            #expect(await cluster.create().isStored)
            let quota = Self.quota("X-Account-Quota-Bytes", bytes: 1 << 30)
            _ = try await cluster.run {
                try await $0.replicas.update(account, creates: true, metadata: quota).timestamp
            }
        } else {
            #expect(await cluster.create(metadata: Self.quota("X-Container-Quota-Bytes", bytes: 1 << 30)).isStored)
        }
        if subject == .shards { _ = try await cluster.splitEmpty(cluster.container(), at: "m") }
        let bucket = try await facts(of: cluster)
        let traffic = await cluster.countTableReads()
        #expect(await check(300, in: bucket, cluster, QuotaCommits()) == nil)
        let reads = traffic.take().reads(of: subject == .account ? account.hash : bucket.hash)
        #expect((subject == .table ? 300...340 : 1...40).contains(reads), "\(reads) reads for 300 uploads")
        try await cluster.stop()
    }

    @Test func anotherProxysUploadCountsAtOnceInASmallBucket() async throws {
        let cluster = try await TestCluster(skews: [0, 0])
        #expect(await cluster.create(metadata: Self.quota("X-Container-Quota-Bytes", bytes: 4_000)).isStored)
        let (bucket, commits) = (try await facts(of: cluster), QuotaCommits())
        #expect(await check(QuotaLeases.minReads, in: bucket, cluster, commits) == nil)
        #expect(await cluster.put("large", Array(repeating: 1, count: 3_995), proxy: 1).isStored)
        #expect(await check(1, in: bucket, cluster, commits) == .quota)
        try await cluster.stop()
    }

    @Test func aSmallShardedBucketCountsWhatItsTotalsLack() async throws {
        let cluster = try await TestCluster()
        #expect(await cluster.create(metadata: Self.quota("X-Container-Quota-Bytes", bytes: 11)).isStored)
        let shards = try await cluster.splitEmpty(cluster.container(), at: "m")
        let (bucket, commits) = (try await facts(of: cluster), QuotaCommits())
        try await cluster.writeRows(["a", "b"], to: shards[0])
        #expect(await check(1, in: bucket, cluster, commits) == .quota)
        try await cluster.stop()
    }

    @Test func aLeaseEndsWithItsShareOrItsTime() {
        let (leases, table, start) = (QuotaLeases(), PathHash(high: 1, low: 2), NIODeadline.uptimeNanoseconds(5))
        let state = TableState(
            head: nil, sums: [TableSum(policy: 0, rows: 1, bytes: 400, count: 1)], lastChange: .never)
        func spend(_ size: UInt64, after milliseconds: Int64 = 0) -> Bool {
            leases.spend(size, in: table, now: start + .milliseconds(milliseconds)) { state, spent in
                QuotaLeases.covers(spent, of: Quota(bytes: 2_000), used: (state.bytes, state.count))
            } != nil
        }
        for _ in 0..<QuotaLeases.minReads {
            #expect(!spend(1))
            leases.note(state, of: table, askedAt: start)
        }
        #expect([spend(.max), spend(60), spend(60), spend(30)] == [false, true, false, true])
        // One upload renews the lease.
        #expect([spend(1, after: 250), spend(1, after: 250), spend(1, after: 500)] == [false, true, false])
    }
}
