import Access
import ClusterMap
import Daemon
package import LocalNode
package import Logging
import Membership
package import NIOCore
import NIOPosix
package import Proxy
import Ring
import Storage
package import StorageWire
import Synchronization

/// A proxy without a listener, for a process that runs beside a node and outlives it. It is not a member of the cluster.
///
/// It follows the cluster map from two sources. The other nodes have it while this node is down, and the node's file has
/// it when the node comes back on another port.
package final class DetachedProxy: Sendable {
    package let eventLoop: any EventLoop
    package let loop: NIOLoopBound<ProxyLoop>

    private struct State {
        var version: UInt64
        var rings: ClusterRings
        /// By node id, host and port.
        var remotes: [String: RemoteNode] = [:]
        /// Those with the OpenStack services.
        var voters: [RemoteNode] = []
        var own: RemoteNode?
    }

    private let group: MultiThreadedEventLoopGroup
    private let workers = WorkerPool(named: "digest", threads: 2, idleSeconds: nil)
    private let mapPath: String
    private let directory: ClusterDirectory
    private let credentials: WireCredentials
    private let limits: WireLimits
    private let nodes: NodeTable
    private let state: Mutex<State>
    private let logger: Logger

    /// Connects to the nodes in the cluster map of a data directory.
    ///
    /// - Parameter servesGuests: gives up a silent node as early as a node's own proxy does.
    package init(directory: ClusterDirectory, servesGuests: Bool = false, logger: Logger) throws {
        limits = servesGuests ? WireLimits() : .patient
        let identity = try directory.open()
        mapPath = directory.file("cluster.map")
        self.directory = directory
        credentials = try identity.wireCredentials()
        self.logger = logger
        guard let map = try Self.storedMap(mapPath, newerThan: 0) else {
            throw CommandError("\(directory.path) has no cluster map yet: start it with `ringfort up` first")
        }
        let (rings, nodes) = (ClusterRings(map: map, hasher: identity.hasher), NodeTable())
        self.nodes = nodes
        state = Mutex(State(version: map.version, rings: rings))
        // Timestamps are told apart by node number, so this takes one that no node has.
        let unused = Set(0..<1024).subtracting(map.nodes.map(\.number)).randomElement() ?? 0
        let tieBreak = TimestampSource.tieBreak(node: unused, isOfWorkers: false, start: try RandomBytes.makeUInt64())
        let timestamps = TimestampSource(tieBreak: tieBreak) { WallClock.system.ticks }
        try workers.start()
        group = MultiThreadedEventLoopGroup(numberOfThreads: 1)
        let eventLoop = group.next()
        self.eventLoop = eventLoop
        loop = try eventLoop.submit { [workers] in
            let loop = ProxyLoop(
                eventLoop: eventLoop, cluster: rings.cluster(nodes), timestamps: timestamps, workers: workers,
                limits: StoreLimits(idleTasks: servesGuests ? 64 : 0))
            return NIOLoopBound(loop, eventLoop: eventLoop)
        }.wait()
        connect(map)
    }

    /// The nodes that may run the OpenStack services. This machine's comes first, unless it has left them to others.
    package var serviceNodes: [RemoteNode] {
        state.withLock { state in
            let others = state.voters.filter { $0 !== state.own }
            guard let own = state.own else { return others }
            return others.count < state.voters.count ? [own] + others : others + [own]
        }
    }

    /// Switches to a newer cluster map if there is one. Blocks; call it about once a second, from one thread.
    package func refresh() throws {
        let (version, last) = state.withLock { ($0.version, $0.rings) }
        guard let map = try Self.storedMap(mapPath, newerThan: version) ?? fetchMap(newerThan: version) else { return }
        let rings = ClusterRings(map: map, hasher: last.hasher)
        connect(map)
        try eventLoop.flatSubmit { [self] in
            Retirement(from: last, to: rings).wait(for: nodes, on: eventLoop).map { [self] in
                loop.value.cluster = rings.cluster(nodes)
            }
        }.wait()
        state.withLock { ($0.version, $0.rings) = (map.version, rings) }
    }

    /// Closes the connections and ends the threads.
    package func close() {
        for remote in state.withLock({ $0.remotes }).values { try? remote.close().wait() }
        workers.close()
        try? group.syncShutdownGracefully()
    }

    private static func storedMap(_ path: String, newerThan version: UInt64) throws -> ClusterMap? {
        let stored = try MapFile(path: path).current
        return stored.version > version ? try ClusterMap(decoding: stored.value) : nil
    }

    /// Other nodes are asked only while the own one does not respond, because a large cloud has thousands of exports.
    private func fetchMap(newerThan version: UInt64) throws -> ClusterMap? {
        // The connections also show the nodes that vote on lost hosts that this machine still has guests.
        let (own, voter, other) = state.withLock {
            ($0.own, $0.voters.randomElement(), $0.remotes.randomElement()?.value)
        }
        for case let remote? in [own, voter, other] {
            let reply = try eventLoop.flatSubmit { [eventLoop] in
                remote.ask(.readMap(newerThan: version), within: MapService.answerTimeout, on: eventLoop)
            }.wait()
            if remote === own, case .mapStanding = reply { break }
            guard case .map(let standing, let value) = reply, standing.version > version else { continue }
            return try ClusterMap(decoding: Array(value.readableBytesView))
        }
        return nil
    }

    private func connect(_ map: ClusterMap) {
        let encryption = LinkEncryption(isOn: map.encryptsLinks)
        var previous = state.withLock { $0.remotes }
        var remotes: [String: RemoteNode] = [:]
        var devices: [UInt16: any StorageNode] = [:]
        let ownFile = try? NodeFile.read(from: directory)
        func link(to id: String?, _ host: String, _ port: Int) -> RemoteNode {
            let isOwn = ownFile?.host == host && ownFile?.storagePort == port
            let socket = isOwn ? FolderSocket(FolderSocket.storageName, in: directory.path) : nil
            let address = "\(id ?? "")@\(host):\(port)"
            let remote =
                previous.removeValue(forKey: address) ?? remotes[address]
                ?? RemoteNode(
                    host: host, port: port, node: id, socket: socket, group: group, credentials: credentials,
                    encryption: encryption, limits: limits, logger: logger)
            remote.use(encryption)
            remotes[address] = remote
            return remote
        }
        for node in map.nodes {
            let remote = link(to: node.id, node.host, node.storagePort)
            for device in map.devices(of: node.id) { devices[UInt16(truncatingIfNeeded: device.id)] = remote }
        }
        nodes.set(devices)
        let voters = map.cloudVoters.map { link(to: $0.id, $0.host, $0.storagePort) }
        let own = ownFile.map { file in
            let member = map.nodes.first { $0.host == file.host && $0.storagePort == file.storagePort }
            return link(to: member?.id, file.host, file.storagePort)
        }
        state.withLock { ($0.remotes, $0.voters, $0.own) = (remotes, voters, own) }
        for remote in previous.values { _ = remote.close() }
    }
}
