import Addressing
import PlatformKit
import ServiceAPI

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

    private func own<View: NetworkResource>(_ type: View.Type, of id: DatabaseInstanceID? = nil) throws -> [View] {
        try cloud.networks.list(type) {
            $0.projectID = project
            $0.description = (id ?? instance.id).text
        }
    }

    private func deleteOwn<View: NetworkResource>(_ type: View.Type) throws {
        for item in try own(type) { try cloud.networks.delete(type, item.id) }
    }

    /// The instance's resource of this type, which is created with these fields unless it exists.
    private func ensure<View: NetworkResource>(_ fields: View) throws -> View {
        var fields = fields
        fields.common.description = instance.id.text
        return try own(View.self).first ?? cloud.networks.create(fields)
    }

    func portID() throws -> PortID {
        guard let port = try own(PortView.self).first else {
            throw Fault.conflict("The instance's port has been deleted.")
        }
        return port.id
    }

    func createPort() throws {
        let name = "database-\(instance.id)"
        let nic = instance.nic
        var fields = PortView()
        fields.securityGroups = [try ensure(SecurityGroupView { $0.name = name }).id]
        fields.name = name
        fields.networkID = nic.networkID
        fields.portSecurityEnabled = true
        if nic.subnetID != nil || nic.ipAddress != nil {
            let address = try nic.ipAddress.map { try IPAddress(requested: $0) }
            fields.requestedIPs = [PortView.IPRequest(subnetID: nic.subnetID, ipAddress: address)]
        }
        let addresses = try ensure(fields).addresses
        try fence.update(instance.id) { $0.addresses = addresses }
    }

    /// Applies the allowed ranges first, so that a new public address is never open to more than those.
    func applyAccess() throws {
        try admitClients()
        var address: String?
        if instance.access.isPublic {
            var fields = FloatingIPView()
            fields.floatingNetworkID = try cloud.externalNetwork(behind: instance.nic.networkID)
            fields.portID = try portID()
            address = try ensure(fields).address.description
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
                let allowed = member.access.allowedCIDRs
                let peers = members.filter { $0.id != member.id }.flatMap(\.addresses).compactMap {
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
            var rule = SecurityGroupRuleView(ingressTo: group.id, remotePrefix: range)
            rule.protocol = "tcp"
            rule.portRangeMin = port
            rule.portRangeMax = port
            rule.description = range
            _ = try cloud.networks.create(rule)
        }
        for rule in rules where !ranges.contains(rule.description) {
            try cloud.networks.delete(SecurityGroupRuleView.self, rule.id)
        }
    }

    // MARK: The data volume

    func volume() throws -> VolumeView? { try cloud.volumes.find(VolumeView.self, instance.volumeID) }

    /// From one of the sources, or else blank.
    func createVolume(snapshot: SnapshotID?, backup: BackupID?) throws {
        if let backup, try volume() == nil, try cloud.volumes.find(BackupView.self, backup)?.status == .restoring {
            // The end of a restore is signalled for its volume, so only the sweep finds this.
            throw Wait(for: "another restore of the backup", until: Signal(.volume, backup.text))
        }
        var request = NewVolume(
            id: instance.volumeID, name: "database-\(instance.id)", size: instance.size, volumeType: instance.volumeType
        )
        request.snapshotID = snapshot
        request.backupID = backup
        try cloud.requireAvailable(cloud.volumes.ensure(request))
    }

    func extendVolume(to size: Int) throws {
        let volume = try volume()
        guard volume?.size ?? 0 < size else { return }
        if volume?.status == .errorExtending { try cloud.volumes.reset(instance.volumeID, to: .available) }
        try cloud.requireAvailable(volume)
        try cloud.volumes.extend(instance.volumeID, to: size)
        throw Wait(for: "the volume to grow", until: Signal(.volume, instance.volumeID.text))
    }
}
