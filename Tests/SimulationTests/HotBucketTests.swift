import DeviceLog
import NIOCore
import Proxy
import Ring
import Storage
import StorageWire
import Testing

@testable import Simulation

/// One bucket that takes 500 writes a second, with tables so small that it fills several in a few seconds.
struct HotBucketTests {
    private final class Load {
        let world = World(seed: 1)
        let cluster: BucketCluster
        private let account = Array(BucketOwner.account.utf8)
        private let bucket = Array(BucketCall.modelledBucket.utf8)

        init(devices: Int, maxRows: Int64, formats: Set<BucketFeature> = []) throws {
            var limits = ShardLimits(maxRows: maxRows, idleTime: .hours(1), interval: .milliseconds(200))
            limits.busyRate = 50
            limits.firstRows = maxRows / 5
            cluster = try BucketCluster(
                world, Timeline(world, nil), formats.union([.shards, .singleProxy]), scale: (devices, limits))
            Remains.keep(self)
            // Large enough that no compaction adds records.
            for node in cluster.nodes { node.segmentSize = devices > 3 ? 1 << 20 : 8 << 20 }
            try cluster.start()
            rest(milliseconds: 1_000)
            try cluster.settle()
            try cluster.insist(on: BucketCall(.createBucket))
        }

        func end() {
            world.end()
            cluster.destroy()
        }

        func rest(milliseconds: UInt64) { world.run(until: world.now + milliseconds * 1_000_000) }

        static func key(_ number: Int) -> String { "key-\(1_000_000 + number)" }

        func put(_ numbers: some Sequence<Int>) throws {
            var calls: [BucketCall] = []
            for number in numbers {
                let call = BucketCall(.put(1, nil, nil), Self.key(number))
                calls.append(call)
                cluster.send(call)
                rest(milliseconds: 2)
            }
            try cluster.wait(for: calls)
            #expect(calls.count { $0.outcome != .done } == 0)
        }

        /// Of each device.
        var records: [Int] { cluster.serving.flatMap(\.order).map { Int($0.log.statistics().committedRecords) } }

        func layout() throws -> ShardLayout {
            try cluster.nodes.layout(account: account, container: bucket, by: cluster.nodes[0].rings.hasher).compacted
        }

        /// The mean device's records against the busiest one's, if these keys were written under the present layout.
        func modelledShare(of numbers: Range<Int>) throws -> Double {
            let (rings, layout) = (cluster.nodes[0].rings, try layout())
            var counts = [Int](repeating: 0, count: records.count)
            for name in numbers.map({ Array(Self.key($0).utf8) }) {
                let object = rings.hasher.hash(account: account, container: bucket, object: name)
                let table = rings.hasher.hash(account: account, container: bucket, table: layout.table(of: name))
                for device in rings.objects[0].devices(of: object) + rings.container.devices(of: table) {
                    counts[Int(device)] += 1
                }
            }
            return Self.share(counts)
        }

        static func share(_ counts: [Int]) -> Double {
            Double(counts.reduce(0, +)) / Double(counts.count * max(1, counts.max() ?? 0))
        }
    }

    /// Chance alone makes the busiest device of a window of 1,000 writes a fifth busier, so what the devices have
    /// committed gets a lower bound than what the same layouts would do with 20,000.
    @Test func ascendingKeysUseAllOf48Devices() throws {
        let load = try Load(devices: 48, maxRows: 100)
        defer { load.end() }
        let start = load.records.reduce(0, +)
        try load.put(0..<1_000)
        var (committed, modelled) = ([Double](), [Double]())
        for first in stride(from: 1_000, to: 4_000, by: 1_000) {
            let before = load.records
            try load.put(first..<first + 1_000)
            committed.append(Load.share(zip(load.records, before).map { $0 - $1 }))
            modelled.append(try load.modelledShare(of: first + 1_000..<first + 21_000))
        }
        load.rest(milliseconds: 2_500)
        let stripes = try load.layout().segments.map(\.tables.count)
        let perReplica = Double(load.records.reduce(0, +) - start) / (3 * 4_000)
        let seen: Comment = "stripes \(stripes), modelled \(modelled), committed \(committed), records \(perReplica)"
        #expect(stripes.count >= 3, seen)
        #expect(modelled.allSatisfy { $0 >= 0.8 }, seen)
        #expect(committed.dropFirst().allSatisfy { $0 >= 0.65 }, seen)
        #expect(perReplica <= 2.2, seen)
    }

    /// The bucket's own table is copied and evicted once, so the bound needs a load that is much larger than that.
    @Test func ascendingKeysAreNotCopiedOnThreeDevices() throws {
        let load = try Load(devices: 3, maxRows: 500)
        defer { load.end() }
        let start = load.records.reduce(0, +)
        try load.put(0..<5_000)
        load.rest(milliseconds: 2_500)
        let segments = try load.layout().segments
        let perReplica = Double(load.records.reduce(0, +) - start) / (3 * 5_000)
        #expect(segments.count(where: \.isClosed) >= 3 && segments.allSatisfy { $0.tables.count == 1 }, "\(segments)")
        #expect(perReplica <= 2.2, "\(perReplica) records")
        let listed = try load.cluster.insist(on: BucketCall(.list)).entries.map(\.key)
        #expect(listed.starts(with: (0..<1_000).map { Load.key($0) }), "\(listed.count) keys")
    }

    @Test func overwritesAreStriped() throws {
        let load = try Load(devices: 24, maxRows: 100_000)
        defer { load.end() }
        try load.put((0..<500).map { $0 % 50 })
        let stripes = try load.layout().segments.map(\.tables.count)
        #expect(stripes.count == 1 && stripes[0] >= 6, "\(stripes)")
        #expect(try load.cluster.insist(on: BucketCall(.list)).entries.map(\.key) == (0..<50).map { Load.key($0) })
    }

    @Test func noRangeIsStripedOrClosedBeforeTheUpgradeIsFinished() throws {
        let load = try Load(devices: 12, maxRows: 100, formats: [.previousFormats])
        defer { load.end() }
        try load.put(0..<400)
        let segments = try load.layout().segments
        #expect(segments.count > 2 && segments.allSatisfy { $0.tables.count == 1 && !$0.isClosed }, "\(segments)")
    }
}
