package import Daemon
package import Ring

/// Something to be changed in a cluster, as a command asks for it.
package enum MapChange: Equatable, Sendable {
    /// A new member with its devices; the token that let it in counts as used from then on.
    case addNode(MapNode, devices: [NewDevice], token: UsedToken)
    /// The node is reached elsewhere from now on.
    case moveNode(id: String, host: String, storagePort: Int, apiPort: Int)
    /// What the node's devices hold goes to the others.
    case drainNode(name: String)
    /// The node and its devices leave; without `force` only when no partition is on them.
    case removeNode(name: String, force: Bool)
    /// Nodes that are lost for good leave with their devices, without a majority to agree: see `ClusterMap.checkLoss`.
    case forgetNodes(names: [String])
    case addDevice(node: String, NewDevice)
    case drainDevice(id: Int)
    case removeDevice(id: Int, force: Bool)
    /// An empty disk takes the place of the device's: it keeps its id and its partitions, and is filled from the other replicas.
    case replaceDevice(id: Int, path: String)
    /// A node has found these of its disks at other paths.
    case moveDevices([DeviceMove])
    /// Also ends draining.
    case setWeight(id: Int, weight: Double)
    /// Moves what an earlier change could not move yet. `settled` says that the data of all earlier changes is where it belongs, so that every
    /// partition may move again.
    case rebalance(settled: Bool)
    /// As `rebalance(settled: true)`, if that version of the map is still the newest: it is for the rings of that version that all data was found
    /// where it belongs.
    case settle(version: UInt64)
    /// The same for the partitions that these devices have no part in; see `PartialSettling`.
    case settleWithout(devices: [Int], version: UInt64)
    /// Links between nodes have to be encrypted from now on, or need not be.
    case encryptLinks(Bool)
    /// One more storage policy with a ring of its own; without a number, as many replicas as the first one has.
    case addPolicy(MapPolicy, replicas: Int?)
    /// The policy of this name becomes as given; its ring stays.
    case changePolicy(name: String, MapPolicy)
    /// Settings of the proxies, by name; an empty value is the default again.
    case changeSettings([String: String])
    /// The node runs the OpenStack services on this database, or none. Without `force`, refused on a `cloudConflict`.
    case setCloudDatabase(node: String, CloudDatabase?, force: Bool)
    /// The node gets a `ControlRole`, which is `member` while there are fewer than three, or gives its role up.
    case setControlPlane(node: String, joins: Bool)
    /// A member and a client, by their ids, exchange their roles.
    case moveControlRole(from: String, to: String)
    case setMaintenance(name: String, Bool)
    /// A node tells what it speaks, and the classes of those of its devices that have none, by their ids.
    case describeNode(id: String, wireVersion: Int, classes: [Int: DeviceClass])
    case setClass(id: Int, DeviceClass)
    /// Drops the policy's ring. The caller has made sure that nothing uses it.
    case removePolicy(name: String)
    /// Allows the formats of a release. The caller has seen that the nodes with these ids run it.
    case finishUpgrade(FormatLevel, checked: [String])
}

extension MapChange {
    /// Whether it makes the map larger for good.
    package var isAddition: Bool {
        switch self {
        case .addNode, .addDevice, .addPolicy: true
        default: false
        }
    }
}

/// A device that has no id yet.
package struct NewDevice: Equatable, Sendable {
    package var name: String
    package var path: String
    package var weight: Double
    package var disk = DiskFacts()

    package init(name: String, path: String, weight: Double) {
        self.name = name
        self.path = path
        self.weight = weight
    }
}

/// Why a change cannot be made, for who asked for it.
package struct MapRefusal: Error, Equatable, Sendable, CustomStringConvertible {
    package let description: String

    package init(_ description: String) { self.description = description }

    /// For a change that was checked against an earlier map.
    package static let overtaken = MapRefusal("the cluster has changed since this was checked: try again")

    static let ringsChanged = MapRefusal("the rings have changed since their data was found where it belongs")
}

/// The map that a change makes.
package struct ChangedMap: Sendable {
    package var map: ClusterMap
    /// Replicas of partitions that get another device, by ring.
    package var moved: PerRing<Int>
    /// Partitions that had to stay, since an earlier change has moved them and their data may be under way.
    package var resting: PerRing<Int>

    static func unmoved(_ map: ClusterMap) -> ChangedMap {
        let nothing = map.builders.map { _ in 0 }
        return ChangedMap(map: map, moved: nothing, resting: nothing)
    }

    package var result: ChangeResult {
        ChangeResult(
            version: map.version, moved: moved.all, unmoved: map.builders.all.map(Self.unmoved),
            resting: resting.all)
    }

    /// Replicas that are on devices without a weight.
    private static func unmoved(_ builder: RingBuilder) -> Int {
        let parts = builder.partsByDevice
        return builder.devices.compactMap { $0 }.reduce(0) { $0 + ($1.weight == 0 ? parts[$1.id] : 0) }
    }
}

/// What a change has done, for who asked for it.
package struct ChangeResult: Decodable, Equatable, Sendable {
    package var version: UInt64
    /// Replicas of partitions that move, for the rings in the order of `RingNames`.
    package var moved: [Int]
    /// Replicas that still are on draining devices.
    package var unmoved: [Int]
    /// Partitions that had to stay, since an earlier change has moved them.
    package var resting: [Int]

    package init(version: UInt64, moved: [Int], unmoved: [Int], resting: [Int]) {
        self.version = version
        self.moved = moved
        self.unmoved = unmoved
        self.resting = resting
    }

    package var json: JSONValue {
        JSONValue(fields: [
            "version": version, "moved": Self.members(moved), "unmoved": Self.members(unmoved),
            "resting": Self.members(resting),
        ])
    }

    package init(from decoder: any Decoder) throws {
        let object = try JSONObject(from: decoder)
        func numbers(_ name: String) throws -> [Int] {
            let byRing: [String: Int] = try object[name, default: [:]]
            return RingNames.first(ClusterMap.Limit.policies + 2).compactMap { byRing[$0] }
        }
        try self.init(
            version: object["version", where: { $0 > 0 }], moved: numbers("moved"), unmoved: numbers("unmoved"),
            resting: numbers("resting"))
    }

    private static func members(_ numbers: [Int]) -> JSONValue {
        .object(zip(RingNames.first(numbers.count), numbers).map { JSONMember($0, .integer($1)) })
    }
}
