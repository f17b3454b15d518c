import Daemon
import NIOCore
import Ring
import StorageWire
import Testing

@testable import Proxy

/// The meter on shards and failed replicas, and the history. `test_usage.py` has a model of the S3 API.
struct UsageTests {
    private func makeCluster(_ buckets: String...) async throws -> TestCluster {
        let cluster = try await TestCluster()
        for name in buckets { #expect(await cluster.create(name).isStored) }
        return cluster
    }

    private func measure(_ cluster: TestCluster) async throws -> SpaceUsage {
        try await cluster.run { try await $0.usage.measure(cluster.container()).space }
    }

    /// Tells the account of the buckets as the reporter does, and takes a sample.
    private func sample(_ cluster: TestCluster, of buckets: String...) async throws {
        for name in buckets {
            let table = cluster.container(name)
            let state = try await cluster.run { try await $0.replicas.read(table) }
            let head = try #require(state.head)
            let row = TableRow(container: head, bytes: state.bytes, count: state.count, lastChange: state.lastChange)
            try await cluster.run { loop in
                let account = TableTarget(cluster: loop.cluster, account: table.account)
                for device in account.primaries {
                    _ = try await loop.replicas.reply(
                        to: .putRow(PutRow(table: account.address(device), row: row)), from: device)
                }
            }
        }
        let control = WorkerControl(name: "usage", unit: .objects)
        #expect(try await cluster.run { try await UsageSampling($0, control) { false }.run() })
        _ = await cluster.commits {}
    }

    private func histories(_ cluster: TestCluster) async throws -> [UsageArchive.Entry] {
        try await cluster.run { try await UsageArchive($0).entries(after: "") }
    }

    private func createAccount(_ cluster: TestCluster) async throws {
        try await cluster.run { loop in
            let account = TableTarget(cluster: loop.cluster, account: cluster.container().account)
            try await loop.replicas.update(account, creates: true, metadata: [])
        }
    }

    @Test func stripesAreAddedUpAndAReplicaMayFail() async throws {
        let cluster = try await makeCluster("c")
        try await cluster.install(ShardLayout().splitting(0, at: [], into: [[10, 11, 12]]).copied)
        try await cluster.deliver((1...20).map { "o\($0)" })
        _ = await cluster.commits {}
        cluster.nodes[0].fault = .refuses(.unreachable)
        let space = try await measure(cluster)
        #expect(space[.current] == SpaceUsage.Amount(bytes: 20, diskBytes: 60, count: 20))
        #expect(!space.isApproximate)
        try await cluster.stop()
    }

    @Test func replicasThatDisagreeGiveAnEstimate() async throws {
        let cluster = try await makeCluster("c")
        for replica in 0..<3 {
            try await cluster.writeRows(["o\(replica)"], to: cluster.container(), replicas: [replica])
        }
        #expect(try await measure(cluster).isApproximate)
        try await cluster.stop()
    }

    @Test func aSampleReadsOnlyWhatHasChangedAndForgetsWhatIsGone() async throws {
        let cluster = try await makeCluster("c", "idle")
        try await createAccount(cluster)
        for name in ["c", "idle"] { #expect(await cluster.put("o", "12345".bytes, in: name).isStored) }
        _ = await cluster.commits {}
        try await sample(cluster, of: "c", "idle")
        let account = String(decoding: cluster.container().account, as: UTF8.self)
        let names = ["a/\(account)", "b/\(account)/c", "b/\(account)/idle", "store"]
        #expect(try await histories(cluster).map(\.name) == names)
        let traffic = await cluster.countTableReads()
        try await sample(cluster)
        let reads = traffic.take()
        let accountTable = TableTarget(cluster: cluster.cluster, account: cluster.container().account)
        #expect([accountTable, cluster.container()].map { reads.reads(of: $0.hash) } == [0, 0])

        #expect(await cluster.put("p", "67".bytes).isStored)
        try await sample(cluster, of: "c")
        #expect(traffic.take().reads(of: cluster.container("idle").hash) == 0)
        let last = try await cluster.run { try await UsageArchive($0).samples(prefix: "store")[[]]?.space }
        #expect(last?[.current].bytes == 12)

        for (bucket, key) in [("c", "o"), ("c", "p"), ("idle", "o")] {
            #expect(await cluster.delete(key, in: bucket).isStored)
        }
        for name in ["c", "idle"] { #expect(await cluster.deleteContainer(name).isStored) }
        try await sample(cluster, of: "c", "idle")
        #expect(try await histories(cluster).map(\.name) == ["store"])
        try await cluster.stop()
    }

    @Test func aRecoveredHistoryPrecedesTheNewOne() async throws {
        let cluster = try await makeCluster("c")
        try await createAccount(cluster)
        #expect(await cluster.put("o", "12345".bytes).isStored)
        try await sample(cluster, of: "c")
        let today = await cluster.run { $0.today }
        var lost = UsageHistory()
        lost.record(Self.space(1), on: today - 2)
        lost.record(Self.space(2), on: today + 1)
        let entry = UsageArchive.Entry(name: "store", points: Array(lost.encoded.readableBytesView))
        for _ in 0..<2 { try await cluster.run { try await UsageArchive($0).recover([entry]) } }
        let history = try await cluster.run { try await UsageArchive($0).history("store") }
        #expect(history.daily(before: today + 2).map { $0.space[.current].bytes } == [1, 1, 5, 5])
        try await cluster.stop()
    }

    @Test func aHistoryIsBoundedAndKeepsTheFiguresOfIdleDays() throws {
        var history = UsageHistory()
        for day in Int32(0)..<200 { history.record(Self.space(Int64(day)), on: day) }
        #expect(history.encoded.readableBytes == 2 + 91 * 84)
        #expect(try UsageHistory(decoding: history.encoded) == history)
        #expect(history.daily(before: 200).map { $0.space[.current].bytes } == Array(110..<200))
        #expect(history.daily(before: 1_000).map { $0.space[.current].bytes } == Array(repeating: 199, count: 90))
        #expect(history.growth(to: Self.space(100), today: 200) == -70)
        #expect(UsageHistory().growth(to: Self.space(100), today: 200) == nil)
    }

    private static func space(_ bytes: Int64) -> SpaceUsage {
        var space = SpaceUsage()
        space[.current].bytes = bytes
        return space
    }
}
