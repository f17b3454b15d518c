import Hypervisor
import PlatformKit
import ServiceAPI

/// What one node sees of the others.
struct ModelCluster: ClusterView {
    unowned let cloud: SimulatedCloud
    let node: String

    var voters: [String] { Array(observers.prefix(cloud.maxVoters)) }
    var observers: [String] { cloud.nodes.prefix(5).map(\.name) }
    var restartsServers: Bool { cloud.restartsServers }
    var balancesServers: Bool { cloud.balancesServers }
    var usesCommonCPU: Bool { true }
    var nodesInMaintenance: Set<String> { cloud.nodesInMaintenance }

    func silentNodes(among nodes: [String], probedBy others: [String]) -> [Set<String>] {
        let silent = silentNodes(among: others)
        return others.filter { !silent.contains($0) }.map { Self(cloud: cloud, node: $0).silentNodes(among: nodes) }
    }

    func vacantNodes(among nodes: [String]) -> Set<String> { [] }

    func silentNodes(among nodes: [String]) -> Set<String> {
        let cutOff = Set(cloud.nodes.filter(\.isCutOff).map(\.name))
        return Set(nodes.filter { $0 != node && (cutOff.contains($0) || cutOff.contains(node)) })
    }
}

/// An agent's way to the compute service, which is closed while its machine is cut off.
struct ModelLink: ControlPlane {
    private let service: any ControlPlane
    private unowned let node: SimulatedNode

    init(_ service: any ControlPlane, of node: SimulatedNode) {
        self.service = service
        self.node = node
    }

    private var open: any ControlPlane {
        get throws {
            guard !node.isCutOff else { throw Fault(503, "The database cannot be reached.") }
            return service
        }
    }

    func register(_ resources: HostResources) throws { try open.register(resources) }
    func heartbeat(_ load: HostLoad) throws -> Bool { try open.heartbeat(load) }
    func summaries(mustBeCurrent: Bool) throws -> [GuestSummary] { try open.summaries(mustBeCurrent: mustBeCurrent) }
    func confirm(_ assignment: GuestAssignment, isRunning: Bool, hasSameDevices: Bool) throws {
        try open.confirm(assignment, isRunning: isRunning, hasSameDevices: hasSameDevices)
    }
    func size(ofVolume id: String) throws -> Int { try open.size(ofVolume: id) }
    func migrationTarget(of server: String) throws -> MigrationTarget { try open.migrationTarget(of: server) }
    func activatePorts(of server: String, on host: String) throws { try open.activatePorts(of: server, on: host) }

    func assignment(of server: String, for operation: String?) throws -> GuestAssignment? {
        try open.assignment(of: server, for: operation)
    }

    func specification(of assignment: GuestAssignment) throws -> GuestSpecification {
        try open.specification(of: assignment)
    }

    func report(_ power: ServerPower, of assignment: GuestAssignment) throws { try open.report(power, of: assignment) }

    func prepareCopy(of server: String, input: String) throws -> @Sendable () throws -> Void {
        try open.prepareCopy(of: server, input: input)
    }
}
