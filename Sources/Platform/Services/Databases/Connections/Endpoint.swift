import Addressing
import PlatformKit
import SQL
import ServiceAPI

/// The address of a primary, which moves to its successor. It is a port without a device, whose address only the
/// primary's port may use. See Documentation/decisions/0130-databases-keep-an-address-and-a-log.md.
struct Endpoint: StoredValue {
    /// The description of its port and its floating IP.
    let id: String
    var portID: PortID?
    var address, publicAddress: String?
    /// Whether the network and the public address are known to lead to the instance that holds it.
    var isRouted = false
}

/// How clients have reached an instance. A restore gives these addresses back if they are free.
struct FormerAddress: Document {
    @Field var networkID: NetworkID
    var address, publicAddress, endpointID: String?
    /// The endpoint's, which the recovery of a site keeps.
    var portID: PortID?

    /// A sentence for each address that an instance has not got back.
    func differences(from present: FormerAddress) -> [String] {
        [(address, present.address), (publicAddress, present.publicAddress)].compactMap { old, new in
            guard let old, let new, old != new else { return nil }
            return "The address \(old) is not available, so the instance has \(new)."
        }
    }
}

extension Instance {
    var formerAddress: FormerAddress {
        FormerAddress {
            $0.networkID = nic.networkID
            $0.address = clientAddresses.first { !$0.contains(":") } ?? clientAddresses.first
            $0.publicAddress = clientPublicAddresses.first
            $0.endpointID = endpoint?.id
            $0.portID = endpoint?.portID
        }
    }

    /// The endpoint takes the place of the port's IPv4 address, which only replicas need then.
    var clientAddresses: [String] {
        guard let address = endpoint?.address else { return addresses }
        return [address] + addresses.filter { $0.contains(":") }
    }

    var clientPublicAddresses: [String] { [endpoint?.publicAddress, publicAddress].compactMap { $0 } }

    /// Whether it is a primary from before endpoints, or a former replica, whose replica set can now have one.
    func lacksEndpoint(in rows: SQLConnection) throws -> Bool {
        guard endpoint == nil, replicaOf == nil, has(.endpoint), !address.contains(":") else { return false }
        let replicas = try replicas(in: rows)
        return !replicas.isEmpty && replicas.allSatisfy { $0.has(.endpoint) }
    }

    /// Prepares a new instance for the addresses that its data had. Returns nothing if another instance still has them.
    mutating func reclaim(_ former: FormerAddress?, in rows: SQLConnection) throws -> FormerAddress? {
        guard let former, former.networkID == nic.networkID, nic.ipAddress ?? former.address == former.address
        else { return nil }
        let holder = try Self.all(where: "project_id = ?", [.text(projectID)], in: rows).first { other in
            other.endpoint.map { $0.id == former.endpointID } == true
                || other.nic.networkID == nic.networkID && other.formerAddress.address == former.address
        }
        if let holder { return holder.task == .delete ? former : nil }
        if endpoint != nil, let id = former.endpointID { endpoint = Endpoint(id: id) }
        return former
    }
}

extension Resources {
    /// Creates the endpoint's port, at the preferred address if that is free. Without one it needs the instance's port.
    func createEndpoint(preferring preferred: String?) throws {
        guard let endpoint = instance.endpoint, !endpoint.isRouted else { return }
        var fields = PortView()
        fields.name = DatabaseProject.endpointName
        fields.networkID = instance.nic.networkID
        fields.securityGroups = []
        var port: PortView?
        let required = instance.launchedAt == nil ? instance.nic.ipAddress : nil
        if let text = endpoint.address ?? required ?? preferred, !text.contains(":") {
            fields.requestedIPs = [PortView.IPRequest(ipAddress: try IPAddress(requested: text))]
            port =
                try required == nil
                ? ensureIfFree(fields, of: endpoint.id) : ensure(fields, of: endpoint.id)
        }
        if port == nil {
            guard let own = try own(PortView.self).first else { return }
            guard let subnet = own.fixedIPs.first(where: { $0.ipAddress.version == 4 })?.subnetID else {
                return try fence.update(instance.id) { $0.endpoint = nil }
            }
            fields.requestedIPs = [PortView.IPRequest(subnetID: subnet)]
            port = try ensure(fields, of: endpoint.id)
        }
        try fence.update(instance.id) {
            $0.endpoint?.portID = port?.id
            $0.endpoint?.address = port?.addresses.first
        }
    }

    /// Lets the instance's port use the endpoint's address, after taking that right from every other port.
    func routeEndpoint() throws {
        guard let address = instance.endpoint?.address else { return }
        let own = try portID()
        let ports = try cloud.networks.list(PortView.self) {
            $0.projectID = project
            $0.networkID = instance.nic.networkID
        }
        let holders = ports.filter { $0.allowedAddressPairs.contains { $0.ipAddress == address } }.map(\.id)
        for id in holders where id != own {
            try fence.requireHeld()
            try ignoring(404) { try cloud.networks.update(id, PortView { $0.allowedAddressPairs = [] }) }
        }
        guard !holders.contains(own) else { return }
        try fence.requireHeld()
        let pair = PortView.AddressPair { $0.ipAddress = address }
        try cloud.networks.update(own, PortView { $0.allowedAddressPairs = [pair] })
    }
}

extension Cloud {
    /// Deletes the floating IP and the port of an endpoint.
    func release(endpoint id: String, of owner: String) throws {
        try deleteAll(FloatingIPView.self, describedAs: id, of: owner)
        try deleteAll(PortView.self, describedAs: id, of: owner)
    }

    /// The resources in an owner's hidden project that have this description.
    func all<View: NetworkResource>(_ type: View.Type, describedAs id: String, of owner: String) throws -> [View] {
        try networks.list(type) {
            $0.projectID = DatabaseProject.of(owner)
            $0.description = id
        }
    }

    func deleteAll<View: NetworkResource>(_ type: View.Type, describedAs id: String, of owner: String) throws {
        for item in try all(type, describedAs: id, of: owner) { try networks.delete(type, item.id) }
    }
}
