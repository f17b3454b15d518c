import Cryptography
import Glibc
import Hypervisor
import JSON
import PlatformKit
import SQL
import ServiceAPI
import TestWorld
import VirtualDisk

@testable import Databases

/// The real database service on each node of a cloud.
final class SimulatedDatabases: @unchecked Sendable {
    let engines: ModelEngines
    let logs = MemoryDiskStore()
    var conditions: [ServerID: GuestCondition] = [:]
    /// Decides what happens at each checkpoint of this service's operations, whose kinds are not unique in the cloud.
    var inject: (Checkpoint, SimulatedNode) throws -> Void = { _, _ in }
    private(set) var services: [String: DatabaseService] = [:]
    private unowned let cloud: SimulatedCloud

    private var path: String { "\(cloud.directory)/databases.db" }

    init(in cloud: SimulatedCloud) throws {
        self.cloud = cloud
        engines = ModelEngines(in: cloud)
        cloud.databases = self
        engines.volumeAt = { [unowned self] address in try instances().first { $0.address == address }?.volumeID.text }
        engines.peers = { [unowned self] volume in
            let instance = try instances().first { $0.volumeID.text == volume }
            return try read { try instance?.replicaSet(in: $0) ?? [] }.map(\.volumeID.text).filter { $0 != volume }
        }
        for node in cloud.nodes { try start(on: node) }
    }

    func start(on node: SimulatedNode) throws {
        guard let process = node.run?.process, var world = node.run?.world else { return }
        world.checkpoint = { [unowned self, unowned node] point in
            cloud.trace(
                "\(node.name): database \(point.kind) \(point.isUndoing ? "undoes" : "does") \(point.step ?? "fail")")
            try inject(point, node)
        }
        let others = node.services
        var configuration = DatabaseServiceConfiguration(
            database: path, nodeID: node.name, hostName: node.name, clusterKey: ClusterKey(secret: [1]),
            service: { others[$0] }, caller: { _ in nil }, publish: { _ in true }, work: process.work,
            probes: process.work, world: world
        ) { _, _, _, _ in throw Fault.invalid("The simulation has no object store.") }
        configuration.archiveStore = { [logs] in logs }
        configuration.conditions = { [unowned self] in conditions }
        let service = try DatabaseService(configuration, logger: cloud.logger)
        service.context.operations.listen(to: DatabaseService.signals, service.context.plan)
        cloud.run(service.chores, in: process)
        services[node.name] = service
        node.register(service.service)
    }

    func stop(on node: SimulatedNode) { services.removeValue(forKey: node.name)?.close() }

    /// Closes the cloud too.
    func close() {
        inject = { _, _ in }
        for suffix in ["", "-wal", "-shm"] { unlink(path + suffix) }
        cloud.close()
    }

    func read<Value: Sendable>(_ body: (SQLConnection) throws -> Value) throws -> Value {
        guard let service = services[cloud.node.name] else { throw Fault.ending }
        return try service.context.read(body)
    }

    func instances() throws -> [Instance] {
        try read { try Instance.all(where: "1 = 1 ORDER BY created_at, id", in: $0) }
    }
    func backups() throws -> [Backup] { try read { try Backup.all(where: "1 = 1 ORDER BY created_at, id", in: $0) } }

    @discardableResult
    func send(_ method: String, _ path: String, _ body: JSONValue = .null) throws -> JSONValue {
        guard let service = services[cloud.node.name] else { throw Fault.ending }
        cloud.trace("request: \(method) \(path) \(body.text)")
        let reply = try LocalService(service.service) { _ in }.send(
            method, ["v1.0", SimulatedCloud.project] + path.split(separator: "/").map { String($0) }, body: body,
            as: SimulatedCloud.user, requestID: "request", isByService: false)
        return reply.body ?? .null
    }
}
