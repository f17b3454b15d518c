import Addressing
import Daemon
import HostNetwork
import PlatformKit
import SQL
import ServiceAPI
import Synchronization

// What hosts report and ask.
extension Agent {
    /// In seconds, between stored heartbeats.
    private static let heartbeatInterval: Int64 = 15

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
        func members(_ agents: [Agent], _ tx: Transaction) -> OVNMembers {
            OVNMembers(agents, tx, isInCluster: isInCluster, controlNodes: controlNodes)
        }
        let current = try context.read { tx -> (plan: HostPlan, needsHeartbeat: Bool)? in
            let agents = try recent(context, tx)
            let members = members(agents, tx)
            // A cloud without hosts needs no OVN.
            guard !report.isWitness || !agents.isEmpty else { return (try plan(for: "", [], members, tx), false) }
            guard var agent = agents.first(where: { $0.host == report.host }),
                !agent.take(report), members.retired.isEmpty, !members.admits(report),
                members.displaced(by: report) == nil
            else { return nil }
            let needsHeartbeat = abs(tx.now - agent.heartbeat) >= heartbeatInterval
            return (try plan(for: report.host, agents, members, tx), needsHeartbeat)
        }
        if current?.needsHeartbeat == true { try noteAlive([report.nodeID], context) }
        return try current?.plan
            ?? context.write { tx in
                func now() throws -> OVNMembers { members(try tx.all(Self.self), tx) }
                try tx.locks.requireWholeService()
                try store(report, tx)
                for agent in try now().retired { try tx.delete(Self.self, agent) }
                if let agent = try now().displaced(by: report) { try tx.set(Self.self, agent) { $0.isCentral = false } }
                if try now().admits(report), let agent = try tx.first(Self.self, "host = ?", report.host) {
                    try tx.set(Self.self, agent) { $0.isCentral = true }
                }
                return try plan(for: report.host, tx.all(Self.self), now(), tx)
            }
    }

    /// All agents, with heartbeats from this second. After any change, every host's next report needs them.
    private static func recent(_ context: Context, _ tx: Transaction) throws -> [Agent] {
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
        guard let id = try Allocations(tx).holder(of: source.address, onNetwork: NetworkID(source.network)),
            let port = try tx.find(Ports.self, id), port.macAddress == source.mac,
            PortBindings.hosts(of: port).contains(source.host)
        else { return nil }
        return PortIdentity(port: id.text, device: port.deviceID, project: port.projectID)
    }

    /// Takes over what a report says, and returns whether anything has changed.
    @discardableResult
    private mutating func take(_ report: HostReport) -> Bool {
        var hasChanged = false
        func set<Value: Equatable>(_ field: inout Value, to value: Value) {
            if field != value { hasChanged = true }
            field = value
        }
        set(&nodeID, to: report.nodeID)
        set(&chassis, to: report.chassis)
        set(&address, to: report.address)
        set(&tunnelAddress, to: report.tunnelAddress)
        set(&physicalNetworks, to: report.physicalNetworks)
        set(&physicalMTUs, to: report.physicalMTUs)
        set(&underlayMTU, to: report.underlayMTU)
        set(&startedAt, to: Moment.text(report.startedAt))
        set(&ovnServers, to: report.ovnServers)
        set(&isInMaintenance, to: report.isInMaintenance ?? false)
        set(&downNetworks, to: report.downNetworks ?? [])
        return hasChanged
    }

    private static func store(_ report: HostReport, _ tx: Transaction) throws {
        guard let agent = try tx.first(Self.self, "host = ?", report.host) else {
            var new = Agent()
            new.host = report.host
            new.heartbeat = tx.now
            new.take(report)
            try tx.asService.create(Self.self, new)
            return
        }
        guard agent.nodeID == report.nodeID || !agent.isAlive(tx) else {
            throw Fault.conflict("another node is the host \(report.host): give this one another --host-name")
        }
        var changed = agent
        // A machine that takes the name of a lost one does not have its databases.
        if agent.nodeID != report.nodeID { changed.isCentral = false }
        if changed.take(report) { try tx.save(Self.self, changed, over: agent) }
        try tx.rows.run("UPDATE agent SET heartbeat = ? WHERE id = ?", [.integer(tx.now), agent.id.sql])
    }

    private static func plan(for host: String, _ agents: [Agent], _ members: OVNMembers, _ tx: Transaction) throws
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
        let greKeys = gre.compactMap { network -> (Int, Int)? in
            guard let tag = network.greTag, let key = network.segment.id else { return nil }
            return (tag, key)
        }
        let mtus = local.compactMap { row in row.text("id").map { ($0, Int(row.integer("mtu") ?? 1500)) } }
        var plan = HostPlan(
            centralNode: central?.nodeID ?? "", centralAddress: central?.address ?? "",
            peers: agents.filter { $0.host != host && !$0.isWitness }.map(\.tunnelAddress),
            greKeys: Dictionary(greKeys) { $1 },
            networkMTUs: Dictionary(mtus) { $1 })
        plan.ovnMembers = members.planned
        plan.watchedPorts = try ExternalDHCP.ports(on: host, tx)
        return plan
    }
}
