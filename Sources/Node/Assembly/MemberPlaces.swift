package import Access
package import LocalNode
package import ProxyRouter

/// Addresses and ports of a member.
package struct MemberPlaces: Sendable {
    package var listen: String
    package var port: Int
    package var storagePort: Int
    /// When `storagePort` is taken.
    package var mayTakeAnyStoragePort = false
    package var advertise: String?
    package var encryption: ClientEncryption
    package var frontend: FrontendSettings
    /// What clients are told. Other nodes are told `host`, which does not change while the node runs.
    package let clientHost: ClientHost
    /// Those of `--moved-node`.
    package var movedNodes: [String] = []
    /// In seconds.
    package var stopDelay = 0.0
    /// Set on a node with `--peer`.
    package var peerKey: ClusterKey?
    /// Those of `--device`, at which the node also looks for its disks.
    package var devicePaths: [String] = []
    /// Set on a node that `minio server` has started: its directories.
    package var volumes: [String]?
    /// Set if the start has work to do before clients are let in.
    package var gate: StartGate?
    /// The address of the client port; `nil` for `listen`.
    package var clientListen: String?
    package var dashboard = DashboardPlace()

    package init(_ file: MemberFile, listen: String, port: Int, storagePort: Int) {
        self.listen = listen
        self.port = port
        self.storagePort = storagePort
        advertise = file.advertise
        encryption = file.encryption
        frontend = file.frontend
        clientHost = ClientHost(file.advertise ?? listen)
    }

    package var cloudListen: String { dashboard.listen ?? listen }

    package var listensEverywhere: Bool { listen == "0.0.0.0" || listen == "::" }

    /// The host of the store's URL in `credentials.env`.
    package var storeHost: String { listensEverywhere ? clientHost.current : listen }

    /// Where others reach the node: only this machine can when it listens everywhere and nothing else was said.
    package var host: String { advertise ?? (listensEverywhere ? "127.0.0.1" : listen) }
}
