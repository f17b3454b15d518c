import Access
import ClusterMap
import Daemon
import DeviceLog
import Membership
import NIOCore
import Ring
import StorageWire

/// A cluster that grows from one node while operators change its map and its users, with faults, from one seed.
package final class MembershipSimulation: SeededRun, @unchecked Sendable {
    // Unchecked: only one thread runs at a time.
    typealias Failure = Simulation.Failure

    let world: World
    let network: Network
    let timeline: Timeline
    /// Operators, and whatever causes faults.
    let outside = Life(0)
    let key = Access.ClusterKey(secret: Array("simulation".utf8))
    private(set) var members: [SimulatedMember] = []
    /// The kinds that this run has.
    let faultKinds: [Fault]
    /// The probability that a request is lost, overtaken or duplicated.
    var messageFaults = 0.0
    var faults = 0
    /// Whether the healed cluster then gets a policy for which its listings need more replicas.
    package var addsListingReplicas = false
    private(set) var isLoading = true
    private var history = MapHistory()
    private var requested = 0
    private var acknowledged = 0
    private var users: [(name: [UInt8], member: SimulatedMember)] = []
    private var failure: Failure?

    static let clusterID = "simulation"
    /// Seconds after the last fault within which the nodes must converge.
    private static let recoverySeconds = 300

    /// `report` receives the timeline.
    package init(seed: UInt64, report: ((String) -> Void)? = nil) {
        let world = World(seed: seed)
        self.world = world
        network = Network(world)
        timeline = Timeline(world, report)
        faultKinds = Fault.allCases.filter { _ in world.chance(0.5) }
        messageFaults = world.pick([0, 0.02, 0.1, 0.3])
        network.encodes = world.chance(0.25)
        network.repeats = world.chance(0.5)
        members = (1...world.pick([3, 3, 4, 5, 6, 7])).map {
            SimulatedMember($0, disk: MemberDisk(seed: world.random.next(), clusterKey: key))
        }
        timeline.add("\(members.count) nodes, faults: \(faultKinds), faulty messages: \(messageFaults)")
    }

    package var figures: Simulation.Figures {
        Simulation.Figures(
            virtualSeconds: Double(world.now) / 1e9, events: world.count, steps: requested,
            unknown: requested - acknowledged, faults: faults, trace: world.trace)
    }

    package func brokenPromise() -> Simulation.Failure? {
        attempt { _ = try run() }
        return failure
    }

    package func run() throws -> Simulation.Figures {
        Remains.keep(self)
        defer {
            for member in members { end(member, losesPower: false) }
            world.end()
        }
        attempt {
            try found()
            planJoins()
            repeatUnderLoad(every: 10_000...2_000_000) { [self] in operate() }
            repeatUnderLoad(every: 10_000...1_500_000) { [self] in makeFault() }
            for _ in 0..<world.pick(15...40) { try runSecond() }
            isLoading = false
            heal()
            try converge()
            try checkChangesWork()
            if addsListingReplicas { try checkListingSteps() }
            try converge()
        }
        if let failure { throw failure }
        return figures
    }

    private func runSecond() throws {
        world.run(until: world.now + Simulation.second)
        if let failure { throw failure }
    }

    /// Keeps the first error as the run's violation.
    private func attempt(_ body: () throws -> Void) {
        do { try body() } catch {
            guard failure == nil else { return }
            timeline.add("violation: \(error)")
            failure = error as? Failure ?? Failure(description: "\(error)")
        }
    }

    private func repeatUnderLoad(every microseconds: ClosedRange<UInt64>, _ action: @escaping () -> Void) {
        world.after(world.microseconds(microseconds), in: outside) { [self] in
            guard isLoading else { return }
            action()
            repeatUnderLoad(every: microseconds, action)
        }
    }

    func randomBytes(_ count: Int) -> [UInt8] {
        (0..<count).map { _ in UInt8(truncatingIfNeeded: world.random.next()) }
    }

    // MARK: Processes

    /// The members that have finished starting.
    var serving: [SimulatedMember] { members.filter { $0.process?.services != nil } }

    private func found() throws {
        var builder = try RingBuilder(partPower: 4, replicas: 3, minPartHours: 1)
        for zone in 1...3 {
            try builder.add(RingDevice(zone: zone, ip: members[0].host, port: 6200, device: "d\(zone)", weight: 100))
        }
        _ = try builder.rebalance(now: 0, seed: 1)
        var node = members[0].entry
        node.zone = 1
        node.wireVersion = 11
        start(members[0])
        try members[0].process?.map.found(
            ClusterMap.first(
                clusterID: Self.clusterID, node: node,
                builders: PerRing(account: builder, container: builder, objects: [builder])))
    }

    /// Some nodes try the token of another one, mostly at the same moment.
    private func planJoins() {
        var (token, time) = (makeToken(), world.microseconds(10_000...500_000))
        for member in members.dropFirst() {
            if world.chance(0.6) { token = makeToken() }
            time += world.microseconds(0...(world.chance(0.6) ? 5_000 : 6_000_000))
            member.token = token
            world.at(time, in: outside) { [self] in start(member) }
        }
    }

    private func makeToken() -> JoinToken {
        let lifetime: UInt64 = world.chance(0.5) ? 3_600 : world.pick(3...15)
        let now = SimulatedNode.epoch / WallClock.ticksPerSecond + world.now / Simulation.second
        let claim = JoinToken.Claim(id: randomBytes(16), role: NodeRole.all.tokenCode, expiry: now + lifetime)
        return JoinToken(claim, clusterKey: key)
    }

    private func start(_ member: SimulatedMember) {
        guard member.process == nil else { return }
        timeline.add("node \(member.number) starts")
        attempt {
            let process = try MemberProcess(member, in: self)
            try MapHistory.checkRemembered(member.saved, in: process.loaded, at: member.number)
            member.process = process
            member.disk.beforeWrite = { [unowned self] in observe(member) }
            process.life.afterEvent = { [unowned self] in
                observe(member)
                if member.disk.files.hasStopped { restart(member, losesPower: world.chance(0.7)) }
            }
            let host = Network.Host(loop: process.loop, handler: process, start: world.now)
            network.started(member.number, host)
            process.threads.spawn { [self] in
                do { try process.start() } catch {
                    world.after(0, in: process.life) { [self] in exit(member, error) }
                }
            }
        }
    }

    private func exit(_ member: SimulatedMember, _ error: any Error) {
        timeline.add("node \(member.number) exits: \(error)")
        if member.token != nil, world.chance(0.5) { member.token = makeToken() }
        restart(member, losesPower: false)
    }

    /// Often so quickly that the attempts it took part in are still running.
    func restart(_ member: SimulatedMember, losesPower: Bool) {
        guard member.process != nil else { return }
        timeline.add("node \(member.number) \(losesPower ? "loses power" : "ends")")
        end(member, losesPower: losesPower)
        let time = world.microseconds(1_000...(world.chance(0.5) ? 20_000 : 4_000_000))
        world.after(time, in: outside) { [self] in start(member) }
    }

    private func end(_ member: SimulatedMember, losesPower: Bool) {
        guard let process = member.process else { return }
        process.life.isOver = true
        process.threads.end()
        Remains.keep(process)
        member.process = nil
        network.ended(member.number)
        member.disk.files.plan.syncsUntilFailure = nil
        if losesPower { member.disk.files.losePower() } else { member.disk.files.killProcess() }
    }

    /// Called after each event of a member and before each of its writes, so that no map goes unseen.
    private func observe(_ member: SimulatedMember) {
        guard let held = member.process?.map.acceptor else { return }
        if held != member.process?.loaded { member.saved = held }
        attempt {
            try history.record(held, at: member.number) { id, version in
                members.contains { $0.id == id && $0.settledVersions.contains(version) }
            }
        }
    }

    // MARK: Operators

    /// Asks up to four nodes for changes within a few milliseconds.
    private func operate() {
        if world.chance(0.2) { return addUser() }
        for member in serving.shuffled(using: &world.random).prefix(world.pick(1...4)) {
            world.after(world.microseconds(0...5_000), in: outside) { [self] in request(makeChange(), at: member) }
        }
        // A node that fails in the middle of a decision is what the protocol has to survive.
        if world.chance(0.5) {
            world.after(world.microseconds(0...20_000), in: outside) { [self] in makeFault() }
        }
    }

    private func makeChange() -> MapChange {
        guard let map = history.newest, world.chance(0.3) else { return newSetting() }
        let staying = members.filter { $0.token == nil && !$0.isLeaving }
        // The first node stays, so that even the oldest map names a node that is still there.
        guard staying.count > 3, world.chance(0.3) else {
            return .setWeight(id: world.pick(map.devices).id, weight: world.pick([50, 100, 200, 400]))
        }
        let member = world.pick(staying.dropFirst())
        member.isLeaving = true
        return world.chance(0.3)
            ? .drainNode(name: member.entry.name) : .removeNode(name: member.entry.name, force: true)
    }

    /// No other change touches it, so it must be in all later maps.
    private func newSetting() -> MapChange { .changeSettings(["setting-\(requested)": "on"]) }

    private func request(_ change: MapChange, at member: SimulatedMember) {
        guard let process = member.process else { return }
        requested += 1
        timeline.add("node \(member.number) is asked for \(change)")
        let call = RelayedCall(eventLoop: process.loop, deadline: .distantFuture) { [self] reply in
            guard case .mapChanged(let bytes) = reply else { return timeline.add("\(change): \(reply)") }
            attempt {
                let result: ChangeResult = try JSONValue(parsing: bytes.readableBytesView).read()
                timeline.add("\(change) is acknowledged in map \(result.version)")
                try history.checkAcknowledged(change, version: result.version)
                acknowledged += 1
            }
        }
        process.loop.execute { process.map.handle(.changeMap(ByteBuffer(bytes: change.json.encoded)), call: call) }
    }

    /// Edits the file, as the command line does.
    private func addUser() {
        guard let member = serving.randomElement(using: &world.random) else { return }
        let (name, now) = (Array("user\(world.count)".utf8), member.ticks(at: world.now))
        do {
            try member.disk.edit(knowing: nil) { (file) throws(UserFile.Failure) in
                try file.add(account: name, name: name, key: name, roles: [], now: now)
            }
            users.append((name + [UInt8(ascii: ":")] + name, member))
        } catch { timeline.add("node \(member.number) cannot add a user: \(error)") }
    }

    // MARK: After the faults

    private func converge() throws {
        for _ in 0..<Self.recoverySeconds {
            try runSecond()
            if try difference() == nil { return }
        }
        throw Failure(description: "\(Self.recoverySeconds) s after the last fault, \(try difference() ?? "")")
    }

    /// What keeps the cluster from being converged and settled, if anything.
    private func difference() throws -> String? {
        guard let map = history.newest else { return "there is no map" }
        // A removed node takes along the users that it has not passed on.
        let expected = users.filter { !$0.member.isLeaving }.map(\.name)
        for member in members {
            guard let entry = map.node(member.id) else {
                if member.isLeaving { continue }
                return "node \(member.number) is not in the map"
            }
            guard let process = member.process, process.services != nil else { return "\(entry.name) does not serve" }
            guard process.map.map?.version == map.version else { return "\(entry.name) lacks map \(map.version)" }
            guard entry.storagePort == member.port else { return "the map has an old address of \(entry.name)" }
            let known = try member.disk.load(knowing: nil)
            guard expected.allSatisfy({ known[$0] != nil }) else { return "\(entry.name) lacks a user" }
        }
        return map.previous == nil ? nil : "map \(map.version) is not settled"
    }

    /// The fourth replica is taken back while a node is down, and the fifth comes when it is back.
    private func checkListingSteps() throws {
        guard let nodes = history.newest?.nodes, let process = members[0].process,
            let other = members.last(where: { !$0.isLeaving })
        else { throw Failure(description: "the healed cluster does not run") }
        var changes = nodes.map { MapChange.addDevice(node: $0.name, NewDevice(name: "x", path: "x", weight: 100)) }
        changes.append(.addPolicy(MapPolicy(name: "five"), replicas: 5))
        changes.append(.finishUpgrade(.current, checked: nodes.map(\.id)))
        for change in changes {
            try runSecond()
            process.loop.execute { process.map.propose(change) { _ in } }
        }
        try run(untilListingsHave: 4)
        end(other, losesPower: false)
        try run(untilListingsHave: 3)
        start(other)
        try run(untilListingsHave: 5)
    }

    private func run(untilListingsHave replicas: Int) throws {
        for _ in 0..<10 * Self.recoverySeconds {
            if history.newest?.listingReplicas.count == replicas { return }
            world.run(until: world.now + Simulation.second / 10)
        }
        throw Failure(description: "the listings do not get to \(replicas) replicas")
    }

    private func checkChangesWork() throws {
        let before = acknowledged
        for _ in 0..<30 {
            request(newSetting(), at: members[0])
            try runSecond()
            if acknowledged > before { return }
        }
        throw Failure(description: "the healed cluster acknowledges no change")
    }
}
