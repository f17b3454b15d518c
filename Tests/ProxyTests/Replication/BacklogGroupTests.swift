import Daemon
import NIOCore
import Ring
import S3Protocol
import StorageWire
import Testing

@testable import Proxy

@Suite(.timeLimit(.minutes(1))) struct BacklogGroupTests {
    private static let destination = RemoteDestination(remote: "far", bucket: "copy")

    private static func group(_ keys: [String]) -> BacklogGroup {
        var group = BacklogGroup()
        for key in keys { _ = group.append(key.bytes) }
        return group
    }

    private func makeCluster() async throws -> TestCluster {
        let cluster = try await TestCluster()
        #expect(await cluster.create().isStored)
        return cluster
    }

    private func backlog(_ cluster: TestCluster) async throws -> [BacklogEntry] {
        let rows = try await cluster.run { loop in
            let table = cluster.container()
            let query = ListTable(
                table: table.address(0), limit: 1000, prefix: BacklogEntry.prefix(of: Self.destination))
            return try await loop.replicas.page(table, query).rows
        }
        return rows.flatMap { BacklogEntry.all(in: $0, of: Self.destination) }
    }

    @Test func anyKeysAreReadBack() {
        let keys = ["a&b=c;swift_bytes=1", "%41 ü+", "dir/", "a&b=c;swift_bytes=1"]
        #expect(BacklogGroup.keys(in: Self.group(keys).contentType) == keys.map(\.bytes))
        #expect(Self.group(["a/b", "c d"]).contentType == "application/x-replication-changes;keys=a/b&c%20d".bytes)
        #expect(BacklogGroup.keys(in: BacklogEntry.changeType) == nil)
    }

    @Test func aGroupIsLimited() {
        #expect(Self.group((0..<40).map { "\($0)" }).keys.count == BacklogGroup.maxKeys)
        #expect(Self.group([String(repeating: "a", count: 513)]).keys.isEmpty)
        let escaped = String(repeating: " ", count: 512)
        #expect(Self.group([escaped, escaped]).keys.count == 1)
    }

    /// Queues the keys at the same moment, and returns how many of them were acknowledged.
    private func queue(_ keys: [String], in cluster: TestCluster) async -> Int {
        await cluster.run { loop in
            let head = TableHead(account: "a".bytes, container: "c".bytes, policy: 0, created: .never, put: .never)
            let bucket = ContainerFacts(of: cluster.container().hash, head: head)
            let cache = ContainerFactsCache()
            cache.insert(bucket, generation: cache.generation, now: loop.eventLoop.now + .hours(1))
            var acknowledged = 0
            let backlog = Backlog(loop, of: Self.destination)
            _ = await loop.executor.firstError(keys.count, width: keys.count) { index in
                let key = cluster.target(keys[index]).admitted(by: bucket)
                if (try? await backlog.addGrouped(key, in: bucket)) != nil { acknowledged += 1 }
            }
            return acknowledged
        }
    }

    @Test func simultaneousChangesShareWrites() async throws {
        let cluster = try await makeCluster()
        let keys = (0..<41).map { "key-\($0)" } + [String(repeating: "k", count: 600)]
        #expect(await queue(keys, in: cluster) == keys.count)
        let entries = try await backlog(cluster)
        #expect(entries.map { String(decoding: $0.key, as: UTF8.self) }.sorted() == keys.sorted())
        let groups = Dictionary(grouping: entries.compactMap(\.group)) { $0 }
        #expect(groups.values.map(\.count).sorted() == [8, 32])
        try await cluster.stop()
    }

    @Test func noChangeOfAGroupIsAcknowledgedIfItsWriteFails() async throws {
        let cluster = try await makeCluster()
        for node in cluster.nodes {
            node.fault = .drops { request in
                guard case .putObject(let put) = request, let head = try? ObjectHead(decoding: put.head) else {
                    return false
                }
                return BacklogGroup.keys(in: head.contentType) != nil
            }
        }
        #expect(await queue(["a", "b", "c"], in: cluster) == 1)
        cluster.heal()
        #expect(try await backlog(cluster).map(\.key) == ["a".bytes])
        try await cluster.stop()
    }

    enum Interruption: CaseIterable {
        case never, atFirstEntry, atSecondEntry, atDeletion

        var key: String? { self == .atFirstEntry ? "b" : self == .atSecondEntry ? "c" : nil }

        func stops(_ request: StorageRequest) -> Bool {
            switch request {
            case .deleteObject: self == .atDeletion
            case .putObject(let put):
                key != nil && (try? ObjectHead(decoding: put.head))?.object.last == key?.utf8.last
            default: false
            }
        }
    }

    @Test(arguments: Interruption.allCases)
    func anInterruptedDissolutionLosesNoChange(interruption: Interruption) async throws {
        let cluster = try await makeCluster()
        try await cluster.run { loop in
            try await Backlog(loop, of: Self.destination).add(Self.group(["a", "b", "c"]), beside: cluster.target("a"))
        }
        let entries = try await backlog(cluster)
        let name = try #require(entries.first?.group)
        func dissolve() async -> Bool {
            await cluster.run { loop in
                let (backlog, place) = (Backlog(loop, of: Self.destination), cluster.target("a").beside(name))
                return (try? await backlog.dissolve(place, keeping: Array(entries.dropFirst()))) != nil
            }
        }

        for node in cluster.nodes { node.fault = .drops { interruption.stops($0) } }
        #expect(await dissolve() == (interruption == .never))
        cluster.heal()
        let grouped = try await backlog(cluster).filter { $0.group != nil }
        #expect(grouped == (interruption == .never ? [] : entries))

        #expect(await dissolve())
        let left = try await backlog(cluster)
        #expect(left == entries.dropFirst().map { BacklogEntry(time: $0.time, key: $0.key) })
        try await cluster.stop()
    }
}
