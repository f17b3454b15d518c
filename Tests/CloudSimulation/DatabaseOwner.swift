import JSON
import PlatformKit
import SQL
import ServiceAPI
import TestWorld
import VirtualDisk

@testable import BlockStorage
@testable import Compute
@testable import Databases

/// A user of the database service, and what must hold for the instances.
final class DatabaseOwner {
    let tenant: Tenant
    let databases: SimulatedDatabases
    /// The instances that the user has asked to delete. A deletion that fails has released some of their parts.
    private var doomed: Set<String> = []

    var cloud: SimulatedCloud { tenant.cloud }

    /// With `archives`, primaries archive their logs, and so are backed up without a request.
    init(seed: UInt64, archives: Bool = false) throws {
        let capabilities =
            ["databases", "users", "backup", "replication", "tls", "endpoint"] + (archives ? ["archive"] : [])
        let declaration: JSONValue = [
            "protocol": 1, "name": "model", "version": "1", "port": 5432, "min_ram": 256,
            "capabilities": .array(capabilities.map { .string($0) }), "tls_port": 5433,
        ]
        let properties = [
            JSONMember("hw_guest_channel", "true"), JSONMember("ringfort_datastore", .string(declaration.text)),
        ]
        tenant = try Tenant(seed: seed, imageProperties: properties)
        databases = try SimulatedDatabases(in: tenant.cloud)
        let version: JSONValue = [
            "name": "1", "datastore_name": "model", "datastore_manager": "model", "image": .string(tenant.image),
        ]
        try databases.send("POST", "mgmt/datastore-versions", ["version": version])
    }

    // MARK: Requests. Only the `new` functions wait for their result.

    @discardableResult
    func create(_ fields: JSONValue = [:]) throws -> String {
        let usual: JSONValue = [
            "name": "database", "flavorRef": "1", "nics": [["network_id": .string(tenant.network)]],
        ]
        let size =
            fields.members?.isEmpty == true || fields["locality"] != .none ? [JSONMember("volume", ["size": 1])] : []
        let body: JSONValue = ["instance": usual.with(size + (fields.members ?? []))]
        return try databases.send("POST", "instances", body)["instance"]?["id"]?.string ?? ""
    }

    @discardableResult
    func backUp(_ id: String) throws -> String {
        let body: JSONValue = ["backup": ["name": "backup", "instance": .string(id), "incremental": true]]
        return try databases.send("POST", "backups", body)["backup"]?["id"]?.string ?? ""
    }

    func act(on id: String, _ action: String, _ arguments: JSONValue = [:]) throws {
        let prefix = ["stop", "reboot", "rebuild"].contains(action) ? "mgmt/" : ""
        try databases.send("POST", "\(prefix)instances/\(id)/action", [action: arguments])
    }

    func change(_ id: String, _ fields: JSONValue) throws {
        try databases.send("PUT", "instances/\(id)", ["instance": fields])
    }

    func delete(_ id: String) throws {
        try databases.send("DELETE", "instances/\(id)")
        doomed.insert(id)
    }

    func newInstance(_ fields: JSONValue = [:]) throws -> String { try finished(create(fields)) }
    func newBackup() throws -> String { try finished(backUp(newInstance())) }

    /// One that can be restored to a time.
    func newArchivedInstance() throws -> String {
        let id = try newInstance()
        try cloud.time.run(upTo: .seconds(120)) { try show(id)["archive"]?["restorable_from"]?.string != nil }
        return id
    }

    /// Deletes an instance, and returns its item in the trash.
    func trashed(_ id: String) throws -> JSONValue {
        try delete(id)
        try cloud.finishOperations()
        return try cloud.trash().first { $0.field("resource_id") == id } ?? .null
    }

    @discardableResult
    func restoreFromTrash(_ item: JSONValue) throws -> JSONValue {
        let restored = try cloud.restore(fromTrash: item)
        doomed.remove(restored.field("resource_id"))
        return restored
    }

    func show(_ id: String) throws -> JSONValue { try databases.send("GET", "instances/\(id)")["instance"] ?? .null }

    func newPair() throws -> (primary: String, replica: String) {
        let primary = try newInstance()
        return (primary, try newInstance(["replica_of": .string(primary)]))
    }

    /// The engine fails for good, and the monitor notices.
    func breakEngine(of id: String) throws {
        databases.engines.volumes[try instance(id).volumeID.text]?.isBroken = true
        try cloud.time.run(upTo: .seconds(60)) { try instance(id).health.state == .down }
    }

    func instance(_ id: String) throws -> Instance {
        try databases.read { try Instance.require(DatabaseInstanceID(id), in: $0) }
    }

    private func finished(_ id: String) throws -> String {
        try cloud.finishOperations()
        return id
    }

    // MARK: Rules

    /// With `areRunning`, each instance must also have its one server and a running engine.
    func inconsistencies(areRunning: Bool) throws -> [String] {
        try cloud.inconsistencies()
            + cloud.settle {
                let servers = try cloud.servers()
                return try databases.instances().flatMap { instance in
                    try problems(of: instance, servers, areRunning).map { "instance \(instance.id) \($0)" }
                } + backupProblems()
            }
    }

    private func problems(of instance: Instance, _ all: [Server], _ isRunning: Bool) throws -> [String] {
        guard instance.task == nil, instance.jobID == nil else { return ["has a task but no operation"] }
        guard !doomed.contains(instance.id.text) else { return [] }
        let servers = all.filter { $0.name.hasSuffix(instance.id.text) }
        let volume = try cloud.readVolumes { try Volume.find(instance.volumeID, in: $0) }
        guard !instance.hasFailed else {
            return !isRunning || servers.isEmpty && volume == nil ? [] : ["has failed, but holds a server or a volume"]
        }
        guard try cloud.hasData(instance.volumeID) else { return ["has lost its data"] }
        var problems: [String] = []
        if volume?.size != instance.size { problems.append("counts as \(instance.size) GiB") }
        if servers.count > 1 { problems.append("has \(servers.count) servers") }
        guard isRunning, let data = databases.engines.volumes[instance.volumeID.text], !data.isBroken else {
            return problems
        }
        if servers.first?.id != instance.serverID { problems.append("does not know its server") }
        if servers.first?.flavor.id != instance.flavor.id { problems.append("has another flavor than its server") }
        if !databases.engines.isRunning(on: instance.volumeID.text) { problems.append("does not run") }
        if data.isReplica != (instance.replicaOf != nil) { problems.append("has another role than its engine") }
        return try problems + connectionProblems(of: instance, data)
    }

    /// Only a primary's port may use its address, and each guest has what it needs to serve that.
    private func connectionProblems(of instance: Instance, _ data: ModelEngines.Data) throws -> [String] {
        guard let provision = try databases.read({ try Provision(for: instance, in: $0) }) else { return [] }
        var problems: [String] = []
        if provision.isDue(after: data.provision, at: Int(cloud.time.now / 1000)) {
            problems.append("lacks a certificate")
        }
        guard let address = instance.endpoint?.address else { return problems }
        let users = try cloud.send("networking", "GET", "v2.0/ports").items("ports").filter { port in
            port.items("allowed_address_pairs").contains { $0.field("ip_address") == address }
        }
        if users.map({ $0.field("description") }) != [instance.id.text] || data.endpoint != address {
            problems.append("is not alone at its address")
        }
        return problems
    }

    private func backupProblems() throws -> [String] {
        try databases.backups().compactMap { backup in
            let copy = try cloud.readVolumes { rows in
                try backup.volumeBackupID.flatMap { try BlockStorage.Backup.find($0, in: rows) }
            }
            return switch backup.status {
            case .completed: copy?.status == .available ? nil : "backup \(backup.id) has no data"
            case .failed, .deleteFailed: nil
            case .new, .saving, .deleting: "backup \(backup.id) is \(backup.status) without an operation"
            }
        }
    }

    /// Deletes all instances and backups, and returns what is left of them.
    func leaks() throws -> [String] {
        for isReplica in [true, false] {
            for instance in try databases.instances() where isReplica == (instance.replicaOf != nil) {
                try delete(instance.id.text)
            }
            try cloud.finishOperations()
        }
        try cloud.emptyTrash()
        for backup in try databases.backups() where !backup.isBase {
            try databases.send("DELETE", "backups/\(backup.id)")
        }
        return try cloud.settle {
            let groups = try cloud.send("networking", "GET", "v2.0/security-groups").items("security_groups")
            var found = groups.filter { $0.field("name") != "default" }.map { _ in "a security group is left" }
            found += try cloud.readCompute { try ServerGroup.all(in: $0) }.map { _ in "a server group is left" }
            found += try databases.instances().map { "instance \($0.id) is left: \($0.fault ?? "")" }
            found +=
                try databases.read { try Archive.all(in: $0) }.map { _ in "an archive is left" } + databases.logs.names
            return try found + databases.backups().map { "backup \($0.id) is left" } + cloud.leftovers()
        }
    }
}
