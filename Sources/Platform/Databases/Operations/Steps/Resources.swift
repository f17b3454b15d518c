import Addressing
import JSON
import ServiceAPI
import PlatformKit

/// What an instance has in the other services. Every call is safe to repeat, and throws `Wait` until it is done.
///
/// Each resource carries the instance's id as its name or tag, so that what an interrupted call has made is found.
struct Resources {
    let cloud: Cloud
    let fence: Fence
    let instance: Instance

    var context: Context { cloud.context }
    private var project: String { DatabaseProject.of(instance.projectID) }

    /// The owner's quotas in this service limit what the hidden project holds.
    func liftQuotas() throws {
        let quotas: [(api: Cloud.API, path: String, member: String, names: String)] = [
            (.compute, "os-quota-sets", "quota_set", "instances cores ram server_groups server_group_members"),
            (.volume, "os-quota-sets", "quota_set", "volumes snapshots gigabytes backups backup_gigabytes"),
            (.networking, "quotas", "quota", "port floatingip security_group security_group_rule"),
        ]
        for (api, path, member, names) in quotas {
            let limits = names.split(separator: " ").map { JSONMember(String($0), .integer(Quotas.unlimited)) }
            try cloud.send(api, "PUT", [path, project], [member: .object(limits)])
        }
    }

    /// Deletes everything.
    func release() throws {
        try deleteServers { _ in true }
        for kind in [NetworkClient.Kind.floatingip, .port, .securityGroup] {
            for item in try own(kind) { try cloud.networks.delete(kind, item.field("id")) }
        }
        try deleteServerGroup()
        try cloud.remove("volumes", instance.volumeID, query: [("force", "true"), ("cascade", "true")])
    }

    // MARK: The network

    private func own(_ kind: NetworkClient.Kind, of id: String? = nil) throws -> [JSONValue] {
        try cloud.networks.list(kind, [("project_id", project), ("description", id ?? instance.id)])
    }

    func ensure(_ kind: NetworkClient.Kind, _ fields: @autoclosure () throws -> JSONValue) throws -> JSONValue {
        try own(kind).first
            ?? cloud.networks.create(kind, fields().with([JSONMember("description", instance.id.stored)]))
    }

    func portID() throws -> String {
        guard let port = try own(.port).first else { throw Fault.conflict("The instance's port has been deleted.") }
        return port.field("id")
    }

    func createPort() throws {
        let (name, nic) = ("database-\(instance.id)".stored, instance.nic)
        var fields: JSONValue = [
            "name": name, "network_id": nic.networkID.stored, "port_security_enabled": true,
            "security_groups": [try ensure(.securityGroup, ["name": name])["id"].stored],
        ]
        let fixed: JSONValue = ["subnet_id": nic.subnetID.stored, "ip_address": nic.ipAddress.stored]
        if fixed.withoutNulls != [:] { fields += ["fixed_ips": [fixed.withoutNulls]] }
        let addresses = try ensure(.port, fields).items("fixed_ips").map { $0.field("ip_address") }
        try fence.update(instance.id) { $0.addresses = JSONValue(strings: addresses) }
    }

    /// Applies the allowed ranges first, so that a new public address is never open to more than those.
    func applyAccess() throws {
        try admitClients()
        var address: String?
        if instance.access.isPublic {
            let network = try cloud.externalNetwork(behind: instance.nic.networkID)
            let floating = try ensure(.floatingip, ["floating_network_id": network.stored, "port_id": portID().stored])
            address = floating.field("floating_ip_address")
        } else {
            for floating in try own(.floatingip) { try cloud.networks.delete(.floatingip, floating.field("id")) }
        }
        try fence.update(instance.id) { $0.publicAddress = address }
    }

    /// Has each member of the replica set admit its allowed ranges and the other members to the engine's port.
    func admitClients() throws {
        try fence.exclusively("security groups \(instance.projectID)") { fence in
            let (members, port) = try context.read { rows in
                let current = try Instance.require(instance.id, in: rows)
                return (try current.replicaSet(in: rows), try current.version(in: rows).engine.port)
            }
            for member in members {
                guard let group = try own(.securityGroup, of: member.id).first else { continue }
                let allowed = member.access.allowedCIDRs.strings
                let peers = members.filter { $0.id != member.id }.flatMap(\.addresses.strings).compactMap {
                    IPAddress($0)
                }
                let ranges =
                    allowed.isEmpty ? ["0.0.0.0/0", "::/0"] : allowed + peers.map { "\($0)/\($0.bitCount)" }
                try fence.requireHeld()
                // A group that its own operation has just deleted needs no rules.
                try ignoring(404) { try setRules(of: group, to: Set(ranges), port: port) }
            }
        }
    }

    private func setRules(of group: JSONValue, to ranges: Set<String>, port: Int) throws {
        let rules = group.items("security_group_rules").filter { $0.field("direction") == "ingress" }
        // A rule's description is its range as it was given.
        for range in ranges.subtracting(rules.map { $0.field("description") }).sorted() {
            var rule: JSONValue = [
                "security_group_id": group["id"].stored, "direction": "ingress", "protocol": "tcp",
                "port_range_min": port.stored, "port_range_max": port.stored, "description": range.stored,
            ]
            rule += ["remote_ip_prefix": range.stored, "ethertype": .string(range.contains(":") ? "IPv6" : "IPv4")]
            _ = try cloud.networks.create(.securityGroupRule, rule)
        }
        for rule in rules where !ranges.contains(rule.field("description")) {
            try cloud.networks.delete(.securityGroupRule, rule.field("id"))
        }
    }

    // MARK: The data volume

    func volume() throws -> JSONValue { try cloud.find(.volume, "volumes", instance.volumeID) }

    func createVolume(from source: JSONValue) throws {
        if let backup = source["backup_id"]?.string, try volume() == .null,
            try cloud.find(.volume, "backups", backup).field("status") == "restoring"
        {
            throw Wait(for: "another restore of the backup")
        }
        var fields: JSONValue = [
            "name": .string("database-\(instance.id)"), "size": instance.size.stored,
            "volume_type": instance.volumeType.stored,
        ]
        fields += source
        let status = try cloud.volumes.ensure(.volume, instance.volumeID, fields).field("status")
        try cloud.requireAvailable("volume", instance.volumeID, status: status)
    }

    func extendVolume(to size: Int) throws {
        let volume = try volume()
        let path = ["volumes", instance.volumeID, "action"]
        guard volume["size"]?.integer ?? 0 < size else { return }
        if volume.field("status") == "error_extending" {
            try cloud.send(.volume, "POST", path, ["os-reset_status": ["status": "available"]])
        }
        try cloud.requireAvailable("volume", instance.volumeID, status: volume.field("status"))
        try cloud.send(.volume, "POST", path, ["os-extend": ["new_size": size.stored]])
        throw Wait(for: "the volume to grow")
    }
}

extension Cloud {
    /// Throws the reason if a resource of the block storage service has failed, and `Wait` while it is busy.
    func requireAvailable(_ kind: String, _ id: String, status: String) throws {
        guard !status.hasPrefix("error"), !status.isEmpty else {
            throw Fault.conflict("The \(kind) has failed: \(try volumes.problem(of: id) ?? "it is missing or broken.")")
        }
        guard status == "available" else { throw Wait(for: "the \(kind), which is \(status)") }
    }

    /// Deletes a resource of the block storage service, and throws `Wait` until it is gone.
    func remove(_ collection: String, _ id: String, query: [(name: String, value: String)] = []) throws {
        let status = try find(.volume, collection, id).field("status")
        guard !status.isEmpty else { return }
        if status != "deleting" {
            try ignoring(400, 404) { try send(.volume, "DELETE", [collection, id], query: query) }
        }
        throw Wait(for: "the deletion of \(collection)/\(id)")
    }
}
