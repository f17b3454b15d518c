import Addressing
import ServiceAPI
import PlatformKit

/// Creates and releases a server's volumes and ports in the other services. Every call is safe to repeat.
struct ServerResources: Sendable {
    let context: Context
    let serverID: ServerID
    let projectID, requestID: String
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
        for disk in disks where disk.source != .existing {
            var volume = NewVolume(
                id: disk.volumeID, name: try name(of: disk), size: disk.size, volumeType: disk.volumeType)
            volume.metadata = disk.ovaDisk.map { [ImageClient.ovaDiskKey: "\($0)"] }
            switch disk.source {
            case .image: volume.imageID = disk.sourceImageID
            case .snapshot: volume.snapshotID = disk.sourceID.map { SnapshotID($0) }
            case .clone: volume.sourceVolumeID = disk.sourceID.map { VolumeID($0) }
            case .restorePoint: volume.restorePoint = disk.restorePointSource
            case .blank:
                volume.metadata = (disk.role == .swap ? "swap" : disk.format).map { [VolumeClient.formatKey: $0] }
            case .volumeBackup: volume.backupID = disk.sourceID.map { BackupID($0) }
            case .existing: break
            }
            if disk.role == .backup { volume.metadata = [VolumeClient.attachedBackupKey: "true"] }
            if disk.isLocal {
                volume.metadata = [VolumeClient.ownerKey: projectID].merging(volume.metadata ?? [:]) { $1 }
            }
            try client(disk).ensure(volume)
        }
    }

    /// A copy beside its original is named after its server and that original. Any other volume of a restore point gets
    /// no name here, so that the block storage service gives it the original's name, properties and type.
    private func name(of disk: ServerDisk) throws -> String {
        guard !disk.isLocal else { return "\(serverID) \(disk.role.rawValue)" }
        guard let source = disk.restorePointSource, let server = try currentServer() else { return "" }
        let original = try context.volumes(as: .nova, requestID).find(VolumeView.self, source.volumeID)
        let known: String = (original?.projectID == projectID ? original?.name : nil) ?? ""
        guard !known.isEmpty else { return "" }
        return [server.name, known].map { String($0.unicodeScalars.prefix(127)) }.joined(separator: "-")
    }

    private func currentServer() throws -> Server? { try context.read { try Server.find(serverID, in: $0) } }

    /// Whether an operation of the block storage service is filling or reading a volume or a restore point.
    func isBusy(volume id: String) throws -> Bool {
        let client = try context.volumes(as: .nova, requestID)
        guard let volume = try client.find(VolumeView.self, VolumeID(id)) else {
            return try client.find(RestorePointView.self, RestorePointID(id))?.condition == .busy
        }
        return [.creating, .uploading, .extending].contains(volume.status)
    }

    /// A volume that is still being created. Throws if that has failed.
    func firstUnready(of disks: [ServerDisk]) throws -> VolumeID? {
        try disks.first { disk in
            let client = try client(disk)
            guard let status = try client.find(VolumeView.self, disk.volumeID)?.status else {
                throw Fault.notFound("Volume", disk.volumeID)
            }
            guard status == .error else { return status == .creating }
            throw Fault.conflict("A disk could not be created: \(try client.problem(of: disk.volumeID) ?? "")")
        }?.volumeID
    }

    func attach(_ disks: [ServerDisk], to host: String?) throws {
        let server = try currentServer()
        for disk in disks {
            let client = try client(disk)
            do {
                try client.ensure(NewAttachment(id: disk.attachmentID, volumeID: disk.volumeID, serverID: serverID))
            } catch let fault as Fault where fault.code == ServerFault.busy {
                throw Wait(for: "volume \(disk.volumeID)", until: Signal(.volume, disk.volumeID.text))
            }
            let device = server?.shownDevice(of: disk) ?? disk.device
            try client.connect(attachment: disk.attachmentID, host: host, device: device)
        }
    }

    func complete(_ disks: [ServerDisk]) throws {
        for disk in disks { try client(disk).complete(attachment: disk.attachmentID) }
    }

    func restoreAttachments(of disks: [ServerDisk], on host: String?) throws {
        let missing = try disks.filter { try client($0).find(AttachmentView.self, $0.attachmentID) == nil }
        try attach(missing, to: host)
        try complete(missing)
    }

    func dropStaleAttachments(of disks: [ServerDisk]) throws {
        let client = try context.volumes(as: .nova, requestID)
        for id in disks.compactMap(\.staleAttachmentID) { try client.delete(AttachmentView.self, id) }
    }

    /// Detaches volumes, and deletes those that go with the server. A user's volume with snapshots stays.
    func release(_ disks: [ServerDisk]) throws {
        try dropStaleAttachments(of: disks)
        let client = try context.volumes(as: .nova, requestID)
        for disk in disks {
            try client.delete(AttachmentView.self, disk.attachmentID)
            guard disk.deletesWithServer, let volume = try client.find(VolumeView.self, disk.volumeID),
                volume.status != .deleting,
                disk.isLocal || volume.projectID == projectID
            else { continue }
            do {
                try client.delete(VolumeView.self, disk.volumeID, isForced: disk.isLocal || volume.status == .creating)
            } catch let fault as Fault where fault.status == 400 && !disk.isLocal {}
        }
    }

    // MARK: Ports

    static func inUse(port id: PortID) -> Fault { .conflict("Port \(id) is in use.") }

    /// The server's interfaces, each with a port that is bound to its host.
    func createPorts(of server: Server) throws -> [ServerInterface] {
        guard !server.interfaces.isEmpty else { return [] }
        let client = context.networks(as: owner, requestID)
        // What an interrupted attempt has made.
        var spare = try ownPorts().filter { !server.portIDs.contains($0.id) }
        var interfaces = Array(server.interfaces)
        // Fixed addresses come first, so that no other port is given one of them.
        let order = interfaces.indices.sorted {
            interfaces[$0].requestedAddress != nil && interfaces[$1].requestedAddress == nil
        }
        for index in order where interfaces[index].portID == nil {
            let interface = interfaces[index]
            let found = spare.firstIndex { port in
                port.networkID == interface.networkID
                    && port.addresses.contains { interface.requestedAddress ?? $0 == $0 }
                    && ["", port.macAddress.description].contains(interface.macAddress)
            }
            let request = try NetworkPlan.port(for: interface, of: server, groups: Array(server.securityGroupIDs))
            let port = try found.map { spare.remove(at: $0) } ?? client.create(request)
            interfaces[index].portID = port.id
        }
        let bound = try bind(
            interfaces.compactMap(\.portID), to: server.host, limits: server.flavor.portLimits, as: server.hostname)
        guard bound.count == interfaces.count else {
            throw Fault.conflict("One of the server's ports has been deleted.")
        }
        for (index, port) in bound.enumerated() { (interfaces[index].macAddress, interfaces[index].mtu) = port }
        return interfaces
    }

    /// Binds those of the ports that still exist, in order. Without a host they stay the server's, but unbound.
    ///
    /// A port without a DNS name gets `hostname`, as in Nova.
    func bind(_ ports: [PortID], to host: String?, limits: PortLimits?, as hostname: String? = nil) throws -> [(
        mac: String, mtu: Int
    )] {
        let client = context.networks(requestID)
        let zone = try context.read { try Zones(in: $0)[host ?? ""] }
        return try ports.compactMap { id in
            guard let port = try client.find(PortView.self, id) else { return nil }
            guard ["", serverID.text].contains(port.deviceID) else {
                throw Self.inUse(port: id)
            }
            let fields = port.change(device: serverID.text, owner: "compute:\(zone)", host: host, limits: limits)
            if port.deviceID != fields.deviceID || port.deviceOwner != fields.deviceOwner || port.host != fields.host
                || fields.$profile.isGiven
            {
                var named = fields
                if let hostname, port.dnsName.isEmpty { named.dnsName = hostname }
                do {
                    try client.update(id, named)
                } catch let fault as Fault where named.$dnsName.isGiven && [400, 409].contains(fault.status) {
                    // Another project has the name on this network, or it is too long for the network's domain.
                    try client.update(id, fields)
                }
            }
            return (port.macAddress.description, try client.find(NetworkView.self, port.networkID)?.mtu ?? 1500)
        }
    }

    /// Deletes the ports that were made for the server, and gives the user's own back.
    func releasePorts(of server: Server, only chosen: PortID? = nil) throws {
        let client = context.networks(requestID)
        for port in try ownPorts() where chosen == nil || chosen == port.id {
            let id = port.id
            // The parent port of a trunk cannot be deleted, which must not keep its server from going.
            let outlivesServer = chosen == nil && port.trunkDetails != nil
            if outlivesServer || server.interfaces.contains(where: { $0.portID == id && $0.isPreexisting }) {
                var fields = port.change(device: "", owner: "", host: nil, limits: nil)
                if port.dnsName == server.hostname { fields.dnsName = "" }
                try client.update(id, fields)
            } else {
                try client.delete(PortView.self, id)
            }
        }
    }

    private func ownPorts() throws -> [PortView] {
        try context.networks(requestID).list(PortView.self) {
            $0.deviceID = serverID.text
            $0.projectID = projectID
        }
        .filter { $0.deviceOwner.hasPrefix("compute:") }
    }
}

extension PortView {
    /// The request that gives the port to a device. Without a host, it unbinds the port.
    fileprivate func change(device: String, owner: String, host: String?, limits: PortLimits?) -> PortView {
        var fields = PortView()
        fields.deviceID = device
        fields.deviceOwner = owner
        fields.host = host ?? ""
        if let changed = PortLimits.profile(profile, with: limits) { fields.profile = changed }
        return fields
    }
}
