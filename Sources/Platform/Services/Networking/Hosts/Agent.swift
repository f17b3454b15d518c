import PlatformKit
import SQL
import ServiceAPI

/// The network agent of a host, known from its reports.
struct Agent: NetworkResource, Resource {
    typealias Item = Self
    typealias View = NetworkAgentView

    /// By the members of the view that have no column.
    struct Filters: Query {
        var binary: [String] = []
        var topic: [String] = []
        var alive: Bool?
    }

    static let name = "agent"
    static let title = "Agent"
    static let zone = "nova"
    /// In seconds, until an agent without a heartbeat counts as dead.
    private static let timeout: Int64 = 60

    @Field(.assignedID) var id: ResourceID<NetworkAgentView>
    @Field(.inline) var common: StandardAttributes
    @Field(.writable) var adminStateUp = true
    @Field(.readOnly) var host = ""
    @Field(.readOnly) var startedAt = ""
    @Field(.readOnly) var agentType = "OVN Controller Gateway agent"
    @Field(.readOnly) var availabilityZone = zone
    @Field var nodeID = ""
    @Field var chassis = ""
    @Field var address = ""
    @Field var tunnelAddress = ""
    @Field var physicalNetworks: [String] = []
    @Field var physicalMTUs: [Int] = []
    @Field var underlayMTU: Int?
    /// Whether it runs OVN's databases.
    @Field var isCentral = false
    /// See `HostReport.ovnServers`.
    @Field var ovnServers: String?
    @Field var isInMaintenance = false
    @Field var downNetworks: [String] = []
    /// `nil` until the host has said.
    @Field var hasHAProxy: Bool?
    /// When a node has last found it silent. Load balancers do not use it meanwhile.
    @Field var unreachableAt: Int64?
    @Field var heartbeat: Int64 = 0

    /// See `HostReport.isWitness`.
    var isWitness: Bool { chassis.isEmpty }
    var isInRaftCluster: Bool { ovnServers?.isEmpty == false }

    func isAlive(_ tx: Transaction) -> Bool { abs(tx.now - heartbeat) < Self.timeout }

    /// Whether its host has a bridge for a network.
    func reaches(_ network: NetworkView) -> Bool {
        network.physicalNetwork.map(physicalNetworks.contains) ?? !isWitness
    }

    /// Whether the interface on that bridge has lost its link.
    func isUnplugged(from network: NetworkView) -> Bool { network.physicalNetwork.map(downNetworks.contains) ?? false }

    static func lockName(of agent: Agent) -> String? { nil }

    static func view(of agent: Agent, _ tx: Transaction) -> NetworkAgentView {
        func time(_ text: String) -> String { String(text.dropLast().replacing("T", with: " ")) }
        var view = NetworkAgentView()
        view.id = agent.id
        view.description = agent.description
        view.host = agent.host
        view.agentType = agent.isWitness ? "OVN Database agent" : agent.agentType
        view.availabilityZone = agent.availabilityZone
        view.adminStateUp = agent.adminStateUp
        view.alive = agent.isAlive(tx)
        view.createdAt = time(agent.common.createdAt)
        view.startedAt = time(agent.startedAt)
        view.heartbeatTimestamp = time(Moment.text(agent.heartbeat))
        view.configurations.chassisName = agent.chassis
        view.configurations.physicalNetworks = agent.physicalNetworks
        view.configurations.tunnelAddress = agent.tunnelAddress
        view.configurations.runsOVNDatabases = agent.isCentral
        view.configurations.underlayMTU = agent.underlayMTU
        return view
    }

    static func conditions(_ filters: Filters, _ tx: Transaction) -> [Condition?] {
        let usual = NetworkAgentView()
        let alive: Condition? = filters.alive.map {
            ("abs(heartbeat - ?) \($0 ? "<" : ">=") \(timeout)", [.integer(tx.now)])
        }
        return [
            matching(constant: usual.binary, filters.binary), matching(constant: usual.topic, filters.topic), alive,
        ]
    }

    /// Gateways are spread over the enabled hosts.
    static func invalidate(_ agent: Agent, _ tx: Transaction) throws {
        try tx.markPending(.router, tx.texts("SELECT id FROM router WHERE gateway_port_id IS NOT NULL"))
    }

    /// Orders hosts differently for each resource, so that few resources move when a host comes or goes.
    static func rank(of host: String, for resource: String) -> UInt64 {
        (host + resource).utf8.reduce(0xCBF2_9CE4_8422_2325) { ($0 ^ UInt64($1)) &* 0x100_0000_01B3 }
    }
}
