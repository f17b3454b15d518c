import JSON
import PlatformKit
import SQL
import ServiceAPI
import TestWorld

@testable import BlockStorage
@testable import Compute
@testable import Orchestration

/// A tenant with one stack at a time, and the rules for that stack.
final class StackOwner {
    /// Longer than the timeout of an update and of its rollback.
    private static let stuckTimeout = Duration.seconds(900)
    private static let timeoutMinutes = 5

    let tenant: Tenant
    let stacks: SimulatedStacks
    private(set) var id = ""
    /// What the latest request has asked for.
    private(set) var design = StackDesign()
    private let networks: [String]
    /// The servers and volumes that the stack had when an operation last succeeded.
    private var protected: (servers: [ServerID], volumes: [VolumeID]) = ([], [])
    /// The local disks of those servers, with their flavor. A resize puts copies in their place.
    private var protectedDisks: (flavor: FlavorID?, ids: [VolumeID]) = (nil, [])
    private var protectedSince = ""

    var cloud: SimulatedCloud { tenant.cloud }

    init(seed: UInt64) throws {
        tenant = try Tenant(seed: seed)
        stacks = try SimulatedStacks(in: tenant.cloud)
        networks = [tenant.network, try tenant.cloud.newNetwork()]
    }

    // MARK: Requests

    func create(_ design: StackDesign, rollsBack: Bool = false) throws {
        try create(template: design.template(image: tenant.image, networks: networks), rollsBack: rollsBack)
        self.design = design
    }

    func create(template: JSONValue, rollsBack: Bool = false) throws {
        let body = request(template, rollsBack).with([JSONMember("stack_name", "stack")])
        id = try stacks.send("POST", [], body)["stack"]?["id"]?.string ?? ""
        protected = ([], [])
        protectedDisks.ids = []
    }

    func update(to design: StackDesign, rollsBack: Bool = false) throws {
        try observe()
        try update(template: design.template(image: tenant.image, networks: networks), rollsBack: rollsBack)
        self.design = design
    }

    func update(template: JSONValue, rollsBack: Bool = false) throws {
        try stacks.send("PUT", ["stack", id], request(template, rollsBack))
    }

    func act(_ action: String) throws {
        try stacks.send("POST", ["stack", id, "actions"], .object([JSONMember(action, .null)]))
    }

    func delete() throws {
        try observe()
        try stacks.send("DELETE", ["stack", id])
    }

    private func request(_ template: JSONValue, _ rollsBack: Bool) -> JSONValue {
        ["template": template, "disable_rollback": .bool(!rollsBack), "timeout_mins": .integer(Self.timeoutMinutes)]
    }

    // MARK: Records

    func stack() throws -> Stack {
        guard let stack = try stacks.read({ try Stack.find(id, in: $0) }) else { throw Fault.missing("stack", id) }
        return stack
    }

    /// The current resources that the design names.
    private func resources() throws -> [Orchestration.Resource.Row] {
        let stack = try stack()
        return try stacks.read { rows in
            let all = try stack.allResources(in: rows).filter(\.isCurrent)
            let owners = [id] + all.compactMap(\.physicalID)
            return all.filter { design.names.contains($0.name) && owners.contains($0.stackID) }
        }
    }

    /// By the names of the resources.
    func physicalIDs() throws -> [String: String] {
        Dictionary(try resources().compactMap { row in row.physicalID.map { (row.name, $0) } }) { $1 }
    }

    // MARK: Nothing is stuck

    /// Waits for the end of the stack's operation.
    @discardableResult
    func finish() throws -> Stack {
        let hasEnded = try cloud.time.run(upTo: Self.stuckTimeout) {
            try stacks.read { try Stack.count(where: "status = 'IN_PROGRESS'", [], in: $0) } == 0
        }
        let stack = try stack()
        guard hasEnded else { throw Fault(500, "the stack is stuck in \(stack.state)") }
        try observe()
        return stack
    }

    // MARK: No disk is deleted before its replacement has succeeded

    /// To be called at each of the stack's checkpoints.
    func observe() throws {
        let stack = try stack()
        guard stack.action != .delete else { return }
        let isComplete = stack.status == .complete && [.create, .update].contains(stack.action)
        let moment = "\(id) \(stack.generation) \(isComplete)"
        if isComplete || stack.cleanup == .started, moment != protectedSince {
            protectedSince = moment
            try protectResources(withDisks: isComplete)
        }
        let servers = try cloud.servers().filter { $0.taskState != .deleting }
        if servers.contains(where: { protected.servers.contains($0.id) && $0.flavor.id != protectedDisks.flavor }) {
            protectedDisks.ids = []
        }
        let lost =
            try protected.servers.filter { !servers.map(\.id).contains($0) }.map { "server \($0)" }
            + (protected.volumes + protectedDisks.ids).filter { try !cloud.hasData($0) }.map { "volume \($0)" }
        guard !lost.isEmpty else { return }
        cloud.violations.append("\(lost) deleted during \(stack.state), before the update has succeeded")
        protected = ([], [])
        protectedDisks.ids = []
    }

    /// The operation claims to have succeeded, so what it has replaced may go. A rebuild may still replace a local disk.
    private func protectResources(withDisks: Bool) throws {
        let resources = try resources()
        let created = resources.filter { $0.physicalID != nil && ($0.action != .create || $0.status == .complete) }
        if Set(created.map(\.name)) != Set(design.names) {
            cloud.violations.append("the stack has succeeded with only \(created.map(\.name))")
        }
        let ids = created.compactMap(\.physicalID)
        let servers = try cloud.servers().filter { ids.contains($0.id.text) }
        // A row lists a discarded disk until its cleanup has succeeded.
        let disks = servers.filter { withDisks && $0.taskState == nil }.flatMap(\.disks)
            .filter { $0.isLocal && $0.state != .discarded }
        let volumes = created.filter { $0.kind == "OS::Cinder::Volume" }.compactMap(\.physicalID)
        protected = (servers.map(\.id), volumes.map { VolumeID($0) })
        protectedDisks = (servers.first?.flavor.id, disks.map(\.volumeID))
    }

    // MARK: The cloud matches the template

    /// How the stack's server differs from the design.
    func differences() throws -> [String] {
        try cloud.finishOperations()
        let ids = try physicalIDs()
        let server = try cloud.server(ids["server"] ?? "")
        var problems: [String] = []
        if server.vmState != .active { problems.append("the server is \(server.vmState)") }
        if server.portIDs.count != 2 || !server.portIDs.contains(where: { $0.text == ids["port"] }) {
            problems.append("the server has the ports \(server.portIDs)")
        }
        let volumes = server.disks.filter { !$0.isLocal }.map(\.volumeID.text)
        if volumes != [ids["volume"] ?? ""] { problems.append("the server has the volumes \(volumes)") }
        return problems
    }

    // MARK: Nothing leaks

    /// Deletes the stack, and returns what is left of it or is wrong in the cloud.
    func leaks() throws -> [String] {
        if try stack().deletedAt == nil { try delete() }
        let stack = try finish()
        guard stack.state == "DELETE_COMPLETE" else { return ["\(stack.state): \(stack.reason)"] }
        var left = try cloud.servers().map { "server \($0.id)" } + stacks.trusts.map { "trust \($0)" }
        left += try cloud.readVolumes {
            try Volume.all(where: "project_id = ?", [.text(SimulatedCloud.project)], in: $0)
        }
        .map { "volume \($0.id)" }
        left += try stacks.read { try Orchestration.Resource.Row.all(in: $0) }.map { "resource \($0.name)" }
        // This would delete servers and volumes, so it comes last.
        return try left.map { "\($0) is left" } + cloud.leaks(keeping: tenant.image)
    }
}
