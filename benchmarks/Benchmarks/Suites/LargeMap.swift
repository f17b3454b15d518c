import ClusterMap
import Ring
import Storage

/// Adds a node to a map of 10,000 devices and eight policies, and prints what that takes as JSON.
enum LargeMap {
    private static let (nodeCount, devicesPerNode) = (999, 10)
    private static let policies: [(replicas: Int, erasure: String?)] = [
        (3, nil), (3, nil), (2, nil), (4, nil), (6, "4+2"), (9, "6+3"), (11, "8+3"), (16, "12+4"),
    ]

    private static func node(_ number: Int) -> MapNode {
        var node = MapNode(
            id: String(repeating: "0", count: 28) + "\(1_000 + number)", name: "n\(number)",
            host: "10.0.\(number / 250).\(number % 250)", storagePort: 6_200, apiPort: 8_080, role: .all, region: 1,
            zone: number % 50 + 1, number: number)
        node.wireVersion = 11
        return node
    }

    private static func map() throws -> ClusterMap {
        let nodes = (0..<nodeCount).map(node)
        let devices = (0..<nodeCount * devicesPerNode).map {
            MapDevice(
                id: $0, node: nodes[$0 / devicesPerNode].id, name: "d\($0 % devicesPerNode)", path: "/d\($0)",
                weight: 100)
        }
        func builder(_ replicas: Int) throws -> RingBuilder {
            var builder = try RingBuilder(partPower: 16, replicas: Double(replicas), minPartHours: 1)
            for device in devices {
                let node = nodes[device.id / devicesPerNode]
                try builder.add(
                    RingDevice(
                        zone: node.zone, ip: node.host, port: node.storagePort, device: device.name, weight: 100),
                    id: device.id)
            }
            try builder.rebalance(now: 1)
            return builder
        }
        let named = policies.enumerated().map {
            MapPolicy(name: "p\($0)", isDefault: $0 == 0, erasure: $1.erasure.flatMap { ErasureScheme($0) })
        }
        return ClusterMap(
            version: 1, clusterID: "bench", nodes: nodes, devices: devices, nextDevice: devices.count, policies: named,
            builders: PerRing(
                account: try builder(3), container: try builder(3),
                objects: try policies.map { try builder($0.replicas) }))
    }

    static func run() throws {
        let (before, joiner) = (try map(), node(nodeCount))
        let devices = (0..<devicesPerNode).map { NewDevice(name: "d\($0)", path: "/d\($0)", weight: 100) }
        var (began, seconds) = (ContinuousClock.now, [JSONMember]())
        func lap(_ name: String) {
            seconds.append(JSONMember(name, .number((ContinuousClock.now - began) / .seconds(1))))
            began = .now
        }
        let token = UsedToken(id: "t", expiry: 2, node: joiner.id)
        let changed = try before.applying(.addNode(joiner, devices: devices, token: token), id: "c", now: 1)
        lap("rebalance")
        let value = changed.map.encoded()
        try changed.map.checkSize(value.count, isAddition: true)
        lap("encode")
        let decoded = try ClusterMap(decoding: value)
        lap("decode")
        let rings = ClusterRings(map: decoded, hasher: PathHasher(prefix: [], suffix: [1]))
        _ = rings.placements(of: Set(0..<UInt16(devicesPerNode)), after: rings.before)
        lap("place")
        let slots = decoded.builders.all.reduce(0) { $0 + Double($1.partitionCount) * $1.replicas }
        let moved = Double(changed.moved.all.reduce(0, +)) / (slots / Double(nodeCount + 1))
        let figures = [
            JSONMember("seconds", .object(seconds)), JSONMember("map_bytes", .integer(value.count)),
            JSONMember("moved_of_minimum", .number(moved)),
        ]
        print(JSONValue.object(figures).text)
    }
}
