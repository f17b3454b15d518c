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
        try cloud.compute.liftQuotas(of: project)
        try cloud.volumes.liftQuotas(of: project)
        try cloud.networks.liftQuotas(of: project)
    }

    /// Deletes everything.
    func release() throws {
        try deleteServers { _ in true }
        try deleteOwn(FloatingIPView.self)
        try deleteOwn(PortView.self)
        try deleteOwn(SecurityGroupView.self)
        try deleteServerGroup()
        try cloud.remove(volume())
    }

    // MARK: The network

    private func own<View: NetworkResource>(_ type: View.Type, of id: String? = nil) throws -> [View] {
        try cloud.networks.list(type, [("project_id", project), ("description", id ?? instance.id)])
    }

    private func deleteOwn<View: NetworkResource>(_ type: View.Type) throws {
        for item in try own(type) { try cloud.networks.delete(type, item.id) }
    }

    /// The fields must have the instance's id as their description.
    private func ensure<Fields: NetworkFields>(_ fields: Fields) throws -> Fields.View {
        try own(Fields.View.self).first ?? cloud.networks.create(fields)
    }

    func portID() throws -> String {
        guard let port = try own(PortView.self).first else {
            throw Fault.conflict("The instance's port has been deleted.")
        }
        return port.id
    }

    func createPort() throws {
        let (name, nic) = ("database-\(instance.id)", instance.nic)
        var fields = PortFields(securityGroups: [
            try ensure(SecurityGroupFields(name: name, description: instance.id)).id
        ])
        (fields.name, fields.description, fields.networkID) = (name, instance.id, nic.networkID)
        fields.portSecurityEnabled = true
        if nic.subnetID != nil || nic.ipAddress != nil {
            fields.fixedIPs = [PortFields.FixedIP(subnetID: nic.subnetID, ipAddress: nic.ipAddress)]
        }
        let addresses = try ensure(fields).addresses
        try fence.update(instance.id) { $0.addresses = JSONValue(strings: addresses) }
    }

    /// Applies the allowed ranges first, so that a new public address is never open to more than those.
    func applyAccess() throws {
        try admitClients()
        var address: String?
        if instance.access.isPublic {
            let network = try cloud.externalNetwork(behind: instance.nic.networkID)
            address = try ensure(FloatingIPFields(networkID: network, portID: portID(), description: instance.id))
                .address
        } else {
            try deleteOwn(FloatingIPView.self)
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
                guard let group = try own(SecurityGroupView.self, of: member.id).first else { continue }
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

    private func setRules(of group: SecurityGroupView, to ranges: Set<String>, port: Int) throws {
        let rules = group.securityGroupRules.filter { $0.direction == .ingress }
        // A rule's description is its range as it was given.
        for range in ranges.subtracting(rules.map(\.description)).sorted() {
            var rule = IngressRuleFields(groupID: group.id, remotePrefix: range)
            (rule.protocol, rule.portRangeMin, rule.portRangeMax, rule.description) = ("tcp", port, port, range)
            _ = try cloud.networks.create(rule)
        }
        for rule in rules where !ranges.contains(rule.description) {
            try cloud.networks.delete(SecurityGroupRuleView.self, rule.id)
        }
    }

    // MARK: The data volume

    func volume() throws -> VolumeView? { try cloud.volumes.find(VolumeView.self, instance.volumeID) }

    /// From one of the sources, or else blank.
    func createVolume(snapshot: String?, backup: String?) throws {
        if let backup, try volume() == nil, try cloud.volumes.find(BackupView.self, backup)?.status == .restoring {
            // The end of a restore is signalled for its volume, so only the sweep finds this.
            throw Wait(for: "another restore of the backup", until: Signal(.volume, backup))
        }
        var request = NewVolume(
            id: instance.volumeID, name: "database-\(instance.id)", size: instance.size, volumeType: instance.volumeType
        )
        (request.snapshotID, request.backupID) = (snapshot, backup)
        try cloud.requireAvailable(cloud.volumes.ensure(request))
    }

    func extendVolume(to size: Int) throws {
        let volume = try volume()
        guard volume?.size ?? 0 < size else { return }
        if volume?.status == .errorExtending { try cloud.volumes.reset(instance.volumeID, to: .available) }
        try cloud.requireAvailable(volume)
        try cloud.volumes.extend(instance.volumeID, to: size)
        throw Wait(for: "the volume to grow", until: Signal(.volume, instance.volumeID))
    }
}
