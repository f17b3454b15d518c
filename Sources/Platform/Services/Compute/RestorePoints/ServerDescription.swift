import JSON
import PlatformKit
import SQL
import ServiceAPI

/// What a snapshot, a backup or the trash records about its server. Only the trash gets the user data, which may hold
/// secrets. See Documentation/formats/volume-backup.md.
struct ServerDescription: StoredValue {
    /// How one of the disks is attached.
    struct Disk: StoredValue {
        let volumeID: VolumeID
        let device: String
        let role: ServerDisk.Role
        let isLocal, deletesWithServer: Bool
        let bus, tag: String?
        let bootIndex: Int?

        /// A disk that is attached in the same way.
        func attached(from source: ServerDisk.Source, size: Int = 0) -> ServerDisk {
            ServerDisk(
                volumeID: volumeID, role: role, source: source, size: size, isLocal: isLocal,
                deletesWithServer: deletesWithServer, device: device, bus: bus, bootIndex: bootIndex, tag: tag)
        }
    }

    /// What only the same machine gets back, and no copy.
    struct Identity: StoredValue {
        let userID, hostname, accessV4, accessV6: String
        let diskConfig: ServerDiskConfig
        let zone: String?
        let groupID: ServerGroupID?

        init(_ server: Server) {
            userID = server.userID
            hostname = server.hostname
            accessV4 = server.accessV4
            accessV6 = server.accessV6
            diskConfig = server.diskConfig
            zone = server.requestedZone
            groupID = server.groupID
        }

        var hasValidHostname: Bool {
            hostname.count <= 255
                && hostname.allSatisfy { $0.isASCII && ($0.isLetter || $0.isNumber) || "-.".contains($0) }
        }
    }

    /// What only the trash keeps, because it stays in the cloud's database.
    struct Trashed: StoredValue {
        let flavor: Flavor
        let disks: [ServerDisk]
        let userData, postedPassword, lockedBy, lockedReason: String?
        let wasOff: Bool
    }

    /// One of the ports.
    struct Port: StoredValue {
        struct Group: StoredValue, Hashable {
            /// `nil` where an older description has only the name.
            let id: SecurityGroupID?
            let name: String
        }

        let networkID: NetworkID
        let isSecured: Bool
        let groups: [Group]
        /// `nil` if 0.11 or earlier has made it.
        var networkName: String?
        /// These are `nil` if 1.0 or earlier has made it.
        var saved: SavedPort?
        var isPreexisting: Bool?
        var tag: String?
    }

    let flavorName: String
    /// See `Flavor.reducedSizes`.
    let reducedSizes: String?
    let vcpus, ram: Int
    /// `nil` if 0.11 or earlier has made it.
    let flavorSpecs: [String: String]?
    let imageID: ImageID?
    let image: BootImage
    let description, keyName, keyType, publicKey: String?
    let hasConfigDrive: Bool
    let metadata: [String: String]
    let tags: [String]
    let networks: [NetworkID]
    let securityGroups: [String]
    let disks: [Disk]
    /// In the order of `networks`. `nil` if 0.11 or earlier has made it, or the networking service was unavailable.
    let ports: [Port]?
    /// `nil` if 1.0 or earlier has made it.
    let identity: Identity?
    var trashed: Trashed?

    init(_ server: Server, ports: [Port]? = nil) {
        self.ports = ports
        identity = Identity(server)
        flavorName = server.flavor.name
        reducedSizes = server.flavor.reducedSizes
        flavorSpecs = server.flavor.specs
        vcpus = server.flavor.vcpus
        ram = server.flavor.ram
        imageID = server.imageID
        image = server.image
        description = server.description
        keyName = server.keyName
        keyType = server.keyType
        publicKey = server.publicKey
        hasConfigDrive = server.hasConfigDrive
        metadata = server.metadata
        tags = server.tags
        networks = server.interfaces.map(\.networkID)
        securityGroups = Set(server.securityGroups.map(\.name)).sorted()
        disks = server.protectedDisks.map {
            Disk(
                volumeID: $0.volumeID, device: $0.device, role: $0.role, isLocal: $0.isLocal,
                deletesWithServer: $0.deletesWithServer, bus: $0.bus, tag: $0.tag, bootIndex: $0.bootIndex)
        }
    }

    init(of point: RestorePointView) throws { try self.init(stored: point.server) }

    init(stored: JSONValue) throws {
        self = try ValueDecoder.decode(Self.self, from: stored, named: "server", source: .lenientRequest)
    }

    /// The disk at a device such as `vdb` or `/dev/vdb`, or `sdb` as it is shown on other buses.
    func disk(at device: String) throws -> Disk {
        let visible = disks.filter { $0.role != .firmware }
        let path = device.hasPrefix("/dev/") ? device : "/dev/\(device)"
        let stored = path.hasPrefix("/dev/sd") ? "/dev/vd\(path.dropFirst(7))" : path
        guard let disk = visible.first(where: { [device, path, stored].contains($0.device) }) else {
            let names = visible.map(\.device).joined(separator: ", ")
            throw Fault.invalid("There is no disk \(device.prefix(100)). The disks are: \(names).")
        }
        return disk
    }
}

extension RestorePointView {
    /// In GiB.
    func size(of volume: VolumeID) throws -> Int {
        guard let part = parts.first(where: { $0.volumeID == volume }) else { throw Fault.notFound("Disk", volume) }
        return part.size
    }

    /// A new disk with the contents of one of its own.
    func copy(of disk: ServerDescription.Disk) throws -> ServerDisk {
        var copy = disk.attached(from: .restorePoint, size: try size(of: disk.volumeID))
        copy.volumeID = .blank
        copy.sourceID = "\(id)/\(disk.volumeID)"
        return copy
    }

    func requireReadable() throws {
        guard ![.available, .verifying, .restoring, .damaged].contains(status) else { return }
        throw Fault.conflict("Cannot restore it: the status of \(kind) \(name) is \(status.rawValue).")
    }
}

extension Context {
    /// The ports of a server as they are now. `nil` during an outage, which must not keep a backup from being made.
    func describePorts(of server: Server, _ requestID: String) throws -> [ServerDescription.Port]? {
        do { return try ports(of: server, requestID) } catch let fault as Fault where fault.status >= 500 { return nil }
    }

    /// All that it takes to bring a server back, before its deletion releases anything.
    func describeForTrash(_ server: Server, _ requestID: String) throws -> ServerDescription {
        var description = ServerDescription(server, ports: try ports(of: server, requestID))
        description.trashed = .init(
            flavor: server.flavor, disks: server.protectedDisks.filter { $0.state == .attached },
            userData: server.userData, postedPassword: server.postedPassword, lockedBy: server.lockedBy,
            lockedReason: server.lockedReason,
            wasOff: [.stopped, .shelved].contains(server.vmState) || server.lockedBy != nil && server.vmState != .active
        )
        return description
    }

    private func ports(of server: Server, _ requestID: String) throws -> [ServerDescription.Port] {
        let client = networks(requestID)
        return try server.interfaces.compactMap { interface in
            guard let id = interface.portID, let port = try client.find(PortView.self, id) else { return nil }
            let groups = try port.securityGroups.compactMap { try client.find(SecurityGroupView.self, $0) }
            var saved = try client.saved(id)
            // A port gets its server's host name by itself, and that may change.
            if port.dnsName == server.hostname { saved?.dnsName = "" }
            return ServerDescription.Port(
                networkID: port.networkID, isSecured: port.portSecurityEnabled,
                groups: groups.map { .init(id: $0.id, name: $0.name) },
                networkName: try client.find(NetworkView.self, port.networkID)?.name, saved: saved,
                isPreexisting: interface.isPreexisting, tag: interface.tag)
        }
    }
}

extension ServerDisk {
    /// The source that `RestorePointView.copy` has given it.
    var restorePointSource: RestorePointDisk? {
        guard source == .restorePoint, let ids = sourceID?.split(separator: "/"), ids.count == 2 else { return nil }
        return RestorePointDisk(pointID: RestorePointID(String(ids[0])), volumeID: VolumeID(String(ids[1])))
    }
}

extension Server {
    /// The disks that a snapshot has.
    var protectedDisks: [ServerDisk] { disks.filter(\.isProtected) }

    /// The request for a restore point of all of them.
    func restorePoint(
        _ kind: RestorePointKind, id point: RestorePointID, named pointName: String,
        ports: [ServerDescription.Port]? = nil
    ) -> NewRestorePoint {
        NewRestorePoint(
            id: point, kind: kind, name: pointName, serverID: id, serverName: name,
            server: ServerDescription(self, ports: ports).stored,
            disks: protectedDisks.map { DiskPair($0.volumeID) })
    }

    /// A rollback across a rebuild can make a disk larger, but none smaller.
    mutating func growDisks(_ pairs: [DiskPair], toFit point: RestorePointView) throws {
        for pair in pairs {
            let size = try point.size(of: pair.sourceID)
            disks.update(where: { $0.volumeID == pair.volumeID }) { $0.size = max($0.size, size) }
        }
    }

    /// Throws unless no operation is under way, not even one that shows no task, and its disks are still those of `known`.
    func requireSettled(as known: Server) throws {
        guard lastJobID == nil, protectedDisks.map(\.volumeID) == known.protectedDisks.map(\.volumeID) else {
            throw Fault.conflict("Instance \(id) is busy with another operation.").with(ServerFault.busy)
        }
        guard !protectedDisks.isEmpty else { throw Fault.conflict("Instance \(id) has no disks.") }
    }
}
