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
    var project: String { DatabaseProject.of(instance.projectID) }

    /// The owner's quotas in this service limit what the hidden project holds.
    func liftQuotas() throws {
        try cloud.compute.liftQuotas(of: project)
        try cloud.volumes.liftQuotas(of: project)
        try cloud.networks.liftQuotas(of: project)
    }

    /// Deletes everything.
    func release() throws {
        try releaseAllButVolume()
        try cloud.remove(volume())
    }

    func releaseAllButVolume() throws {
        try deleteServers { _ in true }
        if let endpoint = instance.endpoint { try cloud.release(endpoint: endpoint.id, of: instance.projectID) }
        try deleteOwn(FloatingIPView.self)
        try deleteOwn(PortView.self)
        try deleteOwn(SecurityGroupView.self)
        try deleteServerGroup()
    }

    // MARK: The network

    /// Those of the instance, or of the instance or endpoint with this id.
    func own<View: NetworkResource>(_ type: View.Type, of id: String? = nil) throws -> [View] {
        try cloud.all(type, describedAs: id ?? instance.id.text, of: instance.projectID)
    }

    private func deleteOwn<View: NetworkResource>(_ type: View.Type, of id: String? = nil) throws {
        try cloud.deleteAll(type, describedAs: id ?? instance.id.text, of: instance.projectID)
    }

    /// The instance's resource of this type, which is created with these fields unless it exists.
    func ensure<View: NetworkResource>(_ fields: View, of id: String? = nil) throws -> View {
        var fields = fields
        fields.common.description = id ?? instance.id.text
        return try own(View.self, of: id).first ?? cloud.networks.create(fields)
    }

    /// `nil` if the address in the fields has been given away, or is no longer one of the network.
    func ensureIfFree<View: NetworkResource>(_ fields: View, of id: String? = nil) throws -> View? {
        try ignoring(400, 409) { try ensure(fields, of: id) }
    }

    func portID() throws -> PortID {
        guard let port = try own(PortView.self).first else {
            throw Fault.conflict("The instance's port has been deleted.")
        }
        return port.id
    }

    /// A requested or preferred address goes to the endpoint if there is one.
    func createPort(preferring preferred: String?) throws {
        let name = "database-\(instance.id)"
        let nic = instance.nic
        var fields = PortView()
        fields.securityGroups = [try ensure(SecurityGroupView { $0.name = name }).id]
        fields.name = name
        fields.networkID = nic.networkID
        fields.portSecurityEnabled = true
        let (required, preferred) = instance.endpoint == nil ? (nic.ipAddress, preferred) : (nil, nil)
        var port: PortView?
        if required == nil, let preferred {
            var exact = fields
            exact.requestedIPs = [PortView.IPRequest(ipAddress: try IPAddress(requested: preferred))]
            port = try ensureIfFree(exact)
        }
        if nic.subnetID != nil || required != nil {
            let address = try required.map { try IPAddress(requested: $0) }
            fields.requestedIPs = [PortView.IPRequest(subnetID: nic.subnetID, ipAddress: address)]
        }
        let addresses = try (port ?? ensure(fields)).addresses
        try fence.update(instance.id) { $0.addresses = addresses }
    }

    /// Applies the allowed ranges first, so that a new public address is never open to more than those.
    ///
    /// The public address belongs to the endpoint if there is one. An instance keeps one that it had before that.
    func applyAccess(preferring preferred: String? = nil) throws {
        try admitClients()
        try routeEndpoint()
        let (isPublic, endpoint) = (instance.access.isPublic, instance.endpoint)
        let shared = try endpoint.flatMap { try publish(isPublic ? $0.portID : nil, of: $0.id, preferring: preferred) }
        let hasOwn = isPublic && (endpoint == nil || instance.publicAddress != nil)
        let own = try publish(hasOwn ? portID() : nil, of: instance.id.text, preferring: preferred)
        try fence.update(instance.id) {
            $0.publicAddress = own
            $0.endpoint?.publicAddress = shared
            $0.endpoint?.isRouted = endpoint?.portID != nil
        }
    }

    /// Returns the port's floating IP. Without a port, it deletes the one with this description.
    private func publish(_ port: PortID?, of id: String, preferring preferred: String?) throws -> String? {
        guard let port else {
            try deleteOwn(FloatingIPView.self, of: id)
            return nil
        }
        var fields = FloatingIPView()
        fields.floatingNetworkID = try cloud.externalNetwork(behind: instance.nic.networkID)
        fields.portID = port
        var exact = fields
        if let preferred { exact.address = try IPAddress(requested: preferred) }
        return try ((preferred == nil ? nil : ensureIfFree(exact, of: id)) ?? ensure(fields, of: id)).address
            .description
    }

    /// Has each member of the replica set admit its allowed ranges and the other members to the engine's port.
    func admitClients() throws {
        try fence.exclusively("security groups \(instance.projectID)") { fence in
            let (members, port) = try context.read { rows in
                let current = try Instance.require(instance.id, in: rows)
                return (try current.replicaSet(in: rows), try current.version(in: rows).engine.port)
            }
            for member in members {
                guard let group = try own(SecurityGroupView.self, of: member.id.text).first else { continue }
                let allowed = member.access.allowedCIDRs
                let peers = members.filter { $0.id != member.id }.flatMap(\.addresses).compactMap {
                    IPAddress($0)
                }
                let ranges =
                    allowed.isEmpty ? ["0.0.0.0/0", "::/0"] : allowed + peers.map { "\($0)/\($0.bitCount)" }
                try fence.requireHeld()
                // A group that its own operation has just deleted needs no rules.
                let tlsPort = member.has(.tls) ? member.nic.extras?.tlsPort : nil
                try ignoring(404) { try setRules(of: group, to: ranges, ports: [port, tlsPort ?? port]) }
            }
        }
    }

    private func setRules(of group: SecurityGroupView, to ranges: [String], ports: [Int]) throws {
        let rules = group.securityGroupRules.filter { $0.direction == .ingress }
        // A rule's description is its range as it was given, followed by its port unless that is the first.
        var wanted: [String: (range: String, port: Int)] = [:]
        for range in ranges {
            for port in ports { wanted[port == ports.first ? range : "\(range) \(port)"] = (range, port) }
        }
        let present = Set(rules.map(\.description))
        for (description, (range, port)) in wanted.sorted(by: { $0.key < $1.key }) where !present.contains(description)
        {
            var rule = SecurityGroupRuleView(ingressTo: group.id, remotePrefix: range)
            rule.protocol = "tcp"
            rule.portRangeMin = port
            rule.portRangeMax = port
            rule.description = description
            _ = try cloud.networks.create(rule)
        }
        for rule in rules where wanted[rule.description] == nil {
            try cloud.networks.delete(SecurityGroupRuleView.self, rule.id)
        }
    }

    // MARK: The data volume

    func volume() throws -> VolumeView? { try cloud.volumes.find(VolumeView.self, instance.volumeID) }

    /// From one of the sources, or else blank.
    func createVolume(_ id: VolumeID, snapshot: SnapshotID?, backup: BackupID?) throws {
        if let backup, try cloud.volumes.find(VolumeView.self, id) == nil,
            try cloud.volumes.find(BackupView.self, backup)?.status == .restoring
        {
            // The end of a restore is signalled for its volume, so only the sweep finds this.
            throw Wait(for: "another restore of the backup", until: Signal(.volume, backup.text))
        }
        var request = NewVolume(
            id: id, name: "database-\(instance.id)", size: instance.size, volumeType: instance.volumeType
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
