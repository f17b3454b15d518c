import Access
import ArgumentParser
import Daemon
import HTTPServer
import JSON
import Logging
import NIOCore
import NIOPosix
import Proxy
import Ring
import Storage
import StorageWire

/// `ringfort storage`: the devices of one node, served to proxies.
struct StorageCommand: ServingCommand {
    static let configuration = CommandConfiguration(
        commandName: "storage",
        abstract: "Serve the devices of this node to proxies and other nodes.",
        discussion: """
            The process serves the devices that the rings list at its address and port. The cluster directory (rings, \
            cluster.json) must be the same on all nodes. Peers must authenticate with the cluster key.

            Example (three of these and a proxy on one machine, rings made with `ringfort ring`):
              ringfort storage --cluster ./cluster --data ./node1 --port 6201
            """)

    @Option(help: "The directory with the rings and secrets of the cluster.")
    var cluster: String

    @OptionGroup var location: DataOptions
    var data: String { location.path }

    @OptionGroup var server: ServerOptions
    @OptionGroup var replication: ReplicationOptions
    @OptionGroup var number: ProcessNumberOptions
    @OptionGroup var links: EncryptionOptions

    @Option(help: "The port for other nodes, as in the rings.")
    var port = 6200

    func validate() throws { try checkPort(port, "--port") }

    func run() throws {
        let directory = ClusterDirectory(cluster)
        let identity = try directory.open()
        try directory.refuseErasureCoding()
        let process = try ServerProcess(
            directory: ClusterDirectory(data), log: try server.makeLog(), bufferMemory: server.bufferMemory)
        try process.clock.start()
        let rings = try ClusterRings(directory.ringFiles(), hasher: identity.hasher, formats: identity.formats)
        let credentials = try identity.wireCredentials()
        let nodes = NodeTable()
        let table = DeviceTable(rings)
        let here = table.devices.values.filter { $0.ip == server.listen && $0.port == port }.sorted { $0.id < $1.id }
        guard !here.isEmpty else {
            throw CommandError("no ring in \(cluster) has a device at \(server.listen):\(port)")
        }
        let devices = here.map {
            NodeDevice(
                id: UInt16(truncatingIfNeeded: $0.id), name: $0.device, directory: "\(data)/devices/\($0.device)",
                path: "devices/\($0.device)")
        }
        let storage = try StorageAssembly(
            devices: devices, directory: ClusterDirectory(data), clusterID: identity.clusterID,
            rings: CurrentRings(rings),
            nodes: nodes, process: process,
            replication: replication.times,
            tieBreak: try number.tieBreak(ofLowestID: here[0].id, in: table, logger: process.logger),
            isFounding: devices.allSatisfy(\.isEmpty), indexDirectory: replication.indexDirectory,
            logger: process.logger)
        let remote = table.connect(
            except: (server.listen, port, LocalNode(handler: storage.handler)), group: process.group,
            credentials: credentials, encryption: links.encryption, logger: process.logger)
        nodes.set(remote.byDevice)
        let listener: StorageServer
        do {
            listener = try StorageServer.start(
                host: server.listen, port: port, group: process.group, handler: storage.handler,
                credentials: credentials, started: process.started, requiresEncryption: links.encrypt,
                logger: process.logger
            ).wait()
        } catch {
            throw CommandError("can't listen on \(server.listen):\(port): \(error)")
        }
        try storage.start()
        let host = ClientHost.reachable(server.listen)
        ReadyAddress(kind: "storage", address: Quoting.authority(host, listener.port)).print(json: server.json)

        try process.waitForStop()
        try? listener.close(within: .seconds(30)).wait()
        remote.close()
        storage.close()
        process.end()
    }
}

/// `ringfort proxy`: the API, on devices that other processes serve.
struct ProxyCommand: ServingCommand {
    static let configuration = CommandConfiguration(
        commandName: "proxy",
        abstract: "Serve the S3 and Swift APIs in front of separate `ringfort storage` processes.",
        discussion: """
            Rings and secrets are read from the data directory; nodes are reached at the addresses in the rings. Any
            number of proxies may run, on any machine.

            Example:
              ringfort proxy --data ./cluster --listen 0.0.0.0 --port 8080
            """)

    @OptionGroup var location: DataOptions
    var data: String { location.path }

    @OptionGroup var server: ServerOptions
    @OptionGroup var links: EncryptionOptions
    @OptionGroup var clients: ClientEncryptionOptions
    @OptionGroup var frontend: FrontendOptions
    @OptionGroup var number: ProcessNumberOptions

    @Option(help: "The port for clients.")
    var port = 8080

    @Option(
        help: ArgumentHelp(
            "A setting, as `ringfort settings set` takes it in other clusters; repeat for several.", valueName: "name=value")
    )
    var setting: [String] = []

    func validate() throws {
        try checkPort(port, "--port")
        for setting in setting where !setting.contains("=") {
            throw ValidationError("--setting takes NAME=VALUE, and not \(setting)")
        }
    }

    private var settings: ClusterSettings {
        let pairs = setting.map { $0.split(separator: "=", maxSplits: 1, omittingEmptySubsequences: false) }
        let values = pairs.map { pair -> (String, String) in
            let (name, value) = (pair[0].lowercased(), String(pair[1]))
            return (name, Setting(rawValue: name)?.normalized(value) ?? value)
        }
        return ClusterSettings(values: Dictionary(values) { $1 }, proxies: 1)
    }

    func run() throws {
        let directory = ClusterDirectory(data)
        let identity = try directory.open()
        try directory.refuseErasureCoding()
        let process = try ServerProcess(
            directory: directory, log: try server.makeLog(), bufferMemory: server.bufferMemory)
        try process.clock.start()
        let rings = try ClusterRings(directory.ringFiles(), hasher: identity.hasher, formats: identity.formats)
        try directory.adopt(identity.formats, logger: process.logger)
        let nodes = NodeTable()
        let remote = DeviceTable(rings).connect(
            except: nil, group: process.group, credentials: try identity.wireCredentials(),
            encryption: links.encryption, logger: process.logger)
        nodes.set(remote.byDevice)
        var quiet = process.logger
        quiet.logLevel = .error
        let leasing = DeviceTable(rings).connect(
            except: nil, group: process.group, credentials: try identity.wireCredentials(), encryption: links.encryption,
            logger: quiet)
        let ownNumber = try ProxyNumber(
            number.processNumber, formats: rings.formats, storage: leasing, on: process.group.next(), logger: quiet)
        var frontendSettings = FrontendSettings()
        try frontend.apply(to: &frontendSettings)
        let frontend = try Frontend(frontendSettings, process: process)
        let encryption = clients.chosen ?? .none
        let certificates = try ClientCertificates(
            encryption, directory: directory, identity: identity, listen: server.listen,
            names: { [settings] in settings.hosts + frontend.settings.hosts }, eventLoop: process.group.next(),
            workers: process.workers, logger: process.logger)
        let proxy = try ProxyAssembly(
            directory: directory, identity: identity, rings: rings, nodes: nodes, settings: settings,
            listen: server.listen, port: port, certificates: certificates, frontend: frontend, group: process.group,
            workers: process.workers, buffers: process.buffers, clock: process.clock, registry: process.registry,
            tieBreak: ownNumber.tieBreak, logger: process.logger)
        ownNumber.keep(for: proxy.timestamps)
        let host = ClientHost.reachable(server.listen)
        let address = "\(encryption.scheme)://\(Quoting.authority(host, proxy.listener.address.port ?? port))"
        ReadyAddress(kind: "proxy", address: address).print(json: server.json)

        try process.waitForStop { frontend.reopenAccessLog() }
        proxy.drain()
        ownNumber.stop()
        remote.close()
        process.end()
    }
}

/// The line that says that a process answers.
package struct ReadyAddress {
    package let kind: String
    package let address: String

    package init(kind: String, address: String) {
        self.kind = kind
        self.address = address
    }

    package func print(json: Bool) {
        let line = JSONValue(fields: [kind: address])
        Swift.print(json ? "ready " + line.text : "ready \(kind) \(address)")
        Terminal.flush()
    }
}
