import JSON
import PlatformClients
import PlatformKit

/// Creates and releases a server's volumes and ports in the other services. Every call is safe to repeat.
struct ServerResources: Sendable {
    let context: Context
    let serverID, projectID, requestID: String
    /// Who creates what the user will see.
    let owner: Caller

    init(context: Context, _ header: OperationHeader) {
        self.context = context
        serverID = header.serverID
        projectID = header.projectID
        requestID = header.requestID
        owner = header.caller
    }

    /// For cleaning up.
    init(context: Context, server: Server) {
        (self.context, serverID, projectID, requestID, owner) = (context, server.id, server.projectID, "", .nova)
    }

    private func client(_ disk: ServerDisk) throws -> VolumeClient {
        try context.volumes(as: disk.isLocal ? .nova : owner, requestID)
    }

    // MARK: Volumes

    func create(_ disks: [ServerDisk]) throws {
        let sources: [ServerDisk.Source: String] = [
            .image: "imageRef", .snapshot: "snapshot_id", .clone: "source_volid",
        ]
        for disk in disks where disk.source != .existing {
            var fields: JSONValue = [
                "size": disk.size.stored, "volume_type": disk.volumeType.stored,
                "name": .string(disk.isLocal ? "\(serverID) \(disk.role.rawValue)" : ""),
            ]
            if let number = disk.ovaDisk {
                fields = fields + ["metadata": [ImageClient.ovaDiskKey: "\(number)"].stored]
            }
            try client(disk).ensure(
                .volume, disk.volumeID, sources[disk.source].map { fields + [$0: disk.sourceID.stored] } ?? fields)
        }
    }

    /// Whether an operation of the block storage service is filling or reading a volume.
    func isBusy(volume id: String) throws -> Bool {
        ["creating", "uploading"].contains(try context.volumes(as: .nova, requestID).find(.volume, id)?.field("status"))
    }

    /// A volume that is still being created. Throws if that has failed.
    func firstUnready(of disks: [ServerDisk]) throws -> String? {
        try disks.first { disk in
            let client = try client(disk)
            guard let status = try client.find(.volume, disk.volumeID)?.field("status") else {
                throw Fault.notFound("Volume", disk.volumeID)
            }
            guard status == "error" else { return status == "creating" }
            throw Fault.conflict("A disk could not be created: \(try client.problem(of: disk.volumeID) ?? "")")
        }?.volumeID
    }

    func attach(_ disks: [ServerDisk], to host: String?) throws {
        for disk in disks {
            let client = try client(disk)
            try client.ensure(
                .attachment, disk.attachmentID, ["volume_uuid": disk.volumeID.stored, "instance_uuid": serverID.stored])
            try client.connect(attachment: disk.attachmentID, host: host, device: disk.device)
        }
    }

    func complete(_ disks: [ServerDisk]) throws {
        for disk in disks { try client(disk).complete(attachment: disk.attachmentID) }
    }

    func restoreAttachments(of disks: [ServerDisk], on host: String?) throws {
        let missing = try disks.filter { try client($0).find(.attachment, $0.attachmentID) == .none }
        try attach(missing, to: host)
        try complete(missing)
    }

    func dropStaleAttachments(of disks: [ServerDisk]) throws {
        let client = try context.volumes(as: .nova, requestID)
        for id in disks.compactMap(\.staleAttachmentID) { try client.delete(.attachment, id) }
    }

    /// Detaches volumes, and deletes those that go with the server. A user's volume with snapshots stays.
    func release(_ disks: [ServerDisk]) throws {
        try dropStaleAttachments(of: disks)
        let client = try context.volumes(as: .nova, requestID)
        for disk in disks {
            try client.delete(.attachment, disk.attachmentID)
            guard disk.deletesWithServer, let volume = try client.find(.volume, disk.volumeID),
                volume.field("status") != "deleting",
                disk.isLocal || volume.field("os-vol-tenant-attr:tenant_id") == projectID
            else { continue }
            do {
                try client.delete(
                    .volume, disk.volumeID, isForced: disk.isLocal || volume.field("status") == "creating")
            } catch let fault as Fault where fault.status == 400 && !disk.isLocal {}
        }
    }

    // MARK: Ports

    /// The server's interfaces, each with a port that is bound to its host.
    func createPorts(of server: Server) throws -> [ServerInterface] {
        guard !server.interfaces.isEmpty else { return [] }
        let client = context.networks(as: owner, requestID)
        // What an interrupted attempt has made.
        var spare = try ownPorts().filter { !server.portIDs.contains($0.field("id")) }
        var interfaces = Array(server.interfaces)
        // Fixed addresses come first, so that no other port is given one of them.
        let order = interfaces.indices.sorted {
            interfaces[$0].requestedAddress != nil && interfaces[$1].requestedAddress == nil
        }
        for index in order where interfaces[index].portID == nil {
            let interface = interfaces[index]
            let found = spare.firstIndex { port in
                port.field("network_id") == interface.networkID
                    && port.items("fixed_ips").contains {
                        interface.requestedAddress ?? $0.field("ip_address") == $0.field("ip_address")
                    }
            }
            let request = NetworkPlan.port(for: interface, of: server, groups: Array(server.securityGroupIDs))
            interfaces[index].portID = try (found.map { spare.remove(at: $0) } ?? client.create(.port, request)).field(
                "id")
        }
        let bound = try bind(interfaces.compactMap(\.portID), to: server.host, as: server.hostname)
        guard bound.count == interfaces.count else {
            throw Fault.conflict("One of the server's ports has been deleted.")
        }
        for (index, port) in bound.enumerated() { (interfaces[index].macAddress, interfaces[index].mtu) = port }
        return interfaces
    }

    /// Binds those of the ports that still exist, in order. Without a host they stay the server's, but unbound.
    ///
    /// A port without a DNS name gets `hostname`, as in Nova.
    func bind(_ ports: [String], to host: String?, as hostname: String? = nil) throws -> [(mac: String, mtu: Int)] {
        let client = context.networks(requestID)
        let zone = try context.read { try Zones(in: $0)[host ?? ""] }
        return try ports.compactMap { id in
            guard let port = try client.find(.port, id) else { return nil }
            guard ["", serverID].contains(port.field("device_id")) else {
                throw Fault.conflict("Port \(id) is in use.")
            }
            let fields: JSONValue = [
                "device_id": serverID.stored, "device_owner": .string("compute:\(zone)"),
                "binding:host_id": (host ?? "").stored,
            ]
            if fields.members?.contains(where: { port[$0.name] != $0.value }) == true {
                let name = port.field("dns_name").isEmpty ? hostname : nil
                do {
                    try client.update(.port, id, name.map { fields + ["dns_name": $0.stored] } ?? fields)
                } catch let fault as Fault where name != nil && [400, 409].contains(fault.status) {
                    // Another project has the name on this network, or it is too long for the network's domain.
                    try client.update(.port, id, fields)
                }
            }
            return (
                port.field("mac_address"), try client.find(.network, port.field("network_id"))?["mtu"]?.integer ?? 1500
            )
        }
    }

    /// Deletes the ports that were made for the server, and gives the user's own back.
    func releasePorts(of server: Server, only chosen: String? = nil) throws {
        let client = context.networks(requestID)
        for port in try ownPorts() where chosen == nil || chosen == port.field("id") {
            let id = port.field("id")
            // The parent port of a trunk cannot be deleted, which must not keep its server from going.
            let outlivesServer = chosen == nil && port["trunk_details"]?.members != nil
            if outlivesServer || server.interfaces.contains(where: { $0.portID == id && $0.isPreexisting }) {
                let fields: JSONValue = ["device_id": "", "device_owner": "", "binding:host_id": ""]
                let hasServersName = port.field("dns_name") == server.hostname
                try client.update(.port, id, hasServersName ? fields + ["dns_name": ""] : fields)
            } else {
                try client.delete(.port, id)
            }
        }
    }

    private func ownPorts() throws -> [JSONValue] {
        try context.networks(requestID).list(.port, [("device_id", serverID), ("project_id", projectID)])
            .filter { $0.field("device_owner").hasPrefix("compute:") }
    }
}
