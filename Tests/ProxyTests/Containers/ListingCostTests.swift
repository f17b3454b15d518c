import Daemon
import NIOCore
import Ring
import StorageWire
import Testing

@testable import Proxy

/// Writes that are under way are rows that only some replicas have.
@Suite(.serialized) struct ListingCostTests {
    enum Writers: CaseIterable {
        case elsewhere, atEndsOfFolders, atStartsOfFolders, deletingFirstRows, inNewFolders
    }

    private static let folders = (10..<70).map { "day-\($0)/" }
    private static let names = folders.flatMap { folder in (100..<108).map { "\(folder)\($0)" } }

    /// Returns the folders that they add.
    private func start(_ writers: Writers, in cluster: TestCluster, _ table: TableTarget) async throws -> [String] {
        let subsets = [[0], [1], [0, 1], [2], [1, 2], [0, 2], [0], [1, 2]]
        for (index, replicas) in subsets.enumerated() {
            // The first folder gets two writes, so that all three replicas differ on its first row.
            let folder = Self.folders[max(0, index - 1)]
            let name =
                switch writers {
                case .elsewhere: "b/\(index)"
                case .atEndsOfFolders: "\(folder)9\(index)"
                case .atStartsOfFolders: "\(folder)0\(index)"
                case .deletingFirstRows: "\(Self.folders[index])100"
                case .inNewFolders: "day-0\(index / 2)/\(index)"
                }
            try await cluster.writeRows([name], deleted: writers == .deletingFirstRows, to: table, replicas: replicas)
        }
        return writers == .inNewFolders ? (0..<4).map { "day-0\($0)/" } : []
    }

    private func list(_ cluster: TestCluster, delimiter: String = "/", reverse: Bool = false) async -> [String]? {
        await cluster.list {
            ($0.prefix, $0.delimiter, $0.reverse, $0.limit) = ("day-".bytes, delimiter.bytes, reverse, 1_001)
        }
    }

    @Test(arguments: Writers.allCases, [false, true])
    func writersCostAtMostFourTimesTheBytes(_ writers: Writers, isSharded: Bool) async throws {
        let cluster = try await TestCluster()
        #expect(await cluster.create().isStored)
        let whole = cluster.container()
        let tables = isSharded ? try await cluster.splitEmpty(whole, at: "day-40/103") : [whole, whole]
        try await cluster.writeRows(Self.names.filter { $0 <= "day-40/103" }, to: tables[0])
        try await cluster.writeRows(Self.names.filter { $0 > "day-40/103" }, to: tables[1])
        let traffic = await cluster.countTableReads()
        #expect(await list(cluster) == Self.folders)
        let foldersAlone = traffic.take().listedBytes
        #expect(await list(cluster, delimiter: "") == Self.names)
        let namesAlone = traffic.take().listedBytes

        let folders = try await start(writers, in: cluster, tables[0]) + Self.folders
        for reverse in [false, true] {
            #expect(await list(cluster, reverse: reverse) == (reverse ? folders.reversed() : folders))
            let bytes = traffic.take().listedBytes
            #expect(bytes <= 4 * foldersAlone, "folders: \(bytes) bytes beside writers, \(foldersAlone) alone")
        }
        #expect(await list(cluster, delimiter: "")?.last == Self.names.last)
        let bytes = traffic.take().listedBytes
        #expect(bytes <= 4 * namesAlone, "names: \(bytes) bytes beside writers, \(namesAlone) alone")
        try await cluster.stop()
    }

    @Test(arguments: [FormatLevel.release1, .current], [false, true])
    func aFolderThatEachReplicaListsMayBeEmpty(formats: FormatLevel, reverse: Bool) async throws {
        let cluster = try await TestCluster(formats: formats)
        #expect(await cluster.create().isStored)
        let table = cluster.container()
        let names = ["day-1/a", "day-2/a", "day-2/b", "day-2/c", "day-3/a", "day-3/b", "day-3/c", "day-3/bb"]
        try await cluster.writeRows(names, to: table)
        for (missed, name) in ["a", "b", "c"].enumerated() {
            try await cluster.writeRows(
                ["day-2/\(name)", "day-3/\(name)"], deleted: true, to: table,
                replicas: [0, 1, 2].filter { $0 != missed })
        }
        let traffic = await cluster.countTableReads()
        for unreachable in [nil, 0, 1, 2] as [Int?] {
            if let unreachable { cluster.nodes[unreachable].fault = .refuses(.unreachable) }
            #expect(await list(cluster, reverse: reverse) == (reverse ? ["day-3/", "day-1/"] : ["day-1/", "day-3/"]))
            cluster.heal()
        }
        #expect((traffic.take().requestsForEvidence > 0) == (formats == .current))
        try await cluster.stop()
    }

    @Test(arguments: ["", "list-type=2&delimiter=-", "versions"])
    func pagesOfShardsDoNotReadTheFirstTable(parameters: String) async throws {
        try await TestProxy.run { proxy in
            let cluster = proxy.cluster
            #expect(try await proxy.send(Door.s3("PUT /main").request(by: .owner)).status == 200)
            let table = TableTarget(cluster: cluster.cluster, account: TestProxy.account, container: "main".bytes)
            let shards = try await cluster.splitEmpty(table, at: "m")
            try await cluster.writeRows(["apple"], to: shards[0])
            try await cluster.writeRows(["pear"], to: shards[1])
            proxy.gateway.facts.removeAll()
            let traffic = await cluster.countTableReads()
            let door = Door.s3(parameters.isEmpty ? "GET /main" : "GET /main?\(parameters)")
            for _ in 0..<20 {
                let body = try await proxy.send(door.request(by: .owner)).body
                #expect(body.contains("<Key>apple<") && body.contains("<Key>pear<"), "\(body)")
            }
            // The bucket's settings are read once for each lease.
            let reads = traffic.take().reads(of: table.hash)
            #expect(reads <= 5, "\(reads) reads of the first table for 20 pages")
        }
    }

    @Test func concurrentMissesShareOneReadOfTheSettings() async throws {
        try await TestProxy.run { proxy in
            let cluster = proxy.cluster
            #expect(try await proxy.send(Door.s3("PUT /main").request(by: .owner)).status == 200)
            let table = TableTarget(cluster: cluster.cluster, account: TestProxy.account, container: "main".bytes)
            let traffic = await cluster.countTableReads()
            proxy.gateway.facts.removeAll()
            for node in cluster.nodes { node.fault = .slow(.milliseconds(100)) }
            let request = Door.s3("HEAD /main/missing").request(by: .owner)
            try await withThrowingTaskGroup(of: Int.self) { group in
                for _ in 0..<20 { group.addTask { try await proxy.send(request).status } }
                for try await status in group { #expect(status == 404) }
            }
            cluster.heal()
            let reads = traffic.take().reads(of: table.hash)
            #expect((1...5).contains(reads), "\(reads) reads of the settings for 20 requests")
        }
    }
}
