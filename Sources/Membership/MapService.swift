package import ClusterMap
import Daemon
import Logging
package import NIOCore
import Ring
package import StorageWire
import Synchronization

/// The cluster map of a running node: answers the other members, keeps the newest map and has it changed.
///
/// Decisions are values of the target `ClusterMap`; disk, clock and peers come from `Surroundings`. Nothing blocks an event loop: disk and
/// changes have threads of their own.
package final class MapService: Sendable {
    /// Another node of the map.
    package struct Peer: Sendable {
        var host: String
        var port: Int
        package var remote: any PeerLink
    }

    /// Where this node is reached.
    package struct Address: Sendable {
        var host: String
        var storagePort: Int
        var apiPort: Int

        package init(host: String, storagePort: Int, apiPort: Int) {
            self.host = host
            self.storagePort = storagePort
            self.apiPort = apiPort
        }
    }

    /// The outcome of the last periodic request to another node.
    package struct Probe: Sendable {
        /// Seconds that its clock is ahead; `nil` if it did not respond.
        package var clockOffset: Double?

        package var isUp: Bool { clockOffset != nil }
    }

    private struct State {
        /// By node id.
        var probes: [String: Probe] = [:]
        /// See `peerClocks`.
        var clocks: [String: Int64] = [:]
        var map: ClusterMap?
        var peers: [String: Peer] = [:]
        var moved = MovedNodes()
        var listeners: [@Sendable () -> Void] = []
        /// Nodes whose clock was found wrong, so that each is reported once.
        var wrongClocks: Set<String> = []
        var address: Address?
        var isCorrecting = false
        /// The last correction failed, which has been reported.
        var isCorrectionReported = false
    }

    package let nodeID: String
    package let group: any EventLoopGroup
    /// For all messages that carry no objects, because each event loop keeps its own connection to each node.
    package let eventLoop: any EventLoop
    let logger: Logger
    let surroundings: Surroundings
    let checks: ChangeChecks
    private let file: MapFile
    private let clusterID: String
    private let state = Mutex(State())
    /// One thread that writes the file, one that makes changes and waits for peers, and one on which listeners hear of maps.
    private let disk: WorkerPool
    private let changes: WorkerPool
    private let followers: WorkerPool
    /// Fetches the parts of large maps.
    private let fetcher: WorkerPool
    private let transfer = MapTransfer()
    /// Messages that wait for one of these threads.
    private let waiting = Atomic<Int>(0)
    /// The newest version that was taken over.
    private let taken = Mutex<UInt64>(0)

    package static let answerTimeout = TimeAmount.seconds(2)
    private static let spreadInterval = TimeAmount.seconds(2)
    /// Messages may hold a map each.
    private static let maximumWaiting = 64
    /// Nodes that are asked each time.
    private static let asked = 3
    /// A clock that is further off is reported: who has the newest time wins a write.
    package static let tolerableSkew = 2.0

    package init(
        path: String, nodeID: String, clusterID: String, checks: ChangeChecks, surroundings: Surroundings
    ) throws {
        self.nodeID = nodeID
        self.clusterID = clusterID
        self.checks = checks
        self.surroundings = surroundings
        group = surroundings.group
        eventLoop = group.next()
        logger = surroundings.logger
        disk = surroundings.threads.makeWorker(waitsForPeers: false)
        changes = surroundings.threads.makeWorker(waitsForPeers: true)
        followers = surroundings.threads.makeWorker(waitsForPeers: false)
        fetcher = surroundings.threads.makeWorker(waitsForPeers: true)
        file = try MapFile(path: path, storage: surroundings.storage)
        let known = file.current
        if known.version > 0 {
            let map: ClusterMap
            do { map = try ClusterMap(decoding: known.value) } catch { throw MembershipError("\(path): \(error)") }
            state.withLock { $0.map = map }
            connect(map)
        }
        try disk.start()
        try changes.start()
        try followers.start()
        try fetcher.start()
    }

    /// The newest map, `nil` before the node has one.
    package var map: ClusterMap? { state.withLock { $0.map } }

    /// The nodes that have the devices of the map, by device id; `local` has those of this node.
    package func nodes(local: any StorageNode) -> [UInt16: any StorageNode] {
        state.withLock { state in
            var nodes: [UInt16: any StorageNode] = [:]
            for device in state.map?.devices ?? [] {
                nodes[UInt16(truncatingIfNeeded: device.id)] =
                    device.node == nodeID ? local : state.peers[device.node]?.remote
            }
            return nodes
        }
    }

    package var peers: [String: Peer] { state.withLock { $0.peers } }

    /// The last probe of each other node, by name. A node is missing until it has been probed.
    package var probes: [String: Probe] {
        state.withLock { state in
            let pairs = (state.map?.nodes ?? []).compactMap { node in state.probes[node.id].map { (node.name, $0) } }
            return Dictionary(pairs) { first, _ in first }
        }
    }

    /// The clock of each other node that responds, less this node's uptime, in ticks.
    package var peerClocks: [Int64] { state.withLock { state in state.peers.keys.compactMap { state.clocks[$0] } } }

    /// Ignores a response that took so long that its time is out of date.
    ///
    /// - Parameter askedAt: the uptime of the request, in nanoseconds.
    func sampleClock(_ standing: MapStanding, of id: String, askedAt: UInt64) {
        let uptime = surroundings.uptime.nanoseconds
        guard uptime - askedAt <= Self.answerTimeout.nanoseconds, standing.clock < 1 << 56 else { return }
        state.withLock { $0.clocks[id] = Int64(standing.clock) - Int64(uptime / 10_000) }
    }

    /// Called after every newer map and every `reconnect` from now on, on a thread that may block.
    package func onChange(_ listener: @escaping @Sendable () -> Void) {
        state.withLock { $0.listeners.append(listener) }
    }

    /// Makes the first map of a cluster. Blocks.
    package func found(_ map: ClusterMap) throws {
        _ = try learn(map.version, map.encoded())
    }

    /// Fetches the newest map of a majority, before the node opens its devices. Blocks.
    ///
    /// While the node was away it may have lost partitions. With one more device of the old time it would be a majority that answers for them, and
    /// knows nothing of what was written since. Where no majority of nodes answers, nothing can have changed.
    package func hearNewestMap() {
        do { try MapChanger(self).hearNewest(ofMajority: true) } catch {
            logger.error("Failed to apply the cluster map from the other nodes", metadata: ["error": "\(error)"])
        }
        // Those that start at the same time were not there yet.
        redial()
    }

    /// Begins to ask other nodes for newer maps, and to have the own address in the map corrected when it is another.
    ///
    /// - Parameters:
    ///   - classes: of this node's open devices, by id. The map gets those that it lacks.
    ///   - moves: its open devices that are not at the map's paths.
    package func start(
        at address: Address, classes: @escaping @Sendable () -> [Int: DeviceClass] = { [:] },
        moves: @escaping @Sendable () -> [DeviceMove] = { [] }
    ) {
        state.withLock { $0.address = address }
        let eventLoop = eventLoop
        eventLoop.scheduleRepeatedTask(initialDelay: .zero, delay: Self.spreadInterval) { [weak self] _ in
            self?.correct(address, classes, moves())
        }
        eventLoop.scheduleRepeatedTask(initialDelay: .milliseconds(100), delay: Self.spreadInterval) { [weak self] _ in
            self?.spread(on: eventLoop)
        }
    }

    /// Whether a node does not respond at the map's address.
    var missesNode: Bool {
        state.withLock { state in !state.moved.isEmpty || state.peers.keys.contains { state.probes[$0]?.isUp == false }
        }
    }

    /// Notes which node responds at an address of a `NodeSearch`, if any.
    func note(_ id: String, at address: NodeAddress) {
        let isNews = state.withLock { state in
            let (node, isDown) = (state.map?.node(id), state.probes[id]?.isUp == false)
            return state.moved.note(node, at: address, isDown: isDown)
        }
        guard isNews else { return }
        followers.submit { [self] activity in
            guard case .active = activity else { return }
            taken.withLock { _ in if let map { connect(map) } }
            for listener in state.withLock({ $0.listeners }) { listener() }
        }
    }

    /// What the map has to learn of this node next.
    private func correction(_ address: Address, _ classes: () -> [Int: DeviceClass], _ moves: [DeviceMove])
        -> MapChange?
    {
        guard let map, let node = map.node(nodeID) else { return nil }
        if node.host != address.host || node.storagePort != address.storagePort || node.apiPort != address.apiPort {
            return .moveNode(id: nodeID, host: address.host, storagePort: address.storagePort, apiPort: address.apiPort)
        }
        let unrecorded = moves.filter { map.devices.contains(where: $0.applies) }
        if !unrecorded.isEmpty { return .moveDevices(unrecorded) }
        let unknown = Set(map.devices(of: nodeID).filter { $0.deviceClass == nil }.map(\.id))
        let (found, wire) = (classes().filter { unknown.contains($0.key) }, Int(WireVersion.spoken.upperBound.rawValue))
        // Any change records the format level. This one also moves the partitions that device classes concern.
        return node.wireVersion == wire && found.isEmpty && map.finishedFormats != nil
            ? nil : .describeNode(id: nodeID, wireVersion: wire, classes: found)
    }

    private func correct(_ address: Address, _ classes: () -> [Int: DeviceClass], _ moves: [DeviceMove]) {
        guard let change = correction(address, classes, moves),
            state.withLock({ state in
                defer { state.isCorrecting = true }
                return !state.isCorrecting
            })
        else { return }
        changes.submit { [self] state in
            defer { self.state.withLock { $0.isCorrecting = false } }
            guard case .active = state else { return }
            do {
                _ = try MapChanger(self).change(change)
                self.state.withLock { $0.isCorrectionReported = false }
            } catch {
                let isNews = self.state.withLock { state in
                    defer { state.isCorrectionReported = true }
                    return !state.isCorrectionReported
                }
                guard isNews else { return }
                if case .moveNode = change { logger.warning("\(NodeSearch.advice)") }
                logger.warning(
                    "Cannot announce this node's address, version or device paths to the other nodes yet",
                    metadata: ["reason": "\(error)"])
            }
        }
    }

    /// Has the map changed; `then` hears of the outcome on a thread that may block.
    package func propose(
        _ change: MapChange, checked: Int? = nil, then: @escaping @Sendable (Result<ChangeResult, any Error>) -> Void
    ) {
        changes.submit { [self] state in
            guard case .active = state else { return then(.failure(StorageFailure(.closing))) }
            then(Result { try MapChanger(self).change(change, checked: checked) })
        }
    }

    /// Waits for a change under way. Blocks.
    package func close() {
        changes.close()
        fetcher.close()
        disk.close()
        followers.close()
        for peer in peers.values { try? peer.remote.close().wait() }
    }

    // MARK: Answering

    package func handle(_ request: StorageRequest, call: ServerCall) {
        switch request {
        case .readMap(let version): call.reply(standing(newerThan: version))
        case .prepareMap(let message):
            answer(call) { $0.prepare(version: message.version, message.ballot) }
        case .readMapPart(let name): call.reply(transfer.serve(name, uptime: surroundings.uptime.nanoseconds))
        case .acceptMap(let message) where DecidedMap.isReference(message.value):
            blocking(fetcher, call) { service in
                // For any other version the acceptor does not look at the value.
                let value =
                    message.version != service.acceptor.version + 1
                    ? []
                    : try service.transfer.resolve(Array(message.value.readableBytesView), service)
                return try service.reply { acceptor in
                    value.isEmpty
                        ? acceptor.prepare(version: message.version, message.ballot)
                        : acceptor.accept(version: message.version, message.ballot, value)
                }
            }
        case .learnMap(let message) where DecidedMap.isReference(message.value):
            blocking(fetcher, call) { service in
                if message.version > service.acceptor.version {
                    let value = try service.transfer.resolve(Array(message.value.readableBytesView), service)
                    _ = try service.learn(message.version, value)
                }
                return service.standing(newerThan: message.version)
            }
        case .acceptMap(let message):
            let value = Array(message.value.readableBytesView)
            answer(call) { $0.accept(version: message.version, message.ballot, value) }
        case .learnMap(let message):
            let value = Array(message.value.readableBytesView)
            blocking(disk, call) { service in
                _ = try service.learn(message.version, value)
                return service.standing(newerThan: message.version)
            }
        case .changeMap(let change):
            let bytes = Array(change.readableBytesView)
            blocking(changes, call) { service in
                let request = try MapChange.Request(bytes)
                let result = try MapChanger(service).change(request.change, checked: request.checked)
                return .mapChanged(ByteBuffer(bytes: result.json.encoded))
            }
        case .putObject, .openUpload, .chunk, .commitUpload, .readObject, .readBody, .deleteObject, .updateObject,
            .readRange, .linkObject,
            .reserveObject, .restoreTable,
            .putRow, .updateTable, .deleteTable, .deleteAccount, .readTable, .listTable, .status, .replication,
            .workers,
            .setWorker, .verifyObject, .program, .users, .identity, .nodeCall, .savings, .clock:
            call.reply(.failed(StorageFailure(.malformed, "not about the cluster map")))
        }
    }

    private func answer(_ call: ServerCall, _ body: @escaping @Sendable (inout MapAcceptor) -> MapAcceptor.Answer) {
        blocking(disk, call) { try $0.reply(body) }
    }

    /// Blocks.
    private func reply(_ body: (inout MapAcceptor) -> MapAcceptor.Answer) throws -> StorageReply {
        guard mayVote else { return .failed(StorageFailure(.busy, "this node was restored, and does not vote yet")) }
        // A stale name or address leads requests for other members here. A second vote would count as theirs.
        let known = map
        let (answer, counts) = try decide { acceptor in
            let before = acceptor
            let answer = body(&acceptor)
            let isStranger = known?.version == acceptor.version && known?.node(nodeID) == nil
            return (answer, acceptor != before && !isStranger)
        }
        return switch answer {
        case .promised where !counts, .accepted where !counts:
            .failed(StorageFailure(.busy, "this node has voted already, or is not a member"))
        case .promised(let accepted):
            .mapPromised(
                MapPromise(
                    accepted: accepted.map { AcceptedMap(ballot: $0.ballot, value: ByteBuffer(bytes: $0.value)) }))
        case .accepted: .mapAccepted
        case .refused(let ballot): .mapRefused(ballot)
        case .behind(let version): .mapStanding(standing(version))
        case .decided(let version, let value): .map(standing(version), ByteBuffer(bytes: value))
        }
    }

    /// What a request carries for a map.
    func message(for value: [UInt8]) -> ByteBuffer {
        transfer.message(for: value, inlineLimit: surroundings.inlineMapBytes, from: state.withLock { $0.address })
    }

    private func blocking(
        _ pool: WorkerPool, _ call: ServerCall, _ body: @escaping @Sendable (MapService) throws -> StorageReply
    ) {
        let eventLoop = call.eventLoop
        guard waiting.add(1, ordering: .relaxed).newValue <= Self.maximumWaiting else {
            waiting.subtract(1, ordering: .relaxed)
            return call.reply(.failed(StorageFailure(.busy, "too many cluster map messages are queued")))
        }
        pool.submit { [self] state in
            defer { waiting.subtract(1, ordering: .relaxed) }
            let reply: StorageReply
            do {
                guard case .active = state else { throw StorageFailure(.closing) }
                reply = try body(self)
            } catch let refusal as MapRefusal {
                reply = .failed(StorageFailure(.refused, refusal.description))
            } catch let failure as StorageFailure { reply = .failed(failure) } catch {
                logger.error("Failed to save the cluster map", metadata: ["error": "\(error)"])
                reply = .failed(StorageFailure(.io, "\(error)"))
            }
            eventLoop.execute { call.reply(reply) }
        }
    }

    private func standing(_ version: UInt64) -> MapStanding {
        MapStanding(node: Array(nodeID.utf8), version: version, clock: surroundings.clock.ticks)
    }

    private func standing(newerThan version: UInt64) -> StorageReply {
        let known = file.current
        return known.version > version
            ? .map(standing(known.version), ByteBuffer(bytes: known.value)) : .mapStanding(standing(known.version))
    }

    // MARK: Knowing

    /// Asks the own acceptor. Blocks.
    func decide<Answer: Sendable>(_ body: (inout MapAcceptor) -> Answer) throws -> Answer { try file.update(body) }

    /// See `VoteHold`. Blocks.
    var mayVote: Bool { surroundings.voteHold?.release(nodeID, in: map) ?? true }

    /// What the own acceptor knows.
    package var acceptor: MapAcceptor { file.current }

    /// Takes over a decided map and tells the listeners. Blocks.
    ///
    /// - Returns: whether it was newer.
    package func learn(_ version: UInt64, _ value: [UInt8]) throws -> Bool {
        if version > file.current.version {
            let map = try ClusterMap(decoding: value)
            guard map.version == version, map.clusterID == clusterID else {
                throw ClusterMapError("the map's version or cluster id differs from the announced one")
            }
            if try file.update({ $0.learn(version: version, value) }) {
                take(map)
                return true
            }
        }
        // Another thread may have stored it, and not yet taken it over. The caller goes on with `map`.
        let known = file.current
        if known.version > taken.withLock({ _ in map?.version ?? 0 }) { take(try ClusterMap(decoding: known.value)) }
        return false
    }

    private func take(_ map: ClusterMap) {
        taken.withLock { taken in
            guard map.version > taken else { return }
            taken = map.version
            state.withLock { $0.map = map }
            connect(map)
            logger.notice(
                "The cluster map has changed",
                metadata: [
                    "version": "\(map.version)", "nodes": "\(map.nodes.count)", "devices": "\(map.devices.count)",
                ])
            if map.node(nodeID) == nil {
                logger.warning("This node is not in the cluster any more; it can be stopped", metadata: [:])
            }
            followers.submit { [self] activity in
                guard case .active = activity else { return }
                for listener in state.withLock({ $0.listeners }) { listener() }
            }
        }
    }

    /// Makes connections to new nodes, lets go of those to removed ones, and has all encrypt as the map says.
    private func connect(_ map: ClusterMap) {
        let encryption = LinkEncryption(isOn: map.encryptsLinks)
        let gone: [any PeerLink] = state.withLock { state in
            var peers: [String: Peer] = [:]
            state.moved.follow(map)
            for node in map.nodes where node.id != nodeID {
                let (known, address) = (state.peers[node.id], state.moved.address(of: node))
                peers[node.id] =
                    known?.host == address.host && known?.port == address.port
                    ? known
                    : Peer(
                        host: address.host, port: address.port,
                        remote: remote(address.host, address.port, encryption, node: node.id, in: map))
                peers[node.id]?.remote.use(encryption)
            }
            let gone = state.peers.filter { peers[$0.key]?.remote !== $0.value.remote }.map(\.value.remote)
            state.peers = peers
            return gone
        }
        for node in gone { _ = node.close() }
    }

    /// Makes new links to all other nodes: one that was called before it was up counts as away for a while.
    func redial(only wanted: String? = nil) {
        let map = map
        let encryption = LinkEncryption(isOn: map?.encryptsLinks ?? false)
        let gone = state.withLock { state in
            let peers = state.peers.filter { wanted == nil || $0.key == wanted }
            let gone = peers.values.map(\.remote)
            for (id, peer) in peers {
                state.peers[id]?.remote = remote(peer.host, peer.port, encryption, node: id, in: map)
            }
            return gone
        }
        for node in gone { _ = node.close() }
    }

    /// Replaces the link to one node, which resolves its name again, and notifies the listeners.
    package func reconnect(to id: String) {
        followers.submit { [self] activity in
            guard case .active = activity else { return }
            redial(only: id)
            for listener in state.withLock({ $0.listeners }) { listener() }
        }
    }

    /// A node that is reached there.
    ///
    /// - Parameter map: whose nodes share the budget of connections.
    func remote(
        _ host: String, _ port: Int, _ encryption: LinkEncryption, node: String? = nil, in map: ClusterMap? = nil
    ) -> any PeerLink {
        // A node of 1.0 refuses more than 64 handshakes at once.
        let peers = map.flatMap { $0.formats >= .release1Point1 ? $0.nodes.count - 1 : nil }
        return surroundings.connect(host, port, node, encryption, peers)
    }

    // MARK: Spreading

    /// Asks some of the other nodes whether they have a newer map, and tells those that have an older one.
    private func spread(on eventLoop: any EventLoop) {
        if surroundings.voteHold?.isActive == true { disk.submit { [self] _ in _ = mayVote } }
        let version = file.current.version
        var random = surroundings.random
        for (id, peer) in peers.shuffled(using: &random).prefix(Self.asked) {
            let began = surroundings.clock.ticks
            let askedAt = surroundings.uptime.nanoseconds
            ask(peer.remote, .readMap(newerThan: version), on: eventLoop) { [weak self] reply in
                if let standing = reply.mapStanding { self?.sampleClock(standing, of: id, askedAt: askedAt) }
                self?.heard(reply, from: id, peer, began: began)
            }
        }
    }

    private func heard(_ reply: StorageReply, from id: String, _ peer: Peer, began: UInt64) {
        if let standing = reply.mapStanding { surroundings.voteHold?.note(standing) }
        switch reply {
        case .map(let standing, let value):
            let bytes = Array(value.readableBytesView)
            take(standing.version, bytes)
            noteClock(standing, id, began: began)
        case .mapStanding(let standing):
            let known = file.current
            // A node asks for a large map by itself.
            if standing.version < known.version, known.value.count <= surroundings.inlineMapBytes {
                tell([peer], known)
            }
            noteClock(standing, id, began: began)
        default:
            state.withLock { state in
                state.probes[id] = Probe()
                state.clocks[id] = nil
            }
        }
    }

    private func take(_ version: UInt64, _ value: [UInt8]) {
        disk.submit { [self] state in
            guard case .active = state else { return }
            do { _ = try learn(version, value) } catch {
                logger.error(
                    "Failed to apply a newer cluster map",
                    metadata: ["version": "\(version)", "error": "\(error)"])
            }
        }
    }

    private func tell(_ peers: some Sequence<Peer>, _ known: MapAcceptor) {
        let message = DecidedMap(version: known.version, value: message(for: known.value))
        for peer in peers { ask(peer.remote, .learnMap(message), on: eventLoop) { _ in } }
    }

    /// Tells all other nodes of the newest map.
    func tellEverybody() {
        tell(peers.values, file.current)
    }

    private func noteClock(_ standing: MapStanding, _ id: String, began: UInt64) {
        let offset = ClockOffset.seconds(theirs: standing.clock, asked: began, answered: surroundings.clock.ticks)
        let isWrong = abs(offset) > Self.tolerableSkew
        let isNews = state.withLock { state in
            state.probes[id] = Probe(clockOffset: offset)
            return isWrong ? state.wrongClocks.insert(id).inserted : state.wrongClocks.remove(id) != nil
        }
        guard isNews else { return }
        let name = map?.node(id)?.name ?? id
        if isWrong {
            logger.warning(
                "Clock skew between nodes; synchronize the clocks, because signatures and expiry depend on them",
                metadata: ["node": "\(name)", "offset_seconds": "\(offset)"])
        } else {
            logger.notice("A node's clock is in sync again", metadata: ["node": "\(name)"])
        }
    }

    /// One question, whose answer is heard on `eventLoop`.
    package func ask(
        _ node: any PeerLink, _ request: StorageRequest, on eventLoop: any EventLoop,
        timeout: TimeAmount = MapService.answerTimeout, _ then: @escaping @Sendable (StorageReply) -> Void
    ) {
        eventLoop.execute { node.ask(request, within: timeout, on: eventLoop).whenSuccess(then) }
    }
}

extension StorageReply {
    var mapStanding: MapStanding? {
        switch self {
        case .map(let standing, _), .mapStanding(let standing): standing
        default: nil
        }
    }
}

/// How far another clock is ahead.
package enum ClockOffset {
    /// Seconds, as good as half the time that the question took. All times in 10-microsecond ticks.
    package static func seconds(theirs: UInt64, asked: UInt64, answered: UInt64) -> Double {
        let middle = Int64(clamping: asked) + (Int64(clamping: answered) - Int64(clamping: asked)) / 2
        let offset = Double(Int64(clamping: theirs) - middle) / Double(WallClock.ticksPerSecond)
        return (offset * 1000).rounded() / 1000
    }
}
