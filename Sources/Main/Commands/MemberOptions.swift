import Access
import ArgumentParser
import Glibc
import Membership

/// Where a member of a cluster listens and is reached. What is not given is as it was at the last start.
struct MemberOptions: ParsableArguments {
    @Option(help: "The port for S3 and Swift clients (default: 8080; 0 picks a free port).")
    var port: Int?

    @Option(help: "The port for other nodes (default: 6200; 0 reuses the last port or picks a free one).")
    var storagePort: Int?

    @Option(
        help: ArgumentHelp(
            "The address or host name at which other nodes reach this one (default: --listen).", valueName: "host"))
    var advertise: String?

    @Option(
        name: .customLong("moved-node"),
        help: ArgumentHelp(
            "The new address of a node, if several have moved at once; repeat for each.",
            discussion: "Give every node the same list, until `ringfort node list` shows the new addresses.",
            valueName: "host[:port]"))
    var movedNodes: [String] = []

    @Option(
        help: ArgumentHelp(
            "How long a node that is told to stop keeps serving while it reports that it is not ready (default: 0).",
            discussion: "Give load balancers the time to notice, up to 60s.", valueName: "duration"),
        transform: OptionValues.seconds)
    var stopDelay = 0.0

    @Option(
        help: ArgumentHelp(
            "Where the client port sends browsers (default: this node's dashboard, if it has one).", valueName: "url"))
    var dashboardUrl: String?

    @OptionGroup var encryption: ClientEncryptionOptions
    @OptionGroup var frontend: FrontendOptions

    static let defaultPort = 8080
    static let defaultStoragePort = 6200

    func validate() throws {
        if let port { try checkPort(port, "--port") }
        if let storagePort { try checkPort(storagePort, "--storage-port") }
        guard (0...60).contains(stopDelay) else { throw ValidationError("--stop-delay is from 0 to 60 seconds") }
        _ = try FrontendOptions.origin(dashboardUrl, "--dashboard-url")
        guard movedNodes.count <= 1_000 else { throw ValidationError("--moved-node names at most 1000 nodes") }
        for text in movedNodes {
            guard let address = NodeAddress(text, defaultPort: 1), PeerOptions.isHost(address.host) else {
                throw ValidationError("--moved-node takes HOST or HOST:PORT, not \(text.debugDescription)")
            }
        }
    }

    /// What holds for this start, with what was remembered of the last.
    func settle(_ file: inout MemberFile, listen: String?) throws -> Places {
        try frontend.apply(to: &file.frontend)
        file.listen = listen ?? file.listen
        file.port = port ?? file.port
        // Others know the port of the last start: any that is free means that one, if it is.
        file.storagePort = storagePort == 0 ? file.storagePort ?? 0 : storagePort ?? file.storagePort
        file.advertise = advertise ?? file.advertise
        file.encryption = encryption.chosen ?? file.encryption
        return Places(
            listen: file.listen ?? ServerOptions.defaultListen, port: file.port ?? Self.defaultPort,
            storagePort: file.storagePort ?? Self.defaultStoragePort, mayTakeAnyStoragePort: storagePort == 0,
            advertise: file.advertise, encryption: file.encryption, frontend: file.frontend,
            clientHost: ClientHost(file.advertise ?? file.listen ?? ServerOptions.defaultListen),
            movedNodes: movedNodes, stopDelay: stopDelay,
            dashboard: DashboardPlace(origin: try FrontendOptions.origin(dashboardUrl, "--dashboard-url")))
    }

    /// Addresses and ports of a member.
    struct Places {
        var listen: String
        var port: Int
        var storagePort: Int
        /// When `storagePort` is taken.
        var mayTakeAnyStoragePort: Bool
        var advertise: String?
        var encryption: ClientEncryption
        var frontend: FrontendSettings
        /// What clients are told. Other nodes are told `host`, which does not change while the node runs.
        let clientHost: ClientHost
        /// Those of `--moved-node`.
        var movedNodes: [String] = []
        /// In seconds.
        var stopDelay = 0.0
        /// Set on a node with `--peer`.
        var peerKey: ClusterKey?
        /// Those of `--device`, at which the node also looks for its disks.
        var devicePaths: [String] = []
        /// Set on a node that `minio server` has started: its directories.
        var volumes: [String]?
        var dashboard = DashboardPlace()

        var cloudListen: String { dashboard.listen ?? listen }

        var listensEverywhere: Bool { listen == "0.0.0.0" || listen == "::" }

        /// The host of the store's URL in `credentials.env`.
        var storeHost: String { listensEverywhere ? clientHost.current : listen }

        /// Where others reach the node: only this machine can when it listens everywhere and nothing else was said.
        var host: String { advertise ?? (listensEverywhere ? "127.0.0.1" : listen) }
    }
}
