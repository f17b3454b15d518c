import PlatformKit
import SQL
import ServiceAPI

/// A port that carries other ports' networks as VLANs.
struct Trunk: NetworkResource {
    static let name = "trunk"

    @Field(.assignedID) var id: TrunkID
    @Field(.inline) var common: StandardAttributes
    @Field([.text, .writable]) var name = ""
    @Field(.writable) var adminStateUp = true
    @Field([.canonicalID, .fixed]) var portID: PortID
    @Field([.entries(upTo: 4094), .fixed]) var subPorts: [PortView.Subport] = []
    @Field([.computed, .omitsNil]) var status: NetworkStatus?
}

/// The request of `add_subports` and `remove_subports`, and the response of `get_subports`.
struct TrunkSubports: Document {
    static let unknownMembers: UnknownMembers? = .ignored

    @Field(.entries(upTo: 4094)) var subPorts: [PortView.Subport]
}

/// The rules of trunks.
enum Trunks: Resource {
    typealias Item = Trunk

    /// By the parent port.
    struct Filters: Query {
        var status: [String] = []
    }

    static let title = "Trunk"
    static let hasQuota = true

    static func prepare(_ trunk: inout Trunk, _ tx: Transaction) throws {
        try requireDistinctTags(trunk.subPorts)
        let parent = try tx.owned(Ports.self, trunk.portID)
        guard parent.trunkID == nil, !parent.isManaged else {
            throw Fault.named(409, "TrunkPortInUse", "Port \(parent.id) is in use by another trunk or a service.")
        }
        try tx.set(Ports.self, parent) { $0.trunkID = trunk.id }
        let requested = trunk.subPorts
        trunk.subPorts = []
        try attach(requested, to: &trunk, tx)
    }

    static func delete(_ trunk: Trunk, _ tx: Transaction) throws {
        try requireEnabled(trunk)
        for port in try tx.all(Ports.self, "trunk_id = ?", trunk.id) {
            if port.id == trunk.portID {
                try tx.set(Ports.self, port) { $0.trunkID = nil }
            } else {
                try detach(port, tx)
            }
        }
    }

    static func complete(_ trunk: inout Trunk, _ tx: Transaction) throws {
        trunk.status = try tx.find(Ports.self, trunk.portID)?.status
    }

    static func listEntries(of trunk: Trunk) -> Int { trunk.subPorts.count }

    static func conditions(_ filters: Filters, _ tx: Transaction) -> [Condition?] {
        [matching("port_id IN (SELECT id FROM port WHERE status IN (?))", filters.status)]
    }

    /// `trunk_details` of the parent port.
    static func details(of trunk: Trunk, _ tx: Transaction) throws -> PortView.Trunk {
        let ports = try tx.select("SELECT id, mac_address FROM port WHERE trunk_id = ?", [trunk.id.sql])
        let macs = Dictionary(ports.map { ($0.text("id"), $0.text("mac_address")) }) { $1 }
        var details = PortView.Trunk()
        details.trunkID = trunk.id
        for var subport in trunk.subPorts {
            subport.macAddress = macs[subport.portID.text, default: nil]
            details.subPorts.append(subport)
        }
        return details
    }

    static func addSubports(_ trunk: Trunk, _ request: TrunkSubports, _ tx: Transaction) throws -> Trunk {
        try requireEnabled(trunk)
        try requireDistinctTags(request.subPorts)
        return try tx.view(Self.self, tx.set(Self.self, trunk) { try attach(request.subPorts, to: &$0, tx) })
    }

    static func removeSubports(_ trunk: Trunk, _ request: TrunkSubports, _ tx: Transaction) throws -> Trunk {
        try requireEnabled(trunk)
        let ids = request.subPorts.map(\.portID)
        return try tx.view(Self.self, tx.set(Self.self, trunk) { try detach(ids, from: &$0, tx) })
    }

    private static func requireDistinctTags(_ requested: [PortView.Subport]) throws {
        let tags = requested.compactMap { $0.segmentationID }
        guard Set(tags).count == tags.count else { throw Fault.invalidInput("a segmentation_id is listed twice") }
    }

    /// The requested subports must have distinct tags.
    private static func attach(_ requested: [PortView.Subport], to trunk: inout Trunk, _ tx: Transaction) throws {
        let parent = try tx.get(Ports.self, trunk.portID)
        let mtu = try tx.get(Networks.self, parent.networkID).mtu
        let tags = Set(trunk.subPorts.compactMap { $0.segmentationID })
        for entry in requested {
            guard let tag = entry.segmentationID, entry.segmentationType != nil else {
                throw Fault.invalidInput("a subport needs segmentation_type and segmentation_id")
            }
            let port = try tx.owned(Ports.self, entry.portID)
            guard port.isFree else {
                throw Fault.named(409, "PortInUse", "Port \(port.id) is in use by a device or a trunk.")
            }
            guard !tags.contains(tag) else {
                throw Fault.named(409, "DuplicateSubPort", "VLAN \(tag) is already used on trunk \(trunk.id).")
            }
            guard try tx.get(Networks.self, port.networkID).mtu <= mtu else {
                throw Fault.named(
                    409, "SubPortMtuGreaterThanTrunkPortMtu", "The MTU of subport \(port.id) exceeds the parent's.")
            }
            try tx.set(Ports.self, port) {
                $0.trunkID = trunk.id
                $0.deviceID = trunk.id.text
                $0.deviceOwner = DeviceOwner.subport
            }
        }
        trunk.subPorts += requested
    }

    private static func detach(_ ids: [PortID], from trunk: inout Trunk, _ tx: Transaction) throws {
        var staying = Set(trunk.subPorts.map { $0.portID })
        for id in ids {
            guard staying.remove(id) != nil else {
                throw Fault.named(404, "SubPortNotFound", "SubPort \(id) could not be found on trunk \(trunk.id).")
            }
            try detach(tx.get(Ports.self, id), tx)
        }
        trunk.subPorts.removeAll { !staying.contains($0.portID) }
    }

    private static func detach(_ port: PortView, _ tx: Transaction) throws {
        try tx.set(Ports.self, port) {
            $0.trunkID = nil
            $0.deviceID = ""
            $0.deviceOwner = ""
        }
    }

    private static func requireEnabled(_ trunk: Trunk) throws {
        guard !trunk.adminStateUp else { return }
        throw Fault.named(409, "TrunkDisabled", "Trunk \(trunk.id) is currently disabled.")
    }
}
