package import Access
package import ArgumentParser
import ClusterMap
import NIOCore

/// The nodes that form one cluster by themselves, and the secret that they share.
package struct PeerOptions: ParsableArguments {
    @Option(
        name: .customLong("peer"),
        help: ArgumentHelp(
            "Form a cluster with these nodes; repeat for every node, including this one.",
            discussion: """
                Start them in any order, with the same options except for --advertise. A new cluster is created only \
                when all of them are running and empty. Otherwise an empty node joins the existing one.
                """,
            valueName: "host"))
    package var hosts: [String] = []

    @Option(
        help: ArgumentHelp(
            "A random secret of at least 32 characters that lets a --peer join.",
            discussion: "Set RINGFORT_PEER_SECRET or RINGFORT_PEER_SECRET_FILE to keep it out of the process list.",
            valueName: "secret"))
    var peerSecret: String?

    private static let counts = 2...64
    private static let secretLengths = 32...1024

    /// Signs the join tokens that peers issue to themselves; `nil` without peers.
    package var key: ClusterKey? { peerSecret.map { ClusterKey(secret: Array($0.utf8)) } }

    package func validate() throws {
        guard hosts.isEmpty == (peerSecret == nil) else {
            throw ValidationError("--peer and --peer-secret must be given together")
        }
        guard let peerSecret else { return }
        guard Self.secretLengths.contains(peerSecret.utf8.count) else {
            throw ValidationError("--peer-secret has 32 to 1024 characters: create one with `openssl rand -hex 32`")
        }
        guard Self.counts.contains(hosts.count), Set(hosts).count == hosts.count else {
            throw ValidationError("--peer must name 2 to 64 different nodes, including this one")
        }
        for host in hosts where !Self.isHost(host) {
            throw ValidationError("--peer takes a host name or an IP address without a port: \(host.debugDescription)")
        }
    }

    /// Refuses other options with which the peers could never find this node.
    package func check(_ places: MemberOptions, listen: String?, hasCloud: Bool) throws {
        guard !hosts.isEmpty else { return }
        guard let listen else { throw ValidationError("--peer needs --listen, such as --listen 0.0.0.0") }
        guard hosts.contains(places.advertise ?? listen) else {
            throw ValidationError("set --advertise to this node's entry in the --peer list")
        }
        guard places.port != 0, places.storagePort != 0 else {
            throw ValidationError("all peers use the same ports, so --port and --storage-port cannot be 0")
        }
        guard !hasCloud else {
            throw ValidationError(
                "--peer forms an object store only: use `ringfort init` for a cloud. For a dashboard, give one node "
                    + "--cloud-database sqlite")
        }
    }

    static func isHost(_ host: String) -> Bool {
        if (try? SocketAddress(ipAddress: host, port: 0)) != nil { return true }
        let labels = host.split(separator: ".", omittingEmptySubsequences: false)
        return host.utf8.count <= 253 && labels.allSatisfy { MapNode.isName(String($0)) }
    }

    package init() {}
}
