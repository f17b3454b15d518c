package import Daemon
package import Ring

/// The nodes of a cluster, their devices and the rings: what every node has the same idea of. A new version replaces the whole.
///
/// `Documentation/formats/cluster-map.md` has the bytes.
package struct ClusterMap: Sendable {
    /// Counts the changes, from 1.
    package var version: UInt64
    package var clusterID: String
    package var nodes: [MapNode]
    package var devices: [MapDevice]
    /// The id of the next device: ids are not given twice, since old rings may still be in use.
    package var nextDevice: Int
    /// The storage policies by their indices; there is always a first one.
    package var policies: [MapPolicy]
    package var builders: PerRing<RingBuilder>
    /// Where data may still be: the rings before the last change that moved anything, or before the first of several while the partitions that
    /// it moved rest. `nil` when nothing has moved, or when the data is known to be where it belongs.
    package var previous: PerRing<Ring>?
    package var usedTokens: [UsedToken]
    /// The ids of the newest changes, so that one whose outcome was not heard is not made twice.
    package var recentChanges: [String]
    /// Whether links between the nodes have to be encrypted.
    package var encryptsLinks: Bool
    /// What operators have set for the proxies, by name; what is not here is as it is by default. The proxies know what it means.
    package var settings: [String: String]
    /// Whether the rings of accounts and containers leave out the hard disks.
    package var listingsAreOnSSDs = false
    /// The replicas that those rings have gained for storage policies.
    var addedListingReplicas = 0
    /// The release that created the cluster or whose upgrade was last finished; `nil` in an older map. Ask `formats`.
    package var finishedFormats: FormatLevel?

    package init(
        version: UInt64, clusterID: String, nodes: [MapNode], devices: [MapDevice], nextDevice: Int,
        policies: [MapPolicy] = [.first], builders: PerRing<RingBuilder>, previous: PerRing<Ring>? = nil,
        usedTokens: [UsedToken] = [],
        recentChanges: [String] = [], encryptsLinks: Bool = false, settings: [String: String] = [:]
    ) {
        self.version = version
        self.clusterID = clusterID
        self.nodes = nodes
        self.devices = devices
        self.nextDevice = nextDevice
        self.policies = policies
        self.builders = builders
        self.previous = previous
        self.usedTokens = usedTokens
        self.recentChanges = recentChanges
        self.encryptsLinks = encryptsLinks
        self.settings = settings
    }

    /// The rings as they are now.
    package var rings: PerRing<Ring> { builders.map { $0.ring() } }

    package func node(_ id: String) -> MapNode? { nodes.first { $0.id == id } }

    package func devices(of node: String) -> [MapDevice] { devices.filter { $0.node == node } }

    /// Limits of what a map may hold.
    package enum Limit {
        package static let nodes = 1_000
        /// Device ids travel in 16 bits.
        package static let devices = 1 << 16
        package static let usedTokens = 10_000
        /// Seconds for which a used token is remembered after its expiry: a node whose clock is behind still accepts it.
        package static let usedTokenGrace = 86_400
        static let recentChanges = 64
        package static let policies = 32
        /// Bytes of all settings.
        static let settings = 64 << 10
        /// Characters of a name, a host and a path.
        static let name = 64
        static let host = 255
        static let path = 1_024
    }
}

/// What a node is for.
package enum NodeRole: String, CaseIterable, Codable, Sendable {
    /// Devices, and no API.
    case storage
    /// The API, and no devices.
    case proxy
    case all

    package var hasDevices: Bool { self != .proxy }
    package var hasAPI: Bool { self != .storage }
}

/// Whether a node or a device is to be used.
package enum PlaceState: String, CaseIterable, Codable, Sendable {
    case active
    /// Its data goes elsewhere; it still serves what it has.
    case draining
}

/// One member of the cluster.
package struct MapNode: Equatable, Sendable {
    /// 32 hexadecimal digits, random.
    package var id: String
    /// For people; unique in the cluster.
    package var name: String
    /// Where others reach it.
    package var host: String
    package var storagePort: Int
    /// The port for clients, 0 without one.
    package var apiPort: Int
    package var role: NodeRole
    package var region: Int
    package var zone: Int
    package var state: PlaceState
    /// Below `ClusterMap.Limit.nodes`; no two nodes have the same. Given with the change that adds the node.
    package var number: Int
    /// Set while the node runs the OpenStack services.
    package var cloudDatabase: CloudDatabase?
    /// Set if those services use the PostgreSQL that the cluster runs itself.
    package var controlRole: ControlRole?
    package var isInMaintenance = false
    /// The newest version of the storage protocol that it speaks; 0 until it has announced one.
    package var wireVersion = 0
    /// The newest formats that it knows. Only its request to join has this.
    package var joinsWith: FormatLevel?

    package init(
        id: String, name: String, host: String, storagePort: Int, apiPort: Int, role: NodeRole, region: Int, zone: Int,
        state: PlaceState = .active, number: Int = 0
    ) {
        self.id = id
        self.number = number
        self.name = name
        self.host = host
        self.storagePort = storagePort
        self.apiPort = apiPort
        self.role = role
        self.region = region
        self.zone = zone
        self.state = state
    }
}

/// One device of a node.
package struct MapDevice: Equatable, Sendable {
    /// As in the rings.
    package var id: Int
    /// The id of the node that has it.
    package var node: String
    /// Unique on its node.
    package var name: String
    /// Absolute, or relative to the data directory of the node.
    package var path: String
    /// What it holds compared with others when it is active.
    package var weight: Double
    package var state: PlaceState
    package var disk = DiskFacts()
    /// The version of the map in which its disk was last replaced.
    var replacedIn: UInt64?

    package var deviceClass: DeviceClass? { disk.deviceClass }
    package var size: Int64? { disk.size }

    package init(id: Int, node: String, name: String, path: String, weight: Double, state: PlaceState = .active) {
        self.id = id
        self.node = node
        self.name = name
        self.path = path
        self.weight = weight
        self.state = state
    }
}

/// A join token that has been used, kept until it would have expired.
package struct UsedToken: Codable, Equatable, Sendable {
    package var id: String
    /// Seconds since 1970.
    package var expiry: Int
    /// The id of the node that used it: the same node may ask again.
    package var node: String

    package init(id: String, expiry: Int, node: String) {
        self.id = id
        self.expiry = expiry
        self.node = node
    }
}
