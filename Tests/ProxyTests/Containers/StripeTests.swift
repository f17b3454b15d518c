import NIOCore
import Ring
import StorageWire
import Testing

@testable import Proxy

/// Striped and closed ranges, whose layouts the tests change step by step.
struct StripeTests {
    private static let striped = ShardLayout().splitting(0, at: [], into: [[10, 11, 12]]).copied
    private static let closing = striped.compacted.closing(0, at: "b/a".bytes, opening: [20, 21])

    /// Every name of up to five of these letters that does not begin with a slash.
    private static let names = (1..<5).reduce(["a", "b"]) { names, _ in
        Set(names + names.flatMap { name in ["a", "b", "/"].map { name + $0 } }).sorted()
    }

    private func makeCluster() async throws -> TestCluster {
        let cluster = try await TestCluster(skews: [0, 0, 0])
        #expect(await cluster.create().isStored)
        try await cluster.install(Self.striped)
        return cluster
    }

    @Test func everyQueryGivesWhatOneTableWould() async throws {
        let cluster = try await makeCluster()
        #expect(await cluster.create("plain").isStored)
        try await cluster.deliver(Self.names, to: cluster.container("plain").hash)
        var random = SeededGenerator(seed: 1)
        func compare(_ phase: String) async {
            for _ in 0..<100 {
                func pick(_ length: Int) -> [UInt8] {
                    guard random.next() % 3 == 0 else { return [] }
                    return Array(Self.names[Int(random.next() % UInt64(Self.names.count))].utf8.prefix(length))
                }
                var query = ListTable(
                    table: cluster.container().address(0), limit: 1 + Int(random.next() % 200), marker: pick(5),
                    endMarker: pick(5), prefix: pick(2))
                query.delimiter = random.next() % 2 == 0 ? [] : "/".bytes
                query.reverse = random.next() % 2 == 0
                let change: @Sendable (inout ListTable) -> Void = { [query] in $0 = query }
                let (sharded, plain) = (await cluster.list("c", change), await cluster.list("plain", change))
                #expect(sharded == plain && plain != nil, "\(phase): \(query)")
            }
        }
        try await cluster.deliver(Self.names)
        await compare("striped")
        try await cluster.install(Self.closing)
        await compare("closing")
        try await cluster.deliver(Self.names)
        try await cluster.install(Self.closing.copied)
        await compare("closed")
        try await cluster.stop()
    }

    @Test func aProxyWithAnOldRouteNeitherWritesNorListsAboveAClosedRange() async throws {
        let cluster = try await makeCluster()
        for proxy in 0..<3 { try await cluster.deliver(["a", "z"], proxy: proxy) }
        try await cluster.install(Self.closing)
        // The closed table has this row already, and must not vouch for it.
        try await cluster.deliver(["z"], proxy: 1)
        try await cluster.deliver(["aa", "y"], proxy: 2)
        try await cluster.install(Self.closing.copied)
        #expect(await cluster.list() == ["a", "aa", "y", "z"])
        #expect(await cluster.holders(of: "z", in: Self.closing.table(of: "z".bytes)).count >= 2)
        #expect(await cluster.holders(of: "y", in: Self.striped.table(of: "y".bytes)) == [])
        try await cluster.stop()
    }

    /// On a majority, the row of a failed write would outlive its only object.
    @Test func aLateRowGoesToTheCorrespondingReplicaAlone() async throws {
        let cluster = try await makeCluster()
        for (place, device) in cluster.container().primaries.enumerated() {
            let name = "late-\(place)"
            try await cluster.deliver([name], sender: device)
            #expect(await cluster.holders(of: name, in: Self.striped.table(of: name.bytes)) == [place])
        }
        try await cluster.stop()
    }

    @Test func aRangeWithManyStripesCanBeSplitIntoManyPieces() throws {
        let wide = ShardLayout().splitting(0, at: [], into: [Array(100..<228)]).copied.compacted
        let bounds = (1..<256).map { [UInt8($0)] }
        let split = wide.splitting(0, at: bounds, into: (1_000..<1_256).map { [$0] })
        for layout in [wide, split, Self.closing, Self.closing.copied.compacted.merging(0..<2, into: 30)] {
            var head = TableHead(account: [1], container: [2], policy: 0, created: .never, put: .never)
            head.sharding = layout.state(of: layout.tables[layout.tables.count / 2])
            head.sharding?.decided = layout
            #expect(layout.fits)
            #expect(try TableHead(decoding: head.encoded()) == head)
        }
    }

    @Test func aProposalThatKeepsFailingSeldomGetsNewTables() {
        var proposals = ShardProposals()
        var tables: Set<UInt64> = []
        for attempt in 1...1_000 as ClosedRange<UInt64> {
            let new = ShardLayout().splitting(0, at: [], into: [[attempt + 1]])
            let layout = proposals.repeatable(after: ShardLayout()) ?? new
            proposals.noteAttempt(layout)
            tables.formUnion(layout.replacements)
        }
        #expect(tables.count == 10)
        #expect(proposals.repeatable(after: Self.striped) == nil)
    }

    @Test func theStripesFollowTheWrites() {
        let limits = ShardLimits(idleTime: .hours(1), interval: .seconds(10))
        func plan(_ shard: ShardPlan.Shard, maxStripes: Int = 128) -> String {
            switch ShardPlan([shard], limits: limits, maxStripes: maxStripes) {
            case .split(_, _, _, let stripes): "\(stripes) stripes"
            case .merge: "fold"
            case nil: "nothing"
            }
        }
        #expect(plan(.init(rows: 0, rate: 499)) == "nothing")
        #expect(plan(.init(rows: 0, rate: 500)) == "16 stripes")
        #expect(plan(.init(rows: 0, rate: 500), maxStripes: 1) == "nothing")
        #expect(plan(.init(rows: 0, stripes: 16, rate: 30_000)) == "nothing")
        #expect(plan(.init(rows: 0, stripes: 16, rate: 40_000)) == "40 stripes")
        #expect(plan(.init(rows: 8_000_001, stripes: 16, rate: 10)) == "1 stripes")
        #expect(plan(.init(rows: 9_000_000, stripes: 16, isIdle: true, isClosed: true)) == "nothing")
        #expect(plan(.init(rows: 1_000, stripes: 16, isIdle: true)) == "fold")
    }
}

extension TestCluster {
    /// Does what the sharder does for a layout, except to copy rows.
    func install(_ layout: ShardLayout) async throws {
        let heads = layout.replacements.map { table in
            var state = layout.state(of: table)
            if !layout.isCopying { state.activated = Timestamp(ticks: 1) }
            return state
        }
        try await run { loop in
            try await loop.replicas.shards.publish(layout, of: self.container())
            try await loop.replicas.shards.merge(heads + layout.sourceStates, of: self.container())
        }
        // The tests look at single replicas, so the last one has to follow too.
        _ = await commits {}
    }

    /// Writes rows through the container's own table, unless another is given.
    func deliver(_ names: [String], to table: PathHash? = nil, sender: UInt16? = nil, proxy: Int = 0)
        async throws
    {
        let value = ObjectRowValue(etag: [1], contentType: [2]).encoded()
        let rows = names.map {
            TableRow(
                name: $0.bytes, timestamp: Timestamp(ticks: 1), deleted: false, policy: 0, bytes: 1, count: 1,
                value: value)
        }
        let batch = ForwardedRows(
            table: table ?? container().hash, head: nil, rows: rows, isPatient: true, reserveAccess: .none,
            sender: sender)
        try await run(proxy: proxy) { loop in
            try await loop.replicas.shards.deliver(batch, by: table == nil ? loop.shards[self.container().hash] : nil)
        }
    }

    /// The places among a table's primaries of those that have a row.
    fileprivate func holders(of name: String, in id: UInt64) async -> [Int] {
        await run { loop -> [Int] in
            let table = self.container().table(id, in: loop.cluster)
            var places: [Int] = []
            for (place, device) in table.primaries.enumerated() {
                let query = ListTable(table: table.address(device), limit: 1, prefix: name.bytes)
                let reply = await loop.replicas.ask(.listTable(query), device: device, timeout: .seconds(3))
                if case .listing(let listing) = reply, listing.count > 0 { places.append(place) }
            }
            return places
        }
    }
}
