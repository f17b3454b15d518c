import Access
package import ArgumentParser
import Glibc
import Membership

/// Where a member of a cluster listens and is reached. What is not given is as it was at the last start.
package struct MemberOptions: ParsableArguments {
    @Option(help: "The port for S3 and Swift clients (default: 8080; 0 picks a free port).")
    package var port: Int?

    @Option(help: "The port for other nodes (default: 6200; 0 reuses the last port or picks a free one).")
    package var storagePort: Int?

    @Option(
        help: ArgumentHelp(
            "The address or host name at which other nodes reach this one (default: --listen).", valueName: "host"))
    package var advertise: String?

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
    package var stopDelay = 0.0

    @Option(
        help: ArgumentHelp(
            "Where the client port sends browsers (default: this node's dashboard, if it has one).", valueName: "url"))
    var dashboardUrl: String?

    @OptionGroup package var encryption: ClientEncryptionOptions
    @OptionGroup package var frontend: FrontendOptions

    package static let defaultPort = 8080
    package static let defaultStoragePort = 6200

    package func validate() throws {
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
    package func settle(_ file: inout MemberFile, listen: String?) throws -> MemberPlaces {
        try frontend.apply(to: &file.frontend)
        file.listen = listen ?? file.listen
        file.port = port ?? file.port
        // Others know the port of the last start: any that is free means that one, if it is.
        file.storagePort = storagePort == 0 ? file.storagePort ?? 0 : storagePort ?? file.storagePort
        file.advertise = advertise ?? file.advertise
        file.encryption = encryption.chosen ?? file.encryption
        var places = MemberPlaces(
            file, listen: file.listen ?? ServerOptions.defaultListen, port: file.port ?? Self.defaultPort,
            storagePort: file.storagePort ?? Self.defaultStoragePort)
        places.mayTakeAnyStoragePort = storagePort == 0
        places.movedNodes = movedNodes
        places.stopDelay = stopDelay
        places.dashboard.origin = try FrontendOptions.origin(dashboardUrl, "--dashboard-url")
        return places
    }

    package init() {}
}
