import Access
import Daemon
import Glibc
import Ring

/// Which node of the cluster a data directory is, and how it was started last: `DIR/member.json`. What is not said again stays.
package struct MemberFile: Equatable, Sendable {
    /// 32 hexadecimal digits, random, made before the node asks to join: who asks twice is the same node.
    package let node: String
    package var listen: String?
    package var advertise: String?
    package var port: Int?
    package var storagePort: Int?
    /// Of the services of OpenStack; `nil`: none run here.
    package var cloudPort: Int?
    /// The address of a PostgreSQL server with their tables; there may be a password in it. `nil`: they are in files.
    package var cloudDatabase: String?
    /// Whether the cluster runs that server itself. The node then keeps `cloudDatabase` up to date.
    package var usesControlPlane = false
    package var encryption: ClientEncryption
    package var frontend = FrontendSettings()

    private static let maximumFile = 1 << 16
    private static let version = 1

    /// Reads the file of a directory; `nil` if there is none.
    package static func open(_ directory: ClusterDirectory) throws -> MemberFile? {
        access(directory.file("member.json"), F_OK) == 0 ? try openOrCreate(directory) : nil
    }

    /// Reads the file of a directory; makes a new id where there is none.
    package static func openOrCreate(_ directory: ClusterDirectory) throws -> MemberFile {
        if let found = try jsonFile(in: directory).read(Self.self, limit: maximumFile) { return found }
        let file = MemberFile(node: String(decoding: ByteText.hex(try RandomBytes.make(16)), as: UTF8.self))
        try file.write(to: directory)
        return file
    }

    package init(
        node: String, listen: String? = nil, advertise: String? = nil, port: Int? = nil, storagePort: Int? = nil,
        cloudPort: Int? = nil, cloudDatabase: String? = nil,
        encryption: ClientEncryption = .none
    ) {
        self.node = node
        self.listen = listen
        self.advertise = advertise
        self.port = port
        self.storagePort = storagePort
        self.cloudPort = cloudPort
        self.cloudDatabase = cloudDatabase
        self.encryption = encryption
    }

    /// Whether the node is a hypervisor that leaves the OpenStack services to the control nodes.
    package var isAgentOnly: Bool { usesControlPlane && cloudDatabase == nil }

    /// `cloudDatabase`, for a command that opens the services' tables.
    package var databaseForCommand: String? {
        get throws {
            guard isAgentOnly else { return cloudDatabase }
            throw CommandError("this hypervisor has no access to the cloud's database: run the command on a control node")
        }
    }

    /// Remembers where the tables of OpenStack's services are, once they have been there.
    package static func note(cloudDatabase: String?, in directory: ClusterDirectory) throws {
        var file = try openOrCreate(directory)
        guard file.cloudDatabase != cloudDatabase else { return }
        file.cloudDatabase = cloudDatabase
        try file.write(to: directory)
    }

    package func write(to directory: ClusterDirectory) throws {
        let file = Self.jsonFile(in: directory)
        let json = JSONValue(omittingNil: [
            "node": node, "listen": listen, "advertise": advertise, "port": port, "storage_port": storagePort,
            "cloud_port": cloudPort, "cloud_database": cloudDatabase, "control_plane": usesControlPlane.ifSet,
            "tls": encryption.json,
        ])
        try AtomicFile.update(file.encode(json.merging(frontend.json)), at: file.path, mode: 0o600)
    }

    private static func jsonFile(in directory: ClusterDirectory) -> JSONFile {
        JSONFile(directory.file("member.json"), version: version)
    }
}

extension MemberFile: Decodable {
    package init(from decoder: any Decoder) throws {
        let object = try JSONObject(from: decoder)
        try self.init(
            node: object["node", where: { $0.utf8.count == 32 }], listen: object["listen"],
            advertise: object["advertise"], port: object["port"], storagePort: object["storage_port"],
            cloudPort: object["cloud_port"], cloudDatabase: object["cloud_database"],
            encryption: object["tls", default: .none])
        usesControlPlane = try object["control_plane", default: false]
        let isExposed = listen.map { !AddressRange.isLoopback($0) } ?? false
        frontend = try FrontendSettings(object, isExposed: isExposed, hasTLS: encryption != .none)
    }
}
