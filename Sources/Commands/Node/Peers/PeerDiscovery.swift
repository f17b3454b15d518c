package import Access
import ArgumentParser
import ClusterMap
import Daemon
import Glibc
import HTTPClient
import Logging
import Membership
import NIOCore
import Ring
import StorageWire

/// The first start of a node with `--peer`: finds the peers' cluster, or establishes that there is none.
///
/// Only the peer whose name sorts first creates a cluster, and only when every peer says that it is empty. Silence never
/// counts as empty, so a node that has lost its volume cannot create a second cluster.
package struct PeerDiscovery {
    private enum Outcome {
        case allEmpty
        case invited(PeerJoin.Invitation)
    }

    private let hosts: [String]
    private let key: Access.ClusterKey
    private let join: PeerJoin
    /// Tells this process from other empty nodes.
    private let id: [UInt8]
    private var lastReport: ContinuousClock.Instant?
    private var attempts = 0

    private static let requestTimeout = Duration.seconds(5)
    private static let reportInterval = Duration.seconds(10)
    private static let tokenSeconds: UInt64 = 3_600
    /// In tenths of a second.
    private static let maxPause = 20

    package init(hosts: [String], key: Access.ClusterKey, join: PeerJoin) throws {
        self.hosts = hosts.sorted()
        self.key = key
        self.join = join
        id = ByteText.hex(try RandomBytes.make(16))
    }

    /// Returns when the directory is a member's, or is empty and is to become the new cluster. Waits without a limit.
    package mutating func run() throws {
        while true {
            let outcome = try EmptyNodeListener.run(
                id: id, identity: emptyIdentity, places: join.places, process: join.process
            ) { try search() }
            guard case .invited(let invitation) = outcome else {
                join.process.logger.notice("All peers are empty; creating a new cluster")
                return join.discardAttempts()
            }
            do { return try join.run(invitation) } catch { try pause(because: "\(error)") }
        }
    }

    /// Shared by the empty nodes that have the same secret and the same list, and so agree on who creates the cluster.
    private var emptyIdentity: ClusterIdentity {
        let secret = key.derive("empty peers " + hosts.joined(separator: ","))
        return ClusterIdentity(clusterID: "empty", key: secret, hashPrefix: [], hashSuffix: [])
    }

    private mutating func search() throws -> Outcome {
        while true {
            let empty = try emptyPeers()
            let others = hosts.filter { empty[$0] == nil }
            // Otherwise this node could take the place of a member that is running.
            guard empty[join.places.host] == id else {
                try pause(because: "\(join.places.host) does not lead to this node yet")
                continue
            }
            // Stale DNS records can lead two names to one node.
            if hosts.first == join.places.host, Set(empty.values).count == hosts.count { return .allEmpty }
            if let invitation = try invitation(from: others) { return .invited(invitation) }
            try pause(
                because: others.isEmpty
                    ? "\(hosts[0]) has not created the cluster yet"
                    : "not running, or with another --peer list, secret or port: \(others.joined(separator: ", "))")
        }
    }

    /// The ids of the peers that are empty right now, by host.
    private func emptyPeers() throws -> [String: [UInt8]] {
        let client = try NodeClient(identity: emptyIdentity)
        defer { client.close() }
        let replies = hosts.map { client.begin(.readMap(newerThan: .max), host: $0, port: join.places.storagePort) }
        var ids: [String: [UInt8]] = [:]
        for (host, reply) in zip(hosts, replies) {
            if case .mapStanding(let standing) = try reply.wait() { ids[host] = standing.node }
        }
        return ids
    }

    /// Returns `nil` if no member responds. Throws if members respond only with refusals.
    private func invitation(from candidates: [String]) throws -> PeerJoin.Invitation? {
        let claim = JoinToken.Claim(
            id: try RandomBytes.make(16), role: NodeRole.all.tokenCode,
            expiry: UInt64(WallClock.system.seconds) + Self.tokenSeconds)
        let token = JoinToken(claim, clusterKey: key)
        let request = JoinRequest(
            token: token, node: String(decoding: id, as: UTF8.self), nonce: try RandomBytes.make(JoinToken.nonceLength))
        var refusing: String?
        for host in candidates.shuffled() {
            try exitIfAsked()
            let url = "\(join.places.encryption.scheme)://\(Quoting.authority(host, join.places.port))"
            guard let response = try? Joining.post(request, to: url, deadline: .now + Self.requestTimeout) else {
                continue
            }
            if response.status == 403 { refusing = host }
            if let answer = try? JoinAnswer(body: response.body, request: request, token: token) {
                return PeerJoin.Invitation(host: host, token: token, answer: answer)
            }
        }
        guard let refusing else { return nil }
        throw CommandError("\(refusing) rejected this node: check that both have the same --peer-secret and time")
    }

    private mutating func pause(because reason: String) throws {
        if lastReport.map({ $0.duration(to: .now) >= Self.reportInterval }) ?? true {
            join.process.logger.notice("Waiting for peers", metadata: ["reason": "\(reason)"])
            lastReport = .now
        }
        attempts += 1
        for _ in 0..<min(attempts, Self.maxPause) {
            try exitIfAsked()
            usleep(100_000)
        }
    }

    private func exitIfAsked() throws {
        if join.process.isAskedToStop { throw ExitCode.success }
    }
}
