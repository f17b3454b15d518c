import Access
package import ClusterMap
import Daemon
import NIOCore
import Ring
import StorageWire
import Synchronization

/// Has the cluster map changed: prepares and accepts on a majority of the members until the change is decided. Blocks its thread.
package struct MapChanger {
    private let service: MapService
    private var surroundings: Surroundings { service.surroundings }

    /// After that the change is given up; its outcome may be open then.
    private static let patience = 8.0
    /// So long a majority is looked for: a node that has just come back may not be known to be there yet.
    private static let majorityPatience = 4.0
    private static let longestPause = 400

    package init(_ service: MapService) { self.service = service }

    /// - Parameter checked: the version of the map for which the change was found to be safe. Any other refuses it.
    /// - Throws: `MapRefusal` in words for who asked.
    package func change(_ change: MapChange, checked: Int? = nil) throws -> ChangeResult {
        let id = String(decoding: ByteText.hex(try surroundings.random.bytes(8)), as: UTF8.self)
        let began = surroundings.uptime.nanoseconds
        var end = began + UInt64(Self.patience * 1e9)
        if case .addNode(let node, _, _) = change { try checkReachable(node) }
        try checkFolder(change)
        if case .forgetNodes(let names) = change { return try forget(names, id, checked: checked) }
        var result: ChangeResult?
        var above: UInt64 = 0
        while surroundings.uptime.nanoseconds < end {
            guard let map = service.map else { throw MapRefusal("this node has no cluster map") }
            guard map.node(service.nodeID) != nil else { throw MapRefusal("this node is not in the cluster any more") }
            if let result, map.recentChanges.contains(id) { return result }
            // A node that asks again after it did not hear that it was let in.
            if case .addNode(let node, _, _) = change, map.node(node.id) != nil {
                return ChangeResult(version: map.version, moved: [0, 0, 0], unmoved: [0, 0, 0], resting: [0, 0, 0])
            }
            try require(checked, in: map)
            let changed = try map.applying(change, id: id, now: Int(surroundings.clock.seconds))
            if case .changeSettings(let values) = change { try service.checks.settings(values, changed.map) }
            result = changed.result
            let value = changed.map.encoded()
            try changed.map.checkSize(value.count, isAddition: change.isAddition)
            if value.count > surroundings.inlineMapBytes {
                end = began + UInt64(Self.patience * 1e9) + 2 * UInt64(MapTransfer.timeout.nanoseconds)
            }
            let attempt = try MapAttempt(service: service, base: map, value: value, above: above)
            switch try attempt.run() {
            case .decided(let value, _):
                _ = try service.learn(map.version + 1, value)
                service.tellEverybody()
            case .overtaken(let version, let value): _ = try service.learn(version, value)
            case .outbid(let ballot):
                above = max(above, ballot.round)
                try pause()
            case .noMajority(let missing):
                guard surroundings.uptime.nanoseconds - began < UInt64(Self.majorityPatience * 1e9) else {
                    throw noMajority(map, missing)
                }
                try pause()
            case .wait, .accept, .teach: try pause()
            }
        }
        if let result, service.map?.recentChanges.contains(id) ?? false { return result }
        throw MapRefusal(
            "other changes of the cluster are under way; this one may still be made: look at `ringfort status` before trying "
                + "again")
    }

    /// An older map is about to be overtaken, and is checked again then.
    private func require(_ checked: Int?, in map: ClusterMap) throws {
        if Int(clamping: map.version) > checked ?? .max { throw MapRefusal.overtaken }
    }

    /// Refuses a device of this node that could not be served.
    private func checkFolder(_ change: MapChange) throws {
        let folder: String
        switch change {
        case .addDevice(let node, let device) where node == service.nodeID: folder = device.path
        case .replaceDevice(let id, let path)
        where service.map?.devices.first(where: { $0.id == id })?.node == service.nodeID: folder = path
        default: return
        }
        try service.checks.folder(folder)
    }

    /// Two nodes that compete don't wake up together.
    private func pause() throws {
        var random = surroundings.random
        let milliseconds = Int.random(in: 20...Self.longestPause, using: &random)
        _ = try surroundings.threads.makeSignal().wait(seconds: Double(milliseconds) / 1000)
    }

    private func noMajority(_ map: ClusterMap, _ missing: [String]) -> MapRefusal {
        let names = missing.compactMap { map.node($0) }.map { "\($0.name) (\($0.host):\($0.storagePort))" }
        return MapRefusal(
            "no majority of the \(map.nodes.count) nodes is reachable, so the cluster cannot be changed; unreachable: "
                + names.joined(separator: ", ")
                + ". If they are permanently lost, remove them with `ringfort node forget`")
    }

    // MARK: Without a majority

    /// The map without nodes that are lost is decided here, and told to those that are left.
    private func forget(_ names: [String], _ id: String, checked: Int?) throws -> ChangeResult {
        let answering = try hearNewest()
        guard let map = service.map else { throw MapRefusal("this node has no cluster map") }
        guard map.node(service.nodeID) != nil else { throw MapRefusal("this node is not in the cluster any more") }
        try map.checkLoss(of: names, answering: answering)
        try require(checked, in: map)
        // Two that decide at once could make two maps of one version.
        if let first = map.nodes.first(where: { answering.contains($0.id) }), first.id != service.nodeID {
            throw MapRefusal("only one node can make this change: run it on \(first.name)")
        }
        let changed = try map.applying(.forgetNodes(names: names), id: id, now: Int(surroundings.clock.seconds))
        guard try service.learn(changed.map.version, changed.map.encoded()) else {
            throw MapRefusal("the cluster was changed concurrently: check `ringfort status`")
        }
        service.tellEverybody()
        return changed.result
    }

    /// Takes over the newest map that any node has, or any of a majority: without one nothing is decided.
    ///
    /// - Returns: the nodes of it that answer, by their ids; this one too.
    @discardableResult
    func hearNewest(ofMajority: Bool = false) throws -> Set<String> {
        while true {
            let version = service.acceptor.version
            let answering = try ask(ofMajority ? (service.peers.count + 1) / 2 + 1 : .max)
            // A newer map may have nodes that were not asked.
            if service.acceptor.version == version { return answering }
        }
    }

    /// - Parameter enough: so many answers, the own one included, are waited for at most.
    private func ask(_ enough: Int) throws -> Set<String> {
        let replies = Replies(service)
        let peers = service.peers
        let askedAt = service.surroundings.uptime.nanoseconds
        for (id, peer) in peers { replies.ask(peer.remote, id, .readMap(newerThan: service.acceptor.version)) }
        var answering: Set<String> = [service.nodeID]
        for _ in peers {
            guard answering.count < enough, let (id, reply) = try replies.next() else { break }
            if let standing = reply.mapStanding { service.sampleClock(standing, of: id, askedAt: askedAt) }
            // A stale name or address may lead to another node.
            if let node = reply.mapStanding.map({ String(decoding: $0.node, as: UTF8.self) }), peers[node] != nil {
                answering.insert(node)
            }
            if case .map(let standing, let value) = reply {
                _ = try service.learn(standing.version, Array(value.readableBytesView))
            }
        }
        return answering
    }

    /// A node that others can't reach would take partitions and serve none.
    private func checkReachable(_ node: MapNode) throws {
        let others = (service.map?.nodes ?? []).filter { $0.id != node.id }
        let isLocal = AddressRange.isLoopback(node.host)
        if let other = others.first(where: { AddressRange.isLoopback($0.host) != isLocal }) {
            throw MapRefusal(
                isLocal
                    ? "\(node.host) is an address of the node's own machine, but node \(other.name) is at \(other.host): "
                        + "join with --listen or --advertise and an address that others can reach"
                    : "node \(other.name) is known as \(other.host), which only its own machine can reach: restart it "
                        + "with --listen or --advertise and an address that others can reach")
        }
        service.surroundings.awaitName(node.host)
        let remote = service.remote(
            node.host, node.storagePort, LinkEncryption(isOn: service.map?.encryptsLinks ?? false))
        defer { _ = remote.close() }
        let answer = try Replies(service).one(remote, .readMap(newerThan: .max))
        let standing: MapStanding?
        switch answer {
        case .mapStanding(let known): standing = known
        default: standing = nil
        }
        guard standing?.node == Array(node.id.utf8) else {
            let reason: String
            if case .failed(let failure) = answer {
                reason = "\(failure.reason) \(failure.detail)"
            } else {
                reason = "a different node responds at that address"
            }
            throw MapRefusal(
                "\(node.host):\(node.storagePort) can't be reached from node "
                    + "\(service.map?.node(service.nodeID)?.name ?? "") (\(reason)): give --advertise an address that "
                    + "others can reach, and open the port")
        }
    }

}

/// One attempt to decide the next map: asks the members, feeds their answers to the decision. Blocks.
struct MapAttempt {
    private let service: MapService
    private let base: ClusterMap
    private let ballot: MapBallot
    private let value: [UInt8]

    /// - Parameter above: a round that is known to be in use.
    init(service: MapService, base: ClusterMap, value: [UInt8], above: UInt64) throws {
        self.service = service
        self.base = base
        self.value = value
        ballot = MapBallot(
            round: max(above, service.acceptor.promised?.round ?? 0) + 1, node: Array(service.nodeID.utf8))
    }

    private var version: UInt64 { base.version + 1 }

    /// - Returns: an action that ends the attempt.
    func run() throws -> MapProposal.Action {
        var proposal = MapProposal(members: base.nodes.map(\.id), value: value)
        // The own promise comes first and is durable, so that no two attempts of this node have one ballot.
        let own = try service.decide { $0.prepare(version: version, ballot) }
        var action = count(own: own, in: &proposal)
        if action == .wait { action = try ask(prepare, &proposal) }
        guard case .accept(let value) = action else { return action }
        let accepted = try service.decide { $0.accept(version: version, ballot, value) }
        action = count(own: accepted, in: &proposal)
        guard action == .wait else { return action }
        let request = AcceptMap(version: version, ballot: ballot, value: service.message(for: value))
        return try ask(.acceptMap(request), &proposal)
    }

    private func count(own answer: MapAcceptor.Answer, in proposal: inout MapProposal) -> MapProposal.Action {
        switch answer {
        case .promised where !service.mayVote, .accepted where !service.mayVote: proposal.lost(service.nodeID)
        default: proposal.receive(answer, from: service.nodeID)
        }
    }

    private var prepare: StorageRequest { .prepareMap(PrepareMap(version: version, ballot: ballot)) }

    /// Asks all other members and waits until the decision is there.
    private func ask(_ request: StorageRequest, _ proposal: inout MapProposal) throws -> MapProposal.Action {
        let isLarge = max(value.count, service.acceptor.value.count) > service.surroundings.inlineMapBytes
        let replies = Replies(service, timeout: isLarge ? MapTransfer.timeout : MapService.answerTimeout)
        let peers = service.peers
        let others = base.nodes.map(\.id).filter { $0 != service.nodeID }
        for id in others { replies.ask(peers[id]?.remote, id, request) }
        var open = others.count
        var taught: Set<String> = []
        while open > 0 {
            guard let (id, reply) = try replies.next() else { break }
            open -= 1
            var action: MapProposal.Action
            if let answer = answer(reply) {
                action = proposal.receive(answer, from: id)
            } else {
                action = proposal.lost(id)
            }
            if case .teach(let member) = action {
                // Once: a member that stays behind is as good as lost.
                guard taught.insert(member).inserted else {
                    action = proposal.lost(member)
                    if action != .wait { return action }
                    continue
                }
                let known = service.acceptor
                let map = DecidedMap(version: known.version, value: service.message(for: known.value))
                replies.ask(peers[member]?.remote, member, .learnMap(map), then: request)
                open += 1
                continue
            }
            if action != .wait { return action }
        }
        return .wait
    }

    private func answer(_ reply: StorageReply) -> MapAcceptor.Answer? {
        switch reply {
        case .mapPromised(let promise):
            .promised(
                promise.accepted.map {
                    MapAcceptor.Accepted(ballot: $0.ballot, value: Array($0.value.readableBytesView))
                })
        case .mapAccepted: .accepted
        case .mapRefused(let ballot): .refused(ballot)
        case .mapStanding(let standing): .behind(version: standing.version)
        case .map(let standing, let value):
            .decided(version: standing.version, value: Array(value.readableBytesView))
        default: nil
        }
    }
}

/// Replies to questions to several nodes, for a thread that waits for them.
final class Replies: Sendable {
    private let service: MapService
    /// Counts the replies that nobody has taken.
    private let waiting: any Signal
    private let replies = Mutex<[(String, StorageReply)]>([])

    private let timeout: TimeAmount

    init(_ service: MapService, timeout: TimeAmount = MapService.answerTimeout) {
        self.service = service
        self.timeout = timeout
        waiting = service.surroundings.threads.makeSignal()
    }

    /// Asks; with `then`, asks that next and only its answer is heard.
    func ask(_ node: (any PeerLink)?, _ id: String, _ request: StorageRequest, then next: StorageRequest? = nil) {
        guard let node else { return add(id, .failed(StorageFailure(.unreachable, "not connected"))) }
        service.ask(node, request, on: service.eventLoop, timeout: timeout) { [self] reply in
            if let next { ask(node, id, next) } else { add(id, reply) }
        }
    }

    private func add(_ id: String, _ reply: StorageReply) {
        replies.withLock { $0.append((id, reply)) }
        waiting.post()
    }

    /// The next reply; `nil` when none comes in time, which calls with deadlines do not let happen.
    func next() throws -> (String, StorageReply)? {
        // A member that has to be taught is asked twice.
        let seconds = Double(timeout.nanoseconds) / 1e9 * 2 + 1
        guard try waiting.wait(seconds: seconds) else { return nil }
        return replies.withLock { $0.removeFirst() }
    }

    /// Asks one node and waits.
    func one(_ node: any PeerLink, _ request: StorageRequest) throws -> StorageReply {
        ask(node, "", request)
        return try next()?.1 ?? .failed(StorageFailure(.deadline))
    }
}
