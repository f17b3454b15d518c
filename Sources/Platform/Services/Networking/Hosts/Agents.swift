import Daemon
import Addressing
import HostNetwork
import JSON
import PlatformKit
import SQL
import Synchronization

/// The network agents of the hosts, known from their reports.
enum Agents: Resource {
    static let kind = Kind(
        "agent", "agents", title: "Agent",
        [
            .adminStateUp, Attribute("host", .name, .readOnly), Attribute("started_at", .name, .readOnly),
            Attribute("agent_type", .name, .readOnly, default: "OVN Controller Gateway agent"),
            Attribute("availability_zone", .name, .readOnly, default: .string(zone)),
            Attribute("node_id", .name, .hidden), Attribute("chassis", .name, .hidden),
            Attribute("address", .name, .hidden), Attribute("tunnel_address", .name, .hidden),
            Attribute("physical_networks", .list(.name, maxCount: 100), .hidden),
            Attribute("physical_mtus", .list(.integer(0...Int.max), maxCount: 100), .hidden),
            Attribute("underlay_mtu", .integer(0...Int.max), .hidden),
            // It runs OVN's databases.
            Attribute("is_central", .bool, .hidden, default: false),
            Attribute("ovn_servers", .name, .hidden, default: .null),
            Attribute("is_in_maintenance", .bool, .hidden, default: false),
            Attribute("down_networks", .list(.name, maxCount: 100), .hidden),
            Attribute("has_haproxy", .bool, .hidden),
            // When a node has last found it silent. Load balancers do not use it meanwhile.
            Attribute("unreachable_at", .integer(0...Int.max), .hidden),
            Attribute("heartbeat", .integer(0...Int.max), .hidden),
        ])
    static let zone = "nova"
    private static let program = "ovn-controller"
    /// In seconds: between stored heartbeats, and until an agent without one counts as dead.
    private static let (heartbeatInterval, timeout) = (15, 60)

    static func isAlive(_ agent: Entity, _ tx: Transaction) -> Bool {
        abs(Int(tx.now) - agent.number("heartbeat")) < timeout
    }

    static func complete(_ view: inout [String: JSONValue], of agent: Entity, _ tx: Transaction) {
        func time(_ text: String) -> JSONValue { .string(String(text.dropLast().replacing("T", with: " "))) }
        view["binary"] = .string(program)
        if isWitness(agent) { view["agent_type"] = "OVN Database agent" }
        view["topic"] = "n/a"
        view["alive"] = .bool(isAlive(agent, tx))
        view["heartbeat_timestamp"] = time(Moment.text(Int64(agent.number("heartbeat"))))
        for name in ["created_at", "started_at"] { view[name] = time(agent.text(name)) }
        view["configurations"] = [
            "chassis_name": agent["chassis"], "physical_networks": agent["physical_networks"],
            "tunnel_address": agent["tunnel_address"], "runs_ovn_databases": agent["is_central"],
            "underlay_mtu": agent["underlay_mtu"],
        ]
        for name in ["project_id", "tenant_id", "tags", "revision_number", "updated_at"] {
            view.removeValue(forKey: name)
        }
    }

    static func filter(_ name: String, _ values: [String], _ tx: Transaction) throws -> Condition? {
        switch name {
        case "binary": return (values.contains(program) ? "1 = 1" : "1 = 0", [])
        case "topic": return (values.contains("n/a") ? "1 = 1" : "1 = 0", [])
        case "alive":
            let isWanted = try ValueType.bool.convert(.string(values[0]), of: name) == true
            return ("abs(heartbeat - ?) \(isWanted ? "<" : ">=") \(timeout)", [.integer(tx.now)])
        default: return nil
        }
    }

    /// Gateways are spread over the enabled hosts.
    static func invalidate(_ agent: Entity, _ tx: Transaction) throws {
        try tx.markPending(.router, tx.texts("SELECT id FROM router WHERE gateway_port_id IS NOT NULL"))
    }

    /// Orders hosts differently for each resource, so that few resources move when a host comes or goes.
    static func rank(of host: String, for resource: String) -> UInt64 {
        (host + resource).utf8.reduce(0xCBF2_9CE4_8422_2325) { ($0 ^ UInt64($1)) &* 0x100_0000_01B3 }
    }

    /// See `HostReport.isWitness`.
    static func isWitness(_ agent: Entity) -> Bool { agent.text("chassis").isEmpty }

    /// Whether a host has a bridge for a network.
    static func reaches(_ agent: Entity, _ network: Entity) -> Bool {
        Networks.physicalNetwork(of: network).map { agent.texts("physical_networks").contains($0) } ?? !isWitness(agent)
    }

    /// Whether the interface on that bridge has lost its link.
    static func isUnplugged(_ agent: Entity, from network: Entity) -> Bool {
        Networks.physicalNetwork(of: network).map(agent.texts("down_networks").contains) ?? false
    }

    static func noteAlive(_ nodes: [String], _ context: Context) throws {
        try context.database.write(locking: ["heartbeats"]) { rows in
            rows.keepRevision()
            let now = SQLValue.integer(context.world.clock.seconds)
            try rows.rows("UPDATE agent SET heartbeat = ? WHERE node_id IN", [now], among: nodes.map(SQLValue.text))
        }
    }

    /// Records a host's report and returns what the host should have.
    static func receive(
        _ report: HostReport, _ context: Context, isInCluster: (String) -> Bool, controlNodes: Set<String>
    ) throws -> HostPlan {
        let values: [String: JSONValue] = [
            "node_id": .string(report.nodeID), "chassis": .string(report.chassis), "address": .string(report.address),
            "tunnel_address": .string(report.tunnelAddress), "physical_networks": JSONValue(report.physicalNetworks),
            "started_at": .string(Moment.text(report.startedAt)), "underlay_mtu": .integer(report.underlayMTU),
            "physical_mtus": .array(report.physicalMTUs.map { .integer($0) }),
            "ovn_servers": JSONValue(report.ovnServers), "is_in_maintenance": .bool(report.isInMaintenance ?? false),
            "down_networks": JSONValue(report.downNetworks ?? []),
        ]
        func members(_ agents: [Entity], _ tx: Transaction) -> OVNMembers {
            OVNMembers(agents, tx, isInCluster: isInCluster, controlNodes: controlNodes)
        }
        let current = try context.read { tx -> (plan: HostPlan, needsHeartbeat: Bool)? in
            let agents = try recent(context, tx)
            let members = members(agents, tx)
            // A cloud without hosts needs no OVN.
            guard !report.isWitness || !agents.isEmpty else { return (try plan(for: "", [], members, tx), false) }
            guard let agent = agents.first(where: { $0.text("host") == report.host }),
                values.allSatisfy({ agent[$0] == $1 }), members.retired.isEmpty, !members.admits(report),
                members.displaced(by: report) == nil
            else { return nil }
            let needsHeartbeat = abs(Int(tx.now) - agent.number("heartbeat")) >= heartbeatInterval
            return (try plan(for: report.host, agents, members, tx), needsHeartbeat)
        }
        if current?.needsHeartbeat == true { try noteAlive([report.nodeID], context) }
        return try current?.plan
            ?? context.write { tx in
                func now() throws -> OVNMembers { members(try tx.all(Self.self), tx) }
                try tx.locks.requireWholeService()
                try store(report, values, tx)
                for agent in try now().retired { try tx.delete(Self.self, agent) }
                if let agent = try now().displaced(by: report) { try tx.set(Self.self, agent, ["is_central": false]) }
                if try now().admits(report), let agent = try tx.first(Self.self, "host = ?", report.host) {
                    try tx.set(Self.self, agent, ["is_central": true])
                }
                return try plan(for: report.host, tx.all(Self.self), now(), tx)
            }
    }

    /// All agents, with heartbeats from this second. After any change, every host's next report needs them.
    private static func recent(_ context: Context, _ tx: Transaction) throws -> [Entity] {
        let sums = try tx.rows.rows(
            "SELECT count(*) AS agents, CAST(sum(revision_number) AS INTEGER) AS changes FROM agent", []
        ).first
        let version = [tx.now, sums?.integer("agents"), sums?.integer("changes")]
        if let known = context.recentAgents.withLock({ $0.version == version ? $0.agents : nil }) { return known }
        let agents = try tx.all(Self.self)
        context.recentAgents.withLock { $0 = (version, agents) }
        return agents
    }

    /// The port behind a request to the metadata service.
    static func identify(_ source: MetadataSource, _ tx: Transaction) throws -> PortIdentity? {
        guard let id = try Allocations(tx).holder(of: source.address, onNetwork: source.network),
            let port = try tx.find(Ports.self, id), port.text("mac_address") == source.mac.description,
            PortBindings.hosts(of: port).contains(source.host)
        else { return nil }
        return PortIdentity(port: id, device: port.text("device_id"), project: port.project)
    }

    private static func store(_ report: HostReport, _ values: [String: JSONValue], _ tx: Transaction) throws {
        var values = values
        guard let agent = try tx.first(Self.self, "host = ?", report.host) else {
            values.merge(["host": .string(report.host), "project_id": "", "heartbeat": .integer(Int(tx.now))]) { $1 }
            try tx.create(Self.self, .object([]), preset: values)
            return
        }
        guard agent.text("node_id") == report.nodeID || !isAlive(agent, tx) else {
            throw Fault.conflict("another node is the host \(report.host): give this one another --host-name")
        }
        // A machine that takes the name of a lost one does not have its databases.
        if agent.text("node_id") != report.nodeID { values["is_central"] = false }
        if values.contains(where: { agent[$0] != $1 }) { try tx.set(Self.self, agent, values) }
        try tx.rows.run("UPDATE agent SET heartbeat = ? WHERE id = ?", [.integer(tx.now), .text(agent.id)])
    }

    private static func plan(for host: String, _ agents: [Entity], _ members: OVNMembers, _ tx: Transaction) throws
        -> HostPlan
    {
        let central = members.first
        let gre = try tx.all(Networks.self, "provider_network_type = 'gre'")
        let local = try tx.rows.rows(
            """
            SELECT id, mtu FROM network WHERE
            EXISTS (SELECT 1 FROM port WHERE binding_host_id = ?1 AND network_id = network.id AND device_owner <> ?2)
            OR id IN (SELECT network_id FROM port WHERE inactive_host = ?1)
            """, [.text(host), .text(DeviceOwner.proxy)])
        var plan = HostPlan(
            centralNode: central?.text("node_id") ?? "", centralAddress: central?.text("address") ?? "",
            peers: agents.filter { $0.text("host") != host && !isWitness($0) }.map { $0.text("tunnel_address") },
            greKeys: Dictionary(gre.map { ($0.number("gre_tag"), $0.number("provider:segmentation_id")) }) { $1 },
            networkMTUs: Dictionary(local.map { ($0.text("id") ?? "", Int($0.integer("mtu") ?? 1500)) }) { $1 })
        plan.ovnMembers = members.planned
        plan.watchedPorts = try ExternalDHCP.ports(on: host, tx)
        return plan
    }
}
