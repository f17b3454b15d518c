import JSON
import PlatformKit
import SQL

/// Ports that carry other ports' networks as VLANs.
enum Trunks: Resource {
    static let kind = Kind(
        "trunk", "trunks", title: "Trunk",
        [
            .name, .adminStateUp, Attribute("port_id", .id, [.required, .fixed]),
            Attribute("sub_ports", subports, .fixed),
        ])
    static let quota: String? = "trunk"
    private static let subports = ValueType.list(
        .object([("port_id", .id), ("segmentation_type?", .choice(["vlan"])), ("segmentation_id?", .integer(1...4094))]
        ),
        maxCount: 4094)

    static func prepare(_ trunk: inout Entity, _ tx: Transaction) throws {
        try requireDistinctTags(trunk.list("sub_ports"))
        let parent = try tx.owned(Ports.self, trunk.text("port_id"))
        guard parent["trunk_id"] == .null, !DeviceOwner.isManaged(parent) else {
            throw Fault.named(409, "TrunkPortInUse", "Port \(parent.id) is in use by another trunk or a service.")
        }
        try tx.set(Ports.self, parent, ["trunk_id": trunk["id"]])
        let requested = trunk.list("sub_ports")
        trunk["sub_ports"] = []
        try attach(requested, to: &trunk, tx)
    }

    static func delete(_ trunk: Entity, _ tx: Transaction) throws {
        try requireEnabled(trunk)
        for port in try tx.all(Ports.self, "trunk_id = ?", trunk.id) {
            if port.id == trunk.text("port_id") {
                try tx.set(Ports.self, port, ["trunk_id": .null])
            } else {
                try detach(port, tx)
            }
        }
    }

    static func complete(_ view: inout [String: JSONValue], of trunk: Entity, _ tx: Transaction) throws {
        view["status"] = try tx.find(Ports.self, trunk.text("port_id"))?["status"]
    }

    static func filter(_ name: String, _ values: [String], _ tx: Transaction) -> Condition? {
        guard name == "status" else { return nil }
        return ("port_id IN (SELECT id FROM port WHERE status IN (\(marks(values.count))))", values.map { .text($0) })
    }

    /// `trunk_details` of the parent port.
    static func details(of trunk: Entity, _ tx: Transaction) throws -> JSONValue {
        let ports = try tx.select("SELECT id, mac_address FROM port WHERE trunk_id = ?", [.text(trunk.id)])
        let macs = Dictionary(ports.map { ($0.text("id"), JSONValue($0.text("mac_address"))) }) { $1 }
        let subports = trunk.list("sub_ports").map {
            $0.with([JSONMember("mac_address", macs[$0.text("port_id")] ?? .null)])
        }
        return ["trunk_id": trunk["id"], "sub_ports": .array(subports)]
    }

    /// `add_subports` and `remove_subports`.
    static func changeSubports(_ old: Entity, _ body: JSONValue, isAdding: Bool, _ tx: Transaction) throws -> Reply {
        try requireEnabled(old)
        let named = try subports.convert(body["sub_ports"] ?? "missing", of: "sub_ports").array ?? []
        var trunk = old
        if isAdding {
            try requireDistinctTags(named)
            try attach(named, to: &trunk, tx)
        } else {
            try detach(named.map { $0.text("port_id") }, from: &trunk, tx)
        }
        return Reply(200, try tx.view(Self.self, tx.save(Self.self, trunk, over: old)))
    }

    private static func requireDistinctTags(_ requested: [JSONValue]) throws {
        let tags = requested.compactMap { $0["segmentation_id"] }
        guard Set(tags).count == tags.count else { throw Fault.invalidInput("a segmentation_id is listed twice") }
    }

    /// The requested subports must have distinct tags.
    private static func attach(_ requested: [JSONValue], to trunk: inout Entity, _ tx: Transaction) throws {
        let parent = try tx.get(Ports.self, trunk.text("port_id"))
        let mtu = try tx.get(Networks.self, parent.text("network_id")).number("mtu")
        let tags = Set(trunk.list("sub_ports").compactMap { $0["segmentation_id"] })
        for entry in requested {
            guard let tag = entry["segmentation_id"], entry["segmentation_type"] != nil else {
                throw Fault.invalidInput("a subport needs segmentation_type and segmentation_id")
            }
            let port = try tx.owned(Ports.self, entry.text("port_id"))
            guard port["trunk_id"] == .null, port.text("device_id").isEmpty, port.text("binding:host_id").isEmpty else {
                throw Fault.named(409, "PortInUse", "Port \(port.id) is in use by a device or a trunk.")
            }
            guard !tags.contains(tag) else {
                throw Fault.named(409, "DuplicateSubPort", "VLAN \(tag.text) is already used on trunk \(trunk.id).")
            }
            guard try tx.get(Networks.self, port.text("network_id")).number("mtu") <= mtu else {
                throw Fault.named(
                    409, "SubPortMtuGreaterThanTrunkPortMtu", "The MTU of subport \(port.id) exceeds the parent's.")
            }
            try tx.set(
                Ports.self, port,
                ["trunk_id": trunk["id"], "device_id": trunk["id"], "device_owner": .string(DeviceOwner.subport)])
        }
        trunk["sub_ports"] = .array(trunk.list("sub_ports") + requested)
    }

    private static func detach(_ ids: [String], from trunk: inout Entity, _ tx: Transaction) throws {
        var staying = Set(trunk.list("sub_ports").map { $0.text("port_id") })
        for id in ids {
            guard staying.remove(id) != nil else {
                throw Fault.named(404, "SubPortNotFound", "SubPort \(id) could not be found on trunk \(trunk.id).")
            }
            try detach(tx.get(Ports.self, id), tx)
        }
        trunk["sub_ports"] = .array(trunk.list("sub_ports").filter { staying.contains($0.text("port_id")) })
    }

    private static func detach(_ port: Entity, _ tx: Transaction) throws {
        try tx.set(Ports.self, port, ["trunk_id": .null, "device_id": "", "device_owner": ""])
    }

    private static func requireEnabled(_ trunk: Entity) throws {
        guard !trunk.flag("admin_state_up") else { return }
        throw Fault.named(409, "TrunkDisabled", "Trunk \(trunk.id) is currently disabled.")
    }
}
