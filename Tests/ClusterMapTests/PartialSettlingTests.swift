import Daemon
import Ring
import StorageWire
import Testing

@testable import ClusterMap

struct PartialSettlingTests {
    private static let now = 1_000_000
    private static let absent = 0

    /// Twenty nodes with a device each, of which device 1 is draining.
    private static func draining(formats: FormatLevel = .current, isEventual: Bool = false) throws -> ClusterMap {
        var builder = try RingBuilder(partPower: 10, replicas: 3, minPartHours: 1)
        var (nodes, devices) = ([MapNode](), [MapDevice]())
        for id in 0..<20 {
            try builder.add(RingDevice(zone: id, ip: "10.0.0.\(id)", port: 1, device: "d", weight: 100))
            nodes.append(
                MapNode(
                    id: "n\(id)", name: "n\(id)", host: "10.0.0.\(id)", storagePort: 1, apiPort: 2, role: .all,
                    region: 1, zone: id, number: id))
            devices.append(MapDevice(id: id, node: "n\(id)", name: "d", path: "d", weight: 100))
        }
        try builder.rebalance(now: 0)
        var map = ClusterMap(
            version: 1, clusterID: "c", nodes: nodes, devices: devices, nextDevice: 20,
            builders: PerRing(account: builder, container: builder, objects: [builder]))
        map.finishedFormats = formats
        map.policies = [MapPolicy(name: "first", isDefault: true, isEventual: isEventual)]
        return try apply(.drainDevice(id: 1), to: map)
    }

    private static func apply(_ change: MapChange, to map: ClusterMap) throws -> ClusterMap {
        try map.applying(change, id: "\(map.version)", now: now).map
    }

    private static func statuses(of map: ClusterMap, without absent: Int?) -> [String: NodeStatus] {
        var statuses: [String: NodeStatus] = [:]
        for device in map.devices where device.id != absent {
            let status = DeviceStatus(
                device: UInt16(device.id), name: "d", state: "ok", totalBytes: 1, freeBytes: 1, objects: 0,
                tombstones: 0, rows: 0, liveBytes: 0, garbageBytes: 0, queueDepth: 0, pendingUpdates: 0, quarantined: 0,
                commits: 0, committedRecords: 0, behindPartitions: 0, misplacedObjects: 0, misplacedBytes: 0,
                misplacedTables: 0, settledVersion: -1)
            statuses[device.node] = NodeStatus(ringsVersion: map.version, devices: [status])
        }
        return statuses
    }

    private static func partial(_ map: ClusterMap) -> PartialSettling? {
        PartialSettling(map, statuses: statuses(of: map, without: absent))
    }

    @Test func onlyThePartitionsOfAnAbsentDeviceKeepResting() throws {
        let map = try Self.draining()
        let (old, new) = (try #require(map.previous).objects[0], map.rings.objects[0])
        let moved = (0..<new.partitionCount).filter { !new.primaries(of: $0).elementsEqual(old.primaries(of: $0)) }
        let held = moved.filter { (Array(old.primaries(of: $0)) + new.primaries(of: $0)).contains(Self.absent) }
        let settled = try #require(Self.partial(map)).settled(at: map.version)
        let resting = settled.builders.objects[0].restingPartitions(now: Self.now)
        #expect(resting == held.count && !held.isEmpty && resting * 3 < moved.count, "\(resting) of \(moved.count)")
        let previous = try #require(settled.previous).objects[0]
        for partition in moved {
            let expected = (held.contains(partition) ? old : new).primaries(of: partition)
            #expect(previous.primaries(of: partition).elementsEqual(expected))
        }
        #expect(Self.partial(settled) == nil)
    }

    /// The absent device believes in the first ring. A majority of that must stay in each of its partitions.
    @Test func anAbsentDeviceNeverLosesTwoPartners() throws {
        var map = try Self.draining()
        let first = try #require(map.previous).objects[0]
        for device in 2...8 {
            map = try Self.apply(.drainDevice(id: device), to: map)
            for _ in 0..<3 { map = try Self.partial(map).map { try Self.apply($0.change, to: map) } ?? map }
        }
        let ring = map.rings.objects[0]
        var movedTwice = 0
        for partition in 0..<ring.partitionCount {
            let left = first.primaries(of: partition).filter { !ring.primaries(of: partition).contains($0) }
            if left.count > 1 { movedTwice += 1 }
            #expect(left.count <= 1 || !first.primaries(of: partition).contains(Self.absent), "partition \(partition)")
        }
        #expect(movedTwice > 50, "\(movedTwice) partitions have moved twice")
    }

    @Test func aNodeHasCaughtUpOnlyIfItsDevicesAreInSync() throws {
        let partial = try #require(Self.partial(Self.draining()))
        let ring = partial.map.rings.objects[0]
        let partition = try #require(partial.partitions[2].first)
        let device = try #require(ring.primaries(of: partition).first)
        let late = partial.map.nodes.map(\.id).filter { node in
            !partial.hasCaughtUp(node) { ($0, $1, ring.partition(of: $2)) != (device, 2, partition) }
        }
        #expect(late == ["n\(device)"])
    }

    @Test func otherChangesWaitForEveryNode() throws {
        let map = try Self.draining()
        #expect(PartialSettling(map, statuses: Self.statuses(of: map, without: nil)) == nil)
        #expect(Self.partial(try Self.draining(formats: .release1)) == nil)
        #expect(Self.partial(try Self.draining(isEventual: true))?.partitions[2] == [])
        var coded = map
        coded.policies = [MapPolicy(name: "first", isDefault: true, erasure: ErasureScheme(data: 2, parity: 1))]
        #expect(Self.partial(coded)?.partitions[2] == [])

        var statuses = Self.statuses(of: map, without: Self.absent)
        statuses["n5"]?.ringsVersion = 1
        #expect(PartialSettling(map, statuses: statuses) == nil)

        var stepping = map
        try ReplicaStep.add.apply(to: &stepping.builders.container, now: Self.now)
        try stepping.builders.container.rebalance(now: Self.now)
        #expect(Self.partial(stepping) == nil)
        #expect(throws: MapRefusal.ringsChanged) { try Self.apply(.settleWithout(devices: [0], version: 1), to: map) }
    }
}
