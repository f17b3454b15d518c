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
        let path = directory.file("member.json")
        if let bytes = try AtomicFile.read(path, limit: maximumFile) {
            guard let json = try? JSONValue(parsing: bytes) else { throw CommandError("\(path) is damaged") }
            try json.requireVersion(version, of: path)
            guard let node = json["node"]?.string, node.utf8.count == 32 else {
                throw CommandError("\(path) is damaged")
            }
            var file = MemberFile(
                node: node, listen: json["listen"]?.string, advertise: json["advertise"]?.string,
                port: json["port"]?.integer, storagePort: json["storage_port"]?.integer,
                cloudPort: json["cloud_port"]?.integer, cloudDatabase: json["cloud_database"]?.string,
                encryption: ClientEncryption(json: json["tls"]))
            let isExposed = file.listen.map { !AddressRange.isLoopback($0) } ?? false
            file.frontend = FrontendSettings(json: json, isExposed: isExposed, hasTLS: file.encryption != .none)
            file.usesControlPlane = json["control_plane"] == .bool(true)
            return file
        }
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
        var members = [JSONMember("version", .integer(Self.version)), JSONMember("node", .string(node))]
        if let listen { members.append(JSONMember("listen", .string(listen))) }
        if let advertise { members.append(JSONMember("advertise", .string(advertise))) }
        if let port { members.append(JSONMember("port", .integer(port))) }
        if let storagePort { members.append(JSONMember("storage_port", .integer(storagePort))) }
        if let cloudPort { members.append(JSONMember("cloud_port", .integer(cloudPort))) }
        if let cloudDatabase { members.append(JSONMember("cloud_database", .string(cloudDatabase))) }
        if usesControlPlane { members.append(JSONMember("control_plane", .bool(true))) }
        if let encryption = encryption.json { members.append(JSONMember("tls", encryption)) }
        members += frontend.members
        try AtomicFile.update(JSONValue.object(members).encoded, at: directory.file("member.json"), mode: 0o600)
    }
}
