import NIOCore
import StorageWire

/// What connects the nodes. Messages take their time, in order as TCP has them; connections break when one end is gone or silent for too long.
///
/// Between the real ends of a link (`RemoteNode`, `StorageServer`) this stands for: framing, sockets, handshakes. Calls behave alike.
final class Network {
    let world: World
    /// The network's own events.
    private let life = Life(0)
    private var nodes: [Int: Host] = [:]
    /// Ways on which nothing comes through.
    private var cuts: Set<Way> = []
    /// When something came through again on ways that were cut.
    private var mended: [Way: UInt64] = [:]
    /// Ways on which messages take longer, by so many times.
    private var delays: [Way: UInt64] = [:]
    /// Whether messages go through the bytes of the wire, as between processes.
    var encodes = false
    /// Whether requests come more than once.
    var repeats = false
    /// Counts the requests between nodes for a table's state or rows.
    fileprivate(set) var stateReads: [TableAddress: Int] = [:]
    fileprivate(set) var listings: [TableAddress: Int] = [:]
    /// The same for objects.
    fileprivate(set) var objectReads = 0
    private var links: [Way: Link] = [:]
    /// Decides the distances between the nodes.
    private let geography: UInt64

    struct Way: Hashable {
        var from: Int
        var to: Int

        var back: Way { Way(from: to, to: from) }
    }

    /// A process that can be reached.
    struct Host {
        var loop: SimulatedLoop
        var handler: any StorageHandler
        /// When it began.
        var start: UInt64
    }

    /// A peer that is silent for so long is away.
    private static let patience: UInt64 = 1_200_000_000
    private static let probing: ClosedRange<UInt64> = 50_000...300_000
    private static let latency: ClosedRange<UInt64> = 20...400

    /// Nanoseconds that a message to a far node takes longer, whatever its class.
    private static let farLatency: UInt64 = 1_000_000
    private static let distances: [NodeDistance] = [.sameMachine, .sameSite, .sameSite, .city, .region, .world]

    init(_ world: World) {
        self.world = world
        // From a copy, so that the seed's other choices stay the same.
        var random = world.random
        geography = random.next()
    }

    /// In half of the runs, each pair of nodes has a distance of its own.
    fileprivate func distance(of way: Way) -> NodeDistance {
        guard geography % 2 == 1 else { return .sameSite }
        let pair = UInt64(min(way.from, way.to) << 16 | max(way.from, way.to))
        var random = SeededGenerator(seed: geography ^ pair)
        return Self.distances[Int(random.next() % UInt64(Self.distances.count))]
    }

    // MARK: Faults

    func started(_ node: Int, _ host: Host) { nodes[node] = host }

    /// The process is gone: the other ends hear of it at once.
    func ended(_ node: Int) {
        nodes[node] = nil
        for link in links(of: node) { breakLater(link, after: world.microseconds(Self.latency)) }
    }

    func cut(_ way: Way) {
        cuts.insert(way)
        watch(way.from)
    }

    func heal(_ way: Way) {
        if cuts.remove(way) != nil { mended[way] = world.now }
    }

    /// A new client connects at once, without the pause after a broken connection.
    func redial(_ way: Way) { if links[way]?.isBroken ?? false { links[way] = nil } }

    func slowDown(_ way: Way, by factor: UInt64) { delays[way] = factor }

    func speedUp(_ way: Way) { delays[way] = nil }

    func healAll() {
        for way in cuts { heal(way) }
        delays = [:]
    }

    /// After something has happened to a node: who does not hear from it for long gives up the connection.
    func watch(_ node: Int) {
        for link in links(of: node) {
            world.after(Self.patience, in: life) { [self] in
                if !isReachable(link.way) || !isReachable(link.way.back) { breakLater(link, after: 0) }
            }
        }
    }

    private func links(of node: Int) -> [Link] {
        links.filter { $0.key.from == node || $0.key.to == node }.sorted {
            ($0.key.from, $0.key.to) < ($1.key.from, $1.key.to)
        }.map(\.value)
    }

    /// Whether a node would have an answer for another one, which may be about to start.
    func answers(_ node: Int, to other: Int) -> Bool {
        let way = Way(from: other, to: node)
        return (nodes[node]?.loop.life.stoppedUntil).map { $0 <= world.now } ?? false
            && cuts.isDisjoint(with: [way, way.back])
    }

    private func isReachable(_ way: Way) -> Bool {
        guard let host = nodes[way.to], nodes[way.from] != nil else { return false }
        return !cuts.contains(way) && host.loop.life.stoppedUntil <= world.now
    }

    /// Since when both ends of a way, which reach each other now, have done so.
    private func reunion(_ way: Way) -> UInt64 {
        let ends = [nodes[way.from], nodes[way.to]].map { max($0?.start ?? 0, $0?.loop.life.stoppedUntil ?? 0) }
        return max(ends[0], ends[1], mended[way] ?? 0, mended[way.back] ?? 0)
    }

    private func breakLater(_ link: Link, after time: UInt64) {
        world.after(time, in: life) { [self] in
            guard !link.isBroken else { return }
            link.isBroken = true
            // Both ends hear of it, each in its own time.
            for (_, call) in link.calls.sorted(by: { $0.key < $1.key }) {
                world.at(world.now, in: link.client.life, on: link.client) { call.broke() }
            }
            for (_, call) in link.serving.sorted(by: { $0.key < $1.key }) {
                world.at(world.now, in: link.server.loop.life, on: link.server.loop) {
                    call.drop(link.server.handler)
                }
            }
            link.calls = [:]
            link.serving = [:]
        }
    }

    /// A call that is served, for people; nil: there is none.
    var openCall: String? {
        for (way, link) in links where !link.isBroken {
            if let call = link.serving.values.first {
                return "node \(way.to) serves node \(way.from): \(String(describing: call.request).prefix(200))"
            }
        }
        return nil
    }

    // MARK: Messages

    /// The connection of a way, if it can be used now. One that is broken is tried again in the background until it stands.
    fileprivate func link(_ way: Way) -> Link? {
        guard let caller = nodes[way.from] else { return nil }
        // That of a process before is none of this one's.
        let last = links[way].flatMap { $0.client === caller.loop ? $0 : nil }
        if let last, !last.isBroken { return last }
        guard isReachable(way), isReachable(way.back), let host = nodes[way.to] else { return nil }
        // A lost peer is noticed again only after a while.
        if let last {
            let pause = last.probing ?? world.microseconds(Self.probing)
            last.probing = pause
            if reunion(way) + pause > world.now { return nil }
        }
        let link = Link(way: way, client: caller.loop, server: host)
        links[way] = link
        return link
    }

    /// Carries something to one end of a link: after what went the same way before, and when nothing is in the way.
    fileprivate func carry(_ link: Link, _ way: Way, to loop: SimulatedLoop, _ deliver: @escaping () -> Void) {
        let time = world.microseconds(Self.latency) * (delays[way] ?? 1) + (distance(of: way).isFar ? Self.farLatency : 0)
        let arrival = max(link[way].lastArrival, world.now + time)
        link[way].lastArrival = arrival
        world.at(arrival, in: life) { [self] in arrive(link, way, at: loop, deliver) }
    }

    /// What comes out at the other end.
    fileprivate func travelled(_ request: StorageRequest) -> StorageRequest {
        through({ request.encode(into: &$0) }, { (bytes) throws(WireError) in try StorageRequest(decoding: bytes) })
            ?? request
    }

    fileprivate func travelled(_ reply: StorageReply) -> StorageReply {
        through({ reply.encode(into: &$0) }, { (bytes) throws(WireError) in try StorageReply(decoding: bytes) })
            ?? reply
    }

    private func through<Message>(
        _ encode: (inout ByteBuffer) -> ByteBuffer?, _ decode: (ByteBuffer) throws(WireError) -> Message
    ) -> Message? {
        guard encodes else { return nil }
        var bytes = ByteBuffer()
        if let rest = encode(&bytes) { bytes.writeImmutableBuffer(rest) }
        do { return try decode(bytes) } catch { preconditionFailure("a message that was sent can't be read: \(error)") }
    }

    /// Has a request arrive once more before its deadline, as over another connection, from somebody who believes that it was lost. Nobody hears the answer.
    fileprivate func repeatLater(_ request: StorageRequest, _ way: Way, within allowance: UInt64) {
        guard repeats, world.chance(0.05) else { return }
        let pause = world.microseconds(Self.latency)
        let longest = max(pause, world.chance(0.5) ? min(allowance, 10 * pause) : allowance)
        world.after(UInt64.random(in: pause...longest, using: &world.random), in: life) { [self] in
            guard repeats, isReachable(way), let host = nodes[way.to] else { return }
            let deadline = world.now + allowance
            let end = ServingEnd(host.loop, deadline: .uptimeNanoseconds(deadline), mayContinue: false) { _, _ in }
            world.goOn(in: host.loop.life, on: host.loop) { end.take(request, deadline: deadline, host.handler) }
            world.at(deadline, in: host.loop.life, on: host.loop) { end.drop(host.handler) }
        }
    }

    private func arrive(_ link: Link, _ way: Way, at loop: SimulatedLoop, _ deliver: @escaping () -> Void) {
        guard !link.isBroken else { return }
        if cuts.contains(way) || !link[way].held.isEmpty {
            // It is sent again until it comes through or the connection breaks.
            link[way].held.append((loop, deliver))
            if link[way].held.count == 1 { retry(link, way) }
            return
        }
        world.goOn(in: loop.life, on: loop) { if !link.isBroken { deliver() } }
    }

    private func retry(_ link: Link, _ way: Way) {
        world.after(world.microseconds(1_000...200_000), in: life) { [self] in
            guard !link.isBroken else { return }
            if cuts.contains(way) { return retry(link, way) }
            let held = link[way].held
            link[way].held = []
            for (loop, deliver) in held {
                world.at(world.now, in: loop.life, on: loop) { if !link.isBroken { deliver() } }
            }
        }
    }

    /// A connection from one process to another.
    fileprivate final class Link {
        let way: Way
        let client: SimulatedLoop
        let server: Host
        var isBroken = false
        /// Once it is broken: from the time when the ends reach each other until they have noticed.
        var probing: UInt64?
        var calls: [Int: SimulatedCall] = [:]
        /// The other ends of calls, also of those that the caller has given up.
        var serving: [Int: ServingEnd] = [:]
        var nextCall = 0
        private var requests = Direction()
        private var replies = Direction()

        struct Direction {
            var lastArrival: UInt64 = 0
            /// Messages that do not come through now.
            var held: [(SimulatedLoop, () -> Void)] = []
        }

        init(way: Way, client: SimulatedLoop, server: Host) {
            self.way = way
            self.client = client
            self.server = server
        }

        subscript(_ way: Way) -> Direction {
            get { way.from == self.way.from ? requests : replies }
            _modify { if way.from == self.way.from { yield &requests } else { yield &replies } }
        }
    }
}

/// Another node, as one node sees it.
final class Peer: StorageNode, @unchecked Sendable {
    // Unchecked: there is one thread.
    private let network: Network
    private let way: Network.Way

    init(_ network: Network, _ way: Network.Way) {
        self.network = network
        self.way = way
    }

    var distance: NodeDistance { network.distance(of: way) }

    func call(
        _ request: StorageRequest, deadline: NIODeadline, on eventLoop: any EventLoop, receiver: any CallReceiver,
        tag: Int
    ) -> any StorageCall {
        let call = SimulatedCall(
            network, mayContinue: request.mayContinue, allowance: deadline - eventLoop.now, receiver, tag)
        guard let link = network.link(way) else {
            call.finish(StorageFailure(.unreachable, "the node is away"))
            return call
        }
        if case .readTable(let table) = request { network.stateReads[table, default: 0] += 1 }
        if case .listTable(let list) = request { network.listings[list.table, default: 0] += 1 }
        if case .readObject = request { network.objectReads += 1 }
        call.begin(request, on: link)
        return call
    }
}

/// The calling end.
private final class SimulatedCall: StorageCall, @unchecked Sendable {
    // Unchecked: there is one thread.
    private let network: Network
    private let mayContinue: Bool
    private let allowance: TimeAmount
    private var receiver: (any CallReceiver)?
    private let tag: Int
    private var link: Network.Link?
    private var id = 0
    private var unanswered = 1
    private var server: ServingEnd?
    /// Why it is over.
    private var outcome: StorageFailure?
    private var deadline: UInt64 = 0
    private var expiry: World.Ticket?

    init(
        _ network: Network, mayContinue: Bool, allowance: TimeAmount, _ receiver: any CallReceiver, _ tag: Int
    ) {
        self.network = network
        self.mayContinue = mayContinue
        self.allowance = allowance
        self.receiver = receiver
        self.tag = tag
    }

    func begin(_ request: StorageRequest, on link: Network.Link) {
        self.link = link
        id = link.nextCall
        link.nextCall += 1
        link.calls[id] = self
        watchDeadline()
        let server = ServingEnd(
            link.server.loop, deadline: .uptimeNanoseconds(deadline), mayContinue: mayContinue
        ) { [self] reply, isLast in answer(reply, isLast) }
        let deadline = deadline
        self.server = server
        link.serving[id] = server
        let request = network.travelled(request)
        network.carry(link, link.way, to: link.server.loop) {
            server.take(request, deadline: deadline, link.server.handler)
        }
        if !mayContinue {
            network.repeatLater(request, link.way, within: UInt64(max(0, allowance.nanoseconds)))
        }
    }

    private func watchDeadline() {
        guard let link else { return }
        forgetDeadline()
        deadline = network.world.now + UInt64(max(0, allowance.nanoseconds))
        expiry = network.world.at(deadline, in: link.client.life, on: link.client) { [self] in
            giveUp()
            finish(StorageFailure(.deadline, "no answer in time"))
        }
    }

    private func forgetDeadline() {
        if let expiry { network.world.cancel(expiry) }
        expiry = nil
    }

    func send(_ request: StorageRequest) {
        unanswered += 1
        if let outcome { return finish(outcome) }
        guard let link, let server else { return }
        watchDeadline()
        let deadline = deadline
        let request = network.travelled(request)
        network.carry(link, link.way, to: link.server.loop) {
            server.take(request, deadline: deadline, link.server.handler)
        }
    }

    func end() {
        receiver = nil
        forgetDeadline()
        if outcome == nil { giveUp() }
    }

    /// Has the other end drop what it holds for the call.
    private func giveUp() {
        guard let link, let server else { return }
        link.calls[id] = nil
        self.server = nil
        let id = id
        network.carry(link, link.way, to: link.server.loop) {
            link.serving[id] = nil
            server.drop(link.server.handler)
        }
    }

    private func answer(_ reply: StorageReply, _ isLast: Bool) {
        guard let link else { return }
        if isLast { link.serving[id] = nil }
        let reply = network.travelled(reply)
        network.carry(link, link.way.back, to: link.client) { [self] in
            guard unanswered > 0, outcome == nil else { return }
            unanswered -= 1
            if unanswered == 0 { forgetDeadline() }
            if isLast {
                link.calls[id] = nil
                server = nil
                outcome = StorageFailure(.unreachable, "the call is over")
            }
            receiver?.received(reply, tag: tag)
        }
    }

    /// The connection is gone.
    func broke() {
        if outcome == nil { finish(StorageFailure(.unreachable, "the connection broke")) }
    }

    func finish(_ failure: StorageFailure) {
        forgetDeadline()
        outcome = failure
        let waiting = unanswered
        unanswered = 0
        for _ in 0..<waiting { receiver?.received(.failed(failure), tag: tag) }
    }
}

/// The serving end.
private final class ServingEnd: @unchecked Sendable {
    // Unchecked: there is one thread.
    private let mayContinue: Bool
    private let answer: (StorageReply, _ isLast: Bool) -> Void
    private(set) var call: ServerCall!
    private var unanswered = 0
    /// The last one, for people.
    private(set) var request: StorageRequest?

    init(
        _ loop: SimulatedLoop, deadline: NIODeadline, mayContinue: Bool, answer: @escaping (StorageReply, Bool) -> Void
    ) {
        self.mayContinue = mayContinue
        self.answer = answer
        call = RelayedCall(eventLoop: loop, deadline: deadline) { [weak self] in self?.reply($0) }
    }

    func take(_ request: StorageRequest, deadline: UInt64, _ handler: any StorageHandler) {
        guard !call.isEnded else { return }
        unanswered += 1
        self.request = request
        call.deadline = .uptimeNanoseconds(deadline)
        handler.handle(request, call: call)
    }

    private func reply(_ reply: StorageReply) {
        guard !call.isEnded, unanswered > 0 else { return }
        unanswered -= 1
        let isLast = unanswered == 0 && call.session == nil && !(mayContinue && reply.invitesMore)
        if isLast { call.isEnded = true }
        answer(reply, isLast)
    }

    func drop(_ handler: any StorageHandler) {
        guard !call.isEnded else { return }
        call.isEnded = true
        handler.ended(call)
        call.session = nil
    }
}
