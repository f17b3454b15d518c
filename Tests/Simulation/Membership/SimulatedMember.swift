import Access
import ClusterMap
import Daemon
import DeviceLog
import Logging
import Membership
import NIOCore
import Ring
import StorageWire

/// A machine of a `MembershipSimulation`: what outlasts its processes.
final class SimulatedMember: @unchecked Sendable {
    // Unchecked, here and below: only one thread runs at a time.
    let number: Int
    let disk: MemberDisk
    var port = 6200
    /// How far its clock is ahead, in ticks of 10 microseconds.
    var skew: Int64 = 0
    /// What it joins with; nil once it has joined, and on the first node.
    var token: JoinToken?
    /// Whether an operator has asked to remove it.
    var isLeaving = false
    /// The map versions for which its devices have caught up.
    var settledVersions: Set<UInt64> = []
    /// The last state of its acceptor that it has saved, and so may have told others.
    var saved = MapAcceptor()
    var starts = 0
    var process: MemberProcess?

    init(_ number: Int, disk: MemberDisk) {
        self.number = number
        self.disk = disk
    }

    var id: String { String(repeating: "0", count: 31) + "\(number)" }
    var host: String { "10.0.0.\(number)" }

    var entry: MapNode {
        MapNode(id: id, name: "n\(number)", host: host, storagePort: port, apiPort: 80, role: .all, region: 1, zone: 0)
    }

    /// Its time of day.
    func ticks(at now: UInt64) -> UInt64 { UInt64(Int64(SimulatedNode.epoch + now / 10_000) + skew) }
}

/// One run of a member: the services of `Membership`, started in the order of `ringfort join` and `ringfort up`.
///
/// Its devices hold no data. They report that they have caught up some seconds after each new map.
final class MemberProcess: StorageHandler, @unchecked Sendable {
    let life: Life
    let loop: SimulatedLoop
    let threads: SimulatedThreads
    let map: MapService
    /// What it read at its start. After a kill in the middle of a write, that may not be durable.
    let loaded: MapAcceptor
    /// Set once it serves.
    private(set) var services: (joins: JoinService, users: UserService, settler: Settler)?
    private let member: SimulatedMember
    private let cluster: MembershipSimulation
    private var world: World { cluster.world }
    private var ringsVersion: UInt64 = 0
    private var settledVersion: Int64 = -1

    /// Holds the result of a blocking call.
    private final class Slot<Value>: @unchecked Sendable {
        var value: Value?
    }

    /// Throws if the map file cannot be read.
    init(_ member: SimulatedMember, in cluster: MembershipSimulation) throws {
        self.member = member
        self.cluster = cluster
        let world = cluster.world
        member.starts += 1
        life = Life(member.number * 1_000 + member.starts)
        let loop = SimulatedLoop(world, life)
        self.loop = loop
        threads = SimulatedThreads(world, life)
        let logger = Logger(label: "member") { _ in TimelineLog(cluster.timeline) }
        var surroundings = Surroundings(
            group: loop, clock: WallClock { member.ticks(at: world.now) }, uptime: MonotonicClock { world.now },
            storage: member.disk, threads: threads,
            random: Randomness(number: { world.random.next() }, bytes: { cluster.randomBytes($0) }), logger: logger
        ) { host, port, _, _, _ in MemberLink(from: member, host: host, port: port, loop: loop, in: cluster) }
        // Every other node sends maps as references to their parts.
        if member.number % 2 == 0 { surroundings.inlineMapBytes = 0 }
        map = try MapService(
            path: "/data/cluster.map", nodeID: member.id, clusterID: MembershipSimulation.clusterID,
            checks: ChangeChecks(folder: { _ in }, settings: { _, _ in }), surroundings: surroundings)
        loaded = map.acceptor
    }

    // MARK: Starting

    /// Runs on the process's main thread. Throws where the real process would exit.
    func start() throws {
        if let token = member.token { try join(with: token) }
        map.hearNewestMap()
        guard map.map?.node(member.id) != nil else { throw MapRefusal("it is not in the cluster") }
        let users = try UserService(store: member.disk, map: map)
        let secrets = JoinService.Secrets(
            identity: .object([]), clusterKey: cluster.key,
            usersFile: { [disk = member.disk] in try disk.read(disk.path, limit: .max) ?? [] }, firstKey: { nil })
        let joins = JoinService(secrets: secrets, map: map, workers: threads.makeWorker(waitsForPeers: false))
        let confirm: Settler.Confirm = { [self] node, settling, then in
            then(cluster.members.contains { $0.id == node && $0.settledVersions.contains(settling.map.version) })
        }
        let settler = Settler(map, confirm: confirm) { [self] in status }
        services = (joins, users, settler)
        map.onChange { [self] in follow() }
        follow()
        settler.start()
        users.start()
        map.start(at: MapService.Address(host: member.host, storagePort: member.port, apiPort: 80))
    }

    private func join(with token: JoinToken) throws {
        let request = JoinRequest(token: token, node: member.id, nonce: cluster.randomBytes(JoinToken.nonceLength))
        let reachable = cluster.serving.filter { cluster.network.answers($0.number, to: member.number) }
        guard let proxy = reachable.randomElement(using: &world.random)?.process, let joins = proxy.services?.joins
        else { throw MapRefusal("no proxy is reachable") }
        let body = request.body
        let response: JoinService.Response = try wait(on: proxy.loop) { [host = member.host] done in
            joins.decide(body, from: host, on: proxy.loop, respond: done)
        }
        guard case .sealed(let sealed) = response else { throw MapRefusal("\(response)") }
        let answer = try JoinAnswer(body: sealed, request: request, token: token)
        let device = NewDevice(name: "d1", path: "devices/d1", weight: 100)
        try map.join(as: member.entry, devices: [device], token: token, answer: answer) { request, host, port in
            let link = MemberLink(from: member, host: host, port: port, loop: loop, in: cluster)
            return try wait(on: loop) { [loop] done in
                link.ask(request, within: .seconds(15), on: loop).whenSuccess(done)
            }
        }
        try member.disk.replace(member.disk.path, with: answer.users)
        member.token = nil
    }

    private func wait<Value: Sendable>(
        on loop: SimulatedLoop, _ begin: @escaping @Sendable (@escaping @Sendable (Value) -> Void) -> Void
    ) throws -> Value {
        let (slot, signal) = (Slot<Value>(), threads.makeSignal())
        loop.execute {
            begin {
                slot.value = $0
                signal.post()
            }
        }
        guard try signal.wait(seconds: 16), let value = slot.value else { throw MapRefusal("no response") }
        return value
    }

    // MARK: Devices

    private func follow() {
        guard let version = map.map?.version, version > ringsVersion else { return }
        ringsVersion = version
        world.after(world.microseconds(1_000...(world.chance(0.2) ? 8_000_000 : 500_000)), in: life) { [self] in
            guard ringsVersion == version else { return }
            settledVersion = Int64(version)
            member.settledVersions.insert(version)
        }
    }

    private var status: NodeStatus {
        let devices = (map.map?.devices(of: member.id) ?? []).map { device in
            DeviceStatus(
                device: UInt16(device.id), name: device.name, state: "ok", totalBytes: 1, freeBytes: 1, objects: 0,
                tombstones: 0, rows: 0, liveBytes: 0, garbageBytes: 0, queueDepth: 0, pendingUpdates: 0, quarantined: 0,
                commits: 0, committedRecords: 0, behindPartitions: 0, misplacedObjects: 0, misplacedBytes: 0,
                misplacedTables: 0, settledVersion: settledVersion)
        }
        return NodeStatus(ringsVersion: ringsVersion, devices: devices)
    }

    // MARK: Requests

    /// Adds the faults that one TCP connection does not have, but timeouts and reconnections cause.
    func handle(_ request: StorageRequest, call: ServerCall) {
        guard world.chance(cluster.messageFaults) else { return serve(request, call) }
        let unheard = RelayedCall(eventLoop: loop, deadline: call.deadline) { _ in }
        let delay = world.microseconds(1_000...(world.chance(0.5) ? 300_000 : 5_000_000))
        switch world.pick(MessageFault.allCases) {
        case .requestLost: break
        case .replyLost: serve(request, unheard)
        case .overtaken: world.after(delay, in: life, on: loop) { [self] in serve(request, call) }
        case .duplicated:
            serve(request, call)
            world.after(delay, in: life, on: loop) { [self] in serve(request, unheard) }
        }
    }

    func ended(_ call: ServerCall) {}

    private enum MessageFault: CaseIterable {
        case requestLost, replyLost, overtaken, duplicated
    }

    private func serve(_ request: StorageRequest, _ call: ServerCall) {
        switch (request, services) {
        case (.status, .some): call.reply(.status(status))
        case (.users(let query), let services?): services.users.handle(query, call: call)
        case (.status, nil), (.users, nil): call.reply(.failed(StorageFailure(.busy)))
        default: map.handle(request, call: call)
        }
    }
}

/// Connects to whichever member listens at an address, as links before protocol 12 do.
private final class MemberLink: PeerLink, @unchecked Sendable {
    private let port: Int
    private let loop: SimulatedLoop
    private let target: SimulatedMember?
    private let peer: Peer
    /// Has no host at its other end.
    private let nowhere: Peer
    private var isClosed = false

    init(from member: SimulatedMember, host: String, port: Int, loop: SimulatedLoop, in cluster: MembershipSimulation) {
        self.port = port
        self.loop = loop
        target = cluster.members.first { $0.host == host }
        let way = Network.Way(from: member.number, to: target?.number ?? 0)
        cluster.network.redial(way)
        peer = Peer(cluster.network, way)
        nowhere = Peer(cluster.network, Network.Way(from: member.number, to: 0))
    }

    func call(
        _ request: StorageRequest, deadline: NIODeadline, on eventLoop: any EventLoop, receiver: any CallReceiver,
        tag: Int
    ) -> any StorageCall {
        (isClosed || target?.port != port ? nowhere : peer).call(
            request, deadline: deadline, on: eventLoop, receiver: receiver, tag: tag)
    }

    var otherNode: String? { nil }

    func use(_ encryption: LinkEncryption) {}

    func close() -> EventLoopFuture<Void> {
        isClosed = true
        return loop.makeSucceededVoidFuture()
    }
}
