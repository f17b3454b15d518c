import Monitoring
import Ring
import StorageWire
import Testing

@testable import ClusterMap
@testable import Diagnostics

struct CapacityTests {
    private static let (gibibyte, day): (Int64, Int64) = (1 << 30, 86_400)
    /// 1 January 2027.
    private static let now: Int64 = 1_798_761_600

    /// One node with two devices of 100 GiB, of which 2 GiB are the reserve, and one replica.
    private static func map(paths: [String] = ["/a", "/b"]) throws -> ClusterMap {
        let node = MapNode(id: "n", name: "n", host: "n", storagePort: 1, apiPort: 2, role: .all, region: 1, zone: 1)
        var builder = try RingBuilder(partPower: 4, replicas: 1, minPartHours: 0)
        for id in 0..<2 { try builder.add(RingDevice(zone: 1, ip: "10.0.0.1", port: 1, device: "d\(id)", weight: 1)) }
        try builder.rebalance(now: 1)
        let devices = paths.enumerated().map { MapDevice(id: $0, node: "n", name: "d\($0)", path: $1, weight: 1) }
        return ClusterMap(
            version: 1, clusterID: "c", nodes: [node], devices: devices, nextDevice: 2,
            policies: [MapPolicy(name: "p", isDefault: true)],
            builders: PerRing(account: builder, container: builder, objects: [builder]))
    }

    /// Sizes are in GiB. Without `fileSystems`, the node runs version 1.0.
    private func capacity(
        free: [Int64], fileSystems: [String]? = ["a", "b"], withheld: Int64 = 0, perDay: [Int64]? = nil,
        map: ClusterMap? = nil
    ) throws -> Capacity {
        let (map, unit) = (try map ?? Self.map(), Self.gibibyte)
        let statuses = free.enumerated().map { id, free in
            DeviceStatus(
                device: UInt16(id), name: "d\(id)", state: "ok", totalBytes: 100 * unit, freeBytes: free * unit,
                objects: 0, tombstones: 0, rows: 0, liveBytes: 0, garbageBytes: 0, queueDepth: 0, pendingUpdates: 0,
                quarantined: 0, commits: 0, committedRecords: 0, behindPartitions: 0, misplacedObjects: 0,
                misplacedBytes: 0, misplacedTables: 0, settledVersion: 1)
        }
        let devices = (fileSystems ?? []).enumerated().map { id, name in
            SpaceReport.Device(
                id: id, fileSystem: FileSystemFacts(id: name, withheldBytes: withheld * unit),
                growth: perDay.map { SpaceHistory.Growth(bytes: $0[id] * unit, seconds: Self.day) })
        }
        let view = NodeView(node: map.nodes[0], status: NodeStatus(ringsVersion: 1, devices: statuses))
        return Capacity(map: map, nodes: [view], reports: [SpaceReport(time: Self.now, devices: devices)])
    }

    @Test func reservesAreLeftOut() throws {
        let half = try capacity(free: [52, 42], withheld: 5)
        #expect(half.usableTotal == 186 * Self.gibibyte && half.usableFree == 80 * Self.gibibyte)
        #expect(half.rawTotal == 200 * Self.gibibyte && half.rawFree == 90 * Self.gibibyte)
        #expect(try capacity(free: [50, 1]).usableFree == 0)
    }

    @Test func eachFileSystemCountsOnce() throws {
        #expect(try capacity(free: [50, 50]).rawTotal == 200 * Self.gibibyte)
        #expect(try capacity(free: [50, 50], fileSystems: ["a", "a"]).usableTotal == 98 * Self.gibibyte)
        #expect(try capacity(free: [50, 50], fileSystems: nil).rawTotal == 200 * Self.gibibyte)
        let inside = try Self.map(paths: ["devices/d0", "devices/d1"])
        #expect(try capacity(free: [50, 50], fileSystems: nil, map: inside).rawTotal == 100 * Self.gibibyte)
    }

    @Test func subvolumesAndDatasetsShareTheirPool() {
        let mounts = "/dev/a / btrfs rw\n/dev/a /one btrfs rw\ntank/x /my\\040x zfs rw\n/dev/b /one/ext ext4 rw\n"
        let pools = ["/srv", "/one/d", "/my x/d", "/one/ext/d"].map { FileSystemFacts.pool(of: $0, mounts: mounts) }
        #expect(pools == ["btrfs /dev/a", "btrfs /dev/a", "zfs tank", nil])
    }

    @Test func theWarningNamesTheDayOnWhichTheFirstDiskIsFull() throws {
        #expect(try capacity(free: [17, 17]).findings.isEmpty)
        let finding = try #require(try capacity(free: [16, 22], perDay: [1, 2]).findings.first)
        #expect(finding.isProblem && finding.message.hasPrefix("Device n/d0 is nearly full (85 % used)."))
        #expect(finding.message.hasSuffix("full on 2027-01-11."))
        #expect(try capacity(free: [1, 50]).findings.first?.message.hasSuffix("A disk is full.") == true)
        var map = try Self.map()
        map.settings["space.warning-percent"] = "90"
        #expect(try capacity(free: [16, 22], map: map).findings.isEmpty)
    }

    @Test func aStoreThatIsNewOrShrinksGetsNoDate() throws {
        #expect(try capacity(free: [50, 50]).forecast.contains("will be known"))
        #expect(try capacity(free: [50, 50], perDay: [-1, 0]).forecast.contains("has not grown"))
    }

    @Test func growthIsOfAWeekInOneLayout() {
        var history = SpaceHistory()
        func growth(_ free: Int64, at time: Int64, layout: String? = "a") -> SpaceHistory.Growth? {
            history.growth(of: 0, free: free, layout: layout, now: time)
        }
        history.record([0: 1_000], layout: "a", now: 0)
        #expect(growth(900, at: 60) == nil)
        for hour: Int64 in 1...240 { history.record([0: 1_000 - hour], layout: "a", now: hour * 3_600) }
        #expect(growth(760, at: 10 * Self.day) == SpaceHistory.Growth(bytes: 168, seconds: 7 * Self.day))
        #expect(
            growth(760, at: 10 * Self.day, layout: "b") == nil && growth(760, at: 10 * Self.day, layout: nil) == nil)
        // A large deletion, and growth after it.
        history.record([0: 5_000], layout: "a", now: 11 * Self.day)
        #expect(growth(4_990, at: 12 * Self.day) == SpaceHistory.Growth(bytes: 10, seconds: Self.day))
        // The clock has been set back.
        history.record([0: 5_000], layout: "a", now: Self.day)
        #expect(growth(4_000, at: Self.day + 3_600) == SpaceHistory.Growth(bytes: 1_000, seconds: 3_600))
    }
}
