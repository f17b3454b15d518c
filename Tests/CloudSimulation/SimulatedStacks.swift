import Cryptography
import Glibc
import JSON
import NIOCore
import PlatformKit
import SQL
import TestWorld

@testable import Orchestration

/// The real orchestration service on each node of a cloud, with a model of the identity service's trusts.
final class SimulatedStacks: @unchecked Sendable {
    /// Stacks act with a user's rights, so this is no administrator.
    private static var user: Caller {
        let named = Caller.Named(id: SimulatedCloud.project, name: SimulatedCloud.project)
        return Caller(user: named, domain: named, scope: .project(named, domain: named), roles: ["member", "reader"])
    }

    private(set) var trusts: Set<String> = []
    private var services: [String: OrchestrationService] = [:]
    private unowned let cloud: SimulatedCloud

    private var path: String { "\(cloud.directory)/stacks.db" }

    init(in cloud: SimulatedCloud) throws {
        self.cloud = cloud
        cloud.stacks = self
        for node in cloud.nodes { try start(on: node) }
    }

    func start(on node: SimulatedNode) throws {
        guard let process = node.run?.process, let world = node.run?.world else { return }
        let others = node.services.merging(["identity": identity]) { $1 }
        let configuration = OrchestrationConfiguration(
            database: path, nodeID: node.name, host: node.name, version: "0", clusterKey: ClusterKey(secret: [1]),
            caller: { [unowned self] token in
                // Every call of another service passes here.
                guard !cloud.isUnlucky() else { throw Fault(503, "The service is unavailable.") }
                return trusts.contains(token) ? Self.user : nil
            },
            trustToken: { [unowned self] in trusts.contains($0) ? $0 : nil }, service: { others[$0] },
            objectStore: { _, _, _ in throw Fault.invalid("The simulation has no object store.") }, pages: NoPages(),
            publish: { _ in true }, world: world)
        let service = try OrchestrationService(configuration, logger: cloud.logger)
        try service.engine.start()
        cloud.run(service.engine.chores, in: process)
        services[node.name] = service
    }

    func stop(on node: SimulatedNode) { services.removeValue(forKey: node.name)?.close() }

    func loseLeases(of node: SimulatedNode) throws {
        try services[node.name]?.engine.store.database.write {
            try $0.run("UPDATE lease SET fence = -abs(fence) WHERE node = ?", [.text(node.name)])
        }
    }

    /// Closes the cloud too.
    func close() {
        for suffix in ["", "-wal", "-shm"] { unlink(path + suffix) }
        cloud.close()
    }

    func read<Value: Sendable>(_ body: (SQLConnection) throws -> Value) throws -> Value {
        guard let database = services[cloud.node.name]?.engine.store.database else { throw Fault.ending }
        return try database.read(body)
    }

    /// Makes a request of any node that is up.
    @discardableResult
    func send(_ method: String, _ path: [String], _ body: JSONValue = .null) throws -> JSONValue {
        let names = services.keys.sorted()
        guard let service = services[names[cloud.time.random(below: names.count)]] else { throw Fault.ending }
        cloud.trace("request: \(method) stack \(body.text)")
        let reply = try LocalService(service.service) { _ in }.send(
            method, ["v1", SimulatedCloud.project, "stacks"] + path, body: body, as: Self.user, requestID: "request",
            isByService: false)
        return reply.body ?? .null
    }

    private var identity: LocalService {
        let rule = Rule("trusts") { _, _ in true }
        let routes = [
            Route("POST", "/v3/OS-TRUST/trusts", rule) { [unowned self] call in
                trusts.insert(call.body["trust"]?["id"]?.string ?? "")
                return Reply(201)
            },
            Route("DELETE", "/v3/OS-TRUST/trusts/{id}", rule) { [unowned self] call in
                trusts.remove(call["id"])
                return Reply(204)
            },
        ]
        let service = Service(name: "identity", routes: routes, caller: { _ in nil }, challenge: { _ in "" }) { _, _ in
            .null
        }
        return LocalService(service) { _ in }
    }
}

private struct NoPages: WebPages {
    func isAddress(_ text: String) -> Bool { false }

    func read<Result>(
        _ address: String, token: String?, _ take: (_ next: @escaping () throws -> ByteBuffer?) throws -> Result
    ) throws -> Result {
        throw Fault.invalid("The simulation has no web.")
    }
}
