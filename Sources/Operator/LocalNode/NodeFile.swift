import ClusterMap
import Daemon
import Glibc
import Logging
package import NIOCore
import NIOPosix
package import StorageWire

/// Where a running store can be asked by commands on the same machine: `DIR/node.json`.
package struct NodeFile: Codable, Sendable {
    package var process: Int
    package var host: String
    package var storagePort: Int

    private static let version = 1

    package init(process: Int, host: String, storagePort: Int) {
        self.process = process
        self.host = host
        self.storagePort = storagePort
    }

    package func write(to directory: ClusterDirectory) throws {
        let file = JSONFile(directory.file("node.json"), version: Self.version)
        try AtomicFile.update(file.encode(self), at: file.path, mode: 0o600)
    }

    package static func read(from directory: ClusterDirectory) throws -> NodeFile {
        let file = JSONFile(directory.file("node.json"), version: version)
        let bytes = try AtomicFile.read(file.path, limit: 4096)
        if let bytes, DirectoryLock.holder(of: directory.path) != nil { return try file.decode(Self.self, from: bytes) }
        guard let node = unrecorded(in: directory) else {
            throw CommandError(
                "no store is running on \(directory.path): start it with `ringfort up --data \(directory.path)`")
        }
        return node
    }

    /// A running node that has had no room for the file, at the address that it remembers.
    private static func unrecorded(in directory: ClusterDirectory) -> NodeFile? {
        guard directory.isFull, let process = DirectoryLock.holder(of: directory.path),
            let member = try? MemberFile.open(directory), let port = member.storagePort
        else { return nil }
        let host = member.listen.flatMap { $0 == "0.0.0.0" || $0 == "::" ? nil : $0 }
        return NodeFile(process: Int(process), host: host ?? "127.0.0.1", storagePort: port)
    }
}

/// Asks nodes from the command line, one question at a time.
package final class NodeClient {
    private let group = MultiThreadedEventLoopGroup(numberOfThreads: 1)
    private let credentials: WireCredentials
    private let encryption: LinkEncryption
    private var nodes: [String: RemoteNode] = [:]

    package init(identity: ClusterIdentity, encryption: LinkEncryption = .whenAsked) throws {
        credentials = try identity.wireCredentials()
        self.encryption = encryption
    }

    /// Encrypts from the start if the directory's map demands that. A node would log a first attempt in the clear as
    /// a rejected peer.
    package convenience init(of directory: ClusterDirectory, identity: ClusterIdentity? = nil) throws {
        let encryption = LinkEncryption(isOn: (try? directory.storedMap())?.encryptsLinks == true)
        try self.init(identity: identity ?? directory.open(), encryption: encryption)
    }

    package static let timeout = TimeAmount.seconds(5)
    /// A change waits for others that are under way, and for nodes that don't answer.
    package static let changeTimeout = TimeAmount.seconds(90)

    /// The answer, which is `failed` when there is none in time.
    package func ask(
        _ request: StorageRequest, host: String, port: Int, timeout: TimeAmount = WireLimits.patient.silence
    ) throws -> StorageReply {
        try begin(request, host: host, port: port, timeout: timeout, isPatient: true).wait()
    }

    /// Asks without waiting, so that several nodes can be asked at once.
    package func begin(
        _ request: StorageRequest, host: String, port: Int, id: String? = nil, timeout: TimeAmount = NodeClient.timeout,
        isPatient: Bool = false
    ) -> EventLoopFuture<StorageReply> {
        let address = "\(id ?? "")@\(host):\(port) \(isPatient)"
        let node =
            nodes[address]
            ?? RemoteNode(
                host: host, port: port, node: id, group: group, credentials: credentials, encryption: encryption,
                limits: isPatient ? .patient : WireLimits(),
                logger: Logger(label: "client") { _ in SwiftLogNoOpLogHandler() })
        nodes[address] = node
        let eventLoop = group.next()
        return Dialer.resolve(host, on: eventLoop).flatMap { _ in node.ask(request, within: timeout, on: eventLoop) }
    }

    package func close() {
        for node in nodes.values { try? node.close().wait() }
        try? group.syncShutdownGracefully()
    }
}

extension WireLimits {
    /// For commands. A proxy gives up a silent node early to turn to another, but a command would only fail.
    package static var patient: WireLimits {
        var limits = WireLimits()
        (limits.silence, limits.connectTimeout) = (.seconds(10), .seconds(10))
        return limits
    }
}

extension ClusterIdentity {
    package func wireCredentials() throws -> WireCredentials {
        guard let key = StorageWire.ClusterKey(key) else { throw CommandError("the cluster's key is too short") }
        return WireCredentials(
            clusterId: Array(clusterID.utf8), key: key, random: WireCredentials.systemRandom)
    }
}
