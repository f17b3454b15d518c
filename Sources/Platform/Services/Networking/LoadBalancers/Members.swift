import Addressing
import JSON
import PlatformKit
import SQL

/// The addresses and ports behind a pool.
enum Members: LoadBalancerPart {
    static let kind = Kind(
        "member", "members", title: "Member", hasWritableTags: true,
        Attribute.balancing + [
            Attribute("loadbalancer_id", .id, .hidden), Attribute("pool_id", .id, .hidden),
            Attribute("address", .spelledAddress, [.required, .fixed]),
            Attribute("protocol_port", .port, [.required, .fixed]),
            Attribute("subnet_id", .nullable(.id), .fixed),
            // The request has named no subnet, so responses name none: clients would take that for a change.
            Attribute("is_subnet_inferred", .bool, .hidden),
            // 0 takes no new connections.
            Attribute("weight", .integer(0...256), default: 1), Attribute("backup", .bool, default: false),
            Attribute("monitor_address", .unsetBy("", .spelledAddress)), Attribute("monitor_port", .unsetBy(0, .port)),
            // The two addresses as the request has written them. Clients would take another form for a change.
            Attribute("spellings", .document, .hidden),
            .unsupported("request_sriov", false),
        ])
    static let maxPerPool = 1000
    /// Unspecified, loopback, link-local and multicast addresses.
    private static let unusable = [
        "0.0.0.0/8", "127.0.0.0/8", "169.254.0.0/16", "224.0.0.0/4", "::/127", "fe80::/10", "ff00::/8",
    ].compactMap { IPPrefix($0) }

    static func hasOwnProbeTarget(_ member: Entity) -> Bool {
        member["monitor_address"] != .null || member["monitor_port"] != .null
    }

    static func prepare(_ member: inout Entity, _ tx: Transaction) throws {
        let pool = try tx.get(Pools.self, member.text("pool_id"))
        let balancer = try LoadBalancers.adopt(&member, by: pool.text("loadbalancer_id"), tx)
        try settleAddresses(of: &member)
        guard let address = member.address("address"),
            pool["protocol"] != "UDP" || address.version == balancer.address("vip_address")?.version
        else { throw Fault.invalid("A member of a UDP pool must have the IP version of the load balancer's address.") }
        try settleSubnet(of: &member, near: balancer, tx)
        guard try tx.count("member", "pool_id = ?", pool.id) < maxPerPool else {
            throw Fault.conflict("A pool has at most \(maxPerPool) members.")
        }
        let same = "pool_id = ? AND address = ? AND protocol_port = \(member.number("protocol_port"))"
        guard try tx.count("member", same, pool.id, address.description) == 0 else {
            throw Fault.conflict("The pool already has a member with this address and protocol_port.")
        }
        let listeners = try tx.count("listener", "loadbalancer_id = ? AND default_pool_id = ?", balancer.id, pool.id)
        try SizeLimits.requireRoom(forBackends: listeners, in: balancer.id, tx)
    }

    static func update(_ member: inout Entity, from old: Entity, _ tx: Transaction) throws {
        try settleAddresses(of: &member)
    }

    /// Checks the addresses that a request names, and stores them in their usual form.
    private static func settleAddresses(of member: inout Entity) throws {
        for name in ["address", "monitor_address"] where member.given.contains(name) {
            let address = member.address(name)
            guard !unusable.contains(where: { prefix in address.map { prefix.contains($0) } == true }) else {
                throw Fault.invalid("A member's address cannot be link-local, loopback, multicast or unspecified.")
            }
            member["spellings"] = JSONValue.object(member["spellings"].members ?? []).with([
                JSONMember(name, member[name])
            ])
            member[name] = address.map(JSONValue.init) ?? .null
        }
    }

    static func created(_ member: Entity, _ tx: Transaction) throws {
        try HealthMonitors.settleSource(in: member.text("subnet_id"), tx)
    }

    static func delete(_ member: Entity, _ tx: Transaction) throws {
        try HealthMonitors.settleSource(in: member.text("subnet_id"), without: member.id, tx)
    }

    static func complete(_ view: inout [String: JSONValue], of member: Entity, _ tx: Transaction) {
        OctaviaValues.removeZones(from: &view)
        for spelling in member["spellings"].members ?? [] { view[spelling.name] = spelling.value }
        view["vnic_type"] = "normal"
        view["subnet_id"] = requestedSubnet(of: member)
    }

    /// `PUT /lbaas/pools/{id}/members`: members are matched by address and port.
    static func replace(in pool: Entity, _ call: Call, _ tx: Transaction) throws {
        let wanted = try ValueType.list(.nested, maxCount: maxPerPool).convert(
            call.body["members"] ?? "missing", of: "members")
        func key(_ address: JSONValue?, _ port: JSONValue?) throws -> [JSONValue] {
            try [
                ValueType.address.convert(address ?? .null, of: "address"),
                ValueType.port.convert(port ?? .null, of: "protocol_port"),
            ]
        }
        let requests = try (wanted.array ?? []).map { (key: try key($0["address"], $0["protocol_port"]), body: $0) }
        let keys = Set(requests.map { $0.key })
        guard keys.count == requests.count else {
            throw Fault.invalid("The request lists a member's address and protocol_port twice.")
        }
        var present: [[JSONValue]: Entity] = [:]
        for member in try tx.all(Self.self, "pool_id = ?", pool.id) {
            let own = [member["address"], member["protocol_port"]]
            if call.isWanted("additive_only") || keys.contains(own) {
                present[own] = member
            } else {
                try tx.delete(Self.self, member)
            }
        }
        for request in requests {
            if let member = present[request.key] {
                try overwrite(member, with: request.body, tx)
            } else {
                try tx.create(Self.self, request.body, preset: ["pool_id": pool["id"]])
            }
        }
    }

    /// As in Octavia, a batch resets the settings that it leaves out, and can change the subnet.
    private static func overwrite(_ old: Entity, with body: JSONValue, _ tx: Transaction) throws {
        let changes = (body.members ?? []).filter { kind[$0.name]?.options.contains(.fixed) != true }
        let defaults: JSONValue = [
            "weight": 1, "admin_state_up": true, "backup": false, "monitor_address": .null, "monitor_port": .null,
        ]
        let updated = try tx.update(Self.self, old, defaults.with(changes))
        guard let named = body["subnet_id"] else { return }
        var member = updated
        member["subnet_id"] = try ValueType.nullable(.id).convert(named, of: "subnet_id")
        guard member["subnet_id"] != requestedSubnet(of: old) else { return }
        try settleSubnet(of: &member, near: tx.get(LoadBalancers.self, member.text("loadbalancer_id")), tx)
        try tx.save(Self.self, member, over: updated)
        for state in [old, member] { try HealthMonitors.settleSource(in: state.text("subnet_id"), tx) }
    }

    private static func requestedSubnet(of member: Entity) -> JSONValue {
        member.flag("is_subnet_inferred") ? .null : member["subnet_id"]
    }

    /// Checks the subnet that a request names. Without one, the member is in the caller's subnet that has its address,
    /// on the VIP's network or else behind one of that network's routers.
    private static func settleSubnet(of member: inout Entity, near balancer: Entity, _ tx: Transaction) throws {
        member["is_subnet_inferred"] = .bool(member["subnet_id"] == .null)
        if let id = member["subnet_id"].string {
            _ = try tx.visible(Subnets.self, id)
            return
        }
        guard let address = member.address("address") else { return }
        let network = SQLValue.text(balancer.text("vip_network_id"))
        func subnets(_ condition: String, _ values: [SQLValue]) throws -> [SQLRow] {
            try tx.select(
                "SELECT id, project_id, cidr FROM subnet WHERE \(condition) ORDER BY created_at, id", values
            )
            .filter { row in row.text("cidr").flatMap { IPPrefix($0) }?.contains(address) == true }
        }
        let routed = """
            id IN (SELECT subnet_id FROM allocation JOIN port ON port.id = port_id WHERE device_owner IN (?1, ?2)
                AND device_id IN (SELECT device_id FROM port WHERE device_owner = ?1 AND network_id = ?3))
            """
        var found = try subnets("network_id = ?", [network])
        if found.isEmpty {
            found = try subnets(routed, [.text(DeviceOwner.interface), .text(DeviceOwner.gateway), network])
                .filter { tx.isAdmin || $0.text("project_id") == tx.project }
        }
        member["subnet_id"] = JSONValue(try found.first?.text("id").flatMap { try tx.find(Subnets.self, $0)?.id })
    }
}
