import ClusterMap
import Daemon
import DeviceLog
import Logging
import NIOCore
import Proxy
import Ring
import Storage
import StorageWire

/// One cluster with its clients and its faults, from one seed.
package final class Simulation {
    package struct Failure: Error, CustomStringConvertible {
        package var description: String
        /// The line of the check that found it: by that two runs break the same promise.
        package var check: String

        init(description: String, file: StaticString = #fileID, line: Int = #line) {
            self.description = description
            check = "\(file):\(line)"
        }
    }

    /// What has happened.
    package struct Figures {
        package var virtualSeconds = 0.0
        package var events = 0
        package var steps = 0
        package var unknown = 0
        package var faults = 0
        /// Objects whose history has too many possible orders.
        package var undecided = 0
        /// By compression, at the end.
        package var savedBytes: Int64 = 0
        package var trace: UInt64 = 0
        /// Two for each split or merge of the listing.
        package var layoutVersion: UInt64 = 0
    }

    let world: World
    let network: Network
    let shape: Shape
    /// Of today; a node may not know them yet.
    var rings: ClusterRings
    var builders: [RingBuilder]
    var nodes: [SimulatedNode] = []
    let timeline: Timeline
    /// Clients, and who makes the faults.
    let outside = Life(0)

    let keys: [Key]
    /// By the numbers of the keys.
    var objects: [[Step]]
    var listing: [[Step]]
    var numbers: [[UInt8]: Int] = [:]
    /// What clients have done and what went wrong under load, in that order.
    package internal(set) var decisions: [Decision] = []
    /// The number of the one under way, and how many were planned.
    var number = 0
    var planned = 0
    /// Decides what comes next, and when.
    var choices: SeededGenerator
    /// What happens instead of that.
    let excerpt: Excerpt?
    /// Of containers that have no objects, by their numbers, and what the account's listing said of them.
    var containers: [[Step]]
    var accountLines: [[Step]]
    /// By their numbers, clients whose last upload had no answer.
    private var failed: [Int: (Key, Int)] = [:]
    var isLoading = false
    var endOfLoad: UInt64 = 0
    var faults = 0
    /// When the last fault is over, where there is one at a time.
    var quietFrom: UInt64 = 0
    /// No ring gains or loses a replica before this time.
    var nextReplicaStep: UInt64 = 0
    package internal(set) var maxListingReplicas = 3
    /// The numbers of the nodes that are cut off from all others.
    var apart: Set<Int> = []
    /// Operations of clients that have had no answer.
    private(set) var underWay = 0
    /// Questions that nodes have not answered yet. One that ends never does.
    private var unanswered: Set<Int> = []
    private var questions = 0
    var undecided = 0
    var failure: Failure?

    static let second: UInt64 = 1_000_000_000
    /// Longer than any operation takes.
    private static let patience: UInt64 = 90 * second
    /// Longer than workers rest: what one of them still has to change is changed within that.
    private static let quiet: UInt64 = 6 * second

    /// - Parameters:
    ///   - excerpt: of an earlier run of the seed; nil: everything.
    ///   - emphases: what it has, whatever the seed.
    ///   - report: hears of each step, to explain what went wrong.
    package init(
        seed: UInt64, _ excerpt: Excerpt? = nil, with emphases: Set<Emphasis> = [], report: ((String) -> Void)? = nil
    ) throws {
        self.excerpt = excerpt
        choices = SeededGenerator(seed: ~seed)
        world = World(seed: seed)
        network = Network(world)
        let hasChosenReplicas = !emphases.isDisjoint(with: Emphasis.choosingReplicas)
        var emphases = Self.usesErasureCoding(seed: seed) ? emphases.union([.erasure]) : emphases
        if Shape.usesCompression(seed: seed) { emphases.insert(.compression) }
        if Shape.hasSickDisks(seed: seed) { emphases.insert(.hangs) }
        if Shape.hasShards(seed: seed) { emphases.insert(.shards) }
        if Shape.grows(seed: seed) { emphases.insert(.growth) }
        if Shape.sharesBodies(seed: seed) { emphases.insert(.sharing) }
        if Self.hasSharedVolume(seed: seed) { emphases.insert(.syncs) }
        if let copies = Shape.fewCopies(seed: seed), !hasChosenReplicas { emphases.insert(copies) }
        var shape = Shape(with: emphases, using: &world.random)
        if let nodes = excerpt?.nodes { shape.reduce(to: nodes) }
        self.shape = shape
        keys = (0..<shape.keys + shape.eventualKeys).map { [strong = shape.keys] in
            Key(number: $0, isEventual: $0 >= strong)
        }
        objects = Array(repeating: [], count: keys.count)
        listing = objects
        containers = Array(repeating: [], count: shape.containers)
        accountLines = containers
        timeline = Timeline(world, report)
        network.encodes = shape.encodes
        network.repeats = shape.repeats
        timeline.add("\(shape)")
        builders = try Self.builders(
            devices: shape.nodes, withoutLast: shape.joins, erasure: shape.erasure, replicas: shape.firstReplicas)
        rings = Self.rings(builders, version: 1, shape: shape)
        var times = ReplicationTimes(interval: .seconds(5), reclaimAfter: .seconds(20), delayReaping: 0)
        (times.orphanAge, times.lostRecordAge) = (.seconds(35), .seconds(45))
        if shape.shards { times.shards = Self.shardLimits }
        let timeline = timeline
        let logger = Logger(label: "simulation") { _ in TimelineLog(timeline) }
        for number in 1...shape.nodes {
            nodes.append(
                SimulatedNode(
                    number, devices: [UInt16(number - 1)], world: world, network: network,
                    skew: shape.skew == 0 ? 0 : Int64.random(in: -shape.skew...shape.skew, using: &world.random),
                    rings: rings, times: times, isExpected: shape.joins && number == shape.nodes, logger: logger,
                    onCrash: { [unowned self] in crash($0) }))
            nodes.last?.mayShard = { [unowned self] in mayShard() }
            nodes.last?.audits = shape.audits
            nodes.last?.segmentSize = shape.segmentSize
            if shape.skew != 0 { nodes.last?.drift = Int64.random(in: -10_000...10_000, using: &world.random) }
        }
    }

    /// For accounts, containers, and the objects of both storage policies.
    static func builders(
        devices: Int, withoutLast: Bool, erasure: ErasureScheme?, replicas: (listings: Int, objects: Int) = (3, 3)
    ) throws -> [RingBuilder] {
        try (1...4 as ClosedRange<UInt64>).map { seed in
            let whole = seed < 3 ? replicas.listings : replicas.objects
            let count = Double(seed == 3 ? erasure?.fragments ?? whole : whole)
            var builder = try RingBuilder(partPower: 3, replicas: count, minPartHours: 0)
            for device in 0..<devices {
                try builder.add(
                    RingDevice(
                        zone: device, ip: "10.0.0.\(device)", port: 1, device: "d\(device)",
                        weight: withoutLast && device == devices - 1 ? 0 : 1))
            }
            _ = try builder.rebalance(now: 0, seed: seed)
            return builder
        }
    }

    static func rings(
        _ builders: [RingBuilder], version: UInt64, shape: Shape, after last: ClusterRings? = nil
    ) -> ClusterRings {
        let compression: MapPolicy.Compression? = shape.compresses && version % 2 == 1 ? .lz4 : nil
        var rings = ClusterRings(
            version: version, hasher: PathHasher(prefix: [], suffix: Array("simulation".utf8)),
            account: builders[0].ring(), container: builders[1].ring(), objects: builders[2...].map { $0.ring() },
            previous: last.map {
                PerRing(account: $0.account, container: $0.container, objects: $0.placements.map(\.ring))
            },
            policies: [
                MapPolicy(name: "first", isDefault: true, erasure: shape.erasure, compression: compression),
                MapPolicy(name: "eventual", isEventual: true, compression: compression),
            ])
        rings.formats = shape.upgrades ? .release1 : .current
        return rings
    }

    private func crash(_ node: SimulatedNode) {
        timeline.add("node \(node.number) \(node.hasCrashed ? "crashes" : "stops for good")")
        end(node, losesPower: node.hasCrashed)
    }

    // MARK: One run

    package var nodeCount: Int { shape.nodes }

    /// Runs it, and says which promise it breaks, if any.
    package func brokenPromise() -> Failure? {
        do {
            _ = try run()
            return nil
        } catch { return error as? Failure }
    }

    /// Throws `Failure` when a promise is broken.
    package func run() throws -> Figures {
        defer {
            world.end()
            for node in nodes { node.destroy() }
        }
        do { return try runToTheEnd() } catch let failure as Failure { throw failure } catch {
            throw Failure(description: "what is there can't be checked: \(error)")
        }
    }

    private func runToTheEnd() throws -> Figures {
        Remains.keep(self)
        for node in nodes where !node.isExpected { try node.start(nodes: nodes) }
        run(seconds: 1)
        try create()
        if shape.removes { try prepareRemovals() }
        begin()
        run(until: endOfLoad)
        isLoading = false
        heal()
        settle()
        if underWay > 0 {
            fail("\(underWay) operations have no answer \(Self.patience / Self.second) s after the last fault")
        }
        if let failure { throw failure }
        if shape.removes { try checkRemovals() }
        if shape.forgets { try checkDeletions() }
        for node in nodes { node.evictCache() }
        try readAll()
        try check()
        return figures
    }

    /// So far; also of a run that has failed.
    package var figures: Figures {
        Figures(
            virtualSeconds: Double(world.now) / 1e9, events: world.count,
            steps: [objects, listing, containers, accountLines].reduce(0) { $0 + $1.joined().count },
            unknown: objects.joined().count(where: \.isUnknown), faults: faults, undecided: undecided,
            savedBytes: nodes.reduce(0) { $0 + $1.bytesSavedByCompression }, trace: world.trace,
            layoutVersion: (try? layout(account: Key.account, container: Key.container(isEventual: false)))?.version ?? 0)
    }

    /// Lets operations under way come to their end, and replicators finish.
    private func settle() {
        // Fragments of failed uploads are kept for a while.
        let end = world.now + Self.patience * (shape.erasure == nil && !shape.sharesBodies ? 1 : 2)
        // All replicas may have something that is about to change: rows wait for the updater.
        var lastDifference = world.now
        while world.now < end, world.now - lastDifference < Self.quiet {
            run(seconds: 1)
            // Met only now that everything is looked at.
            for node in nodes where node.hasDamagedIndex {
                node.close()
                restart(node, after: Self.second, losesPower: false)
            }
            let agree = underWay == 0 && (try? checkWorkers()) != nil && (try? checkReplicas()) != nil
            // A write that failed may still come, once more: not between the last reads, which are to be alike.
            if agree { network.repeats = false } else { lastDifference = world.now }
        }
    }

    func run(seconds: Int) { run(until: world.now + UInt64(seconds) * Self.second) }

    func run(until time: UInt64) { world.run(until: time) }

    /// Until everything is answered that was asked.
    func runUntilAnswered(seconds: Int) {
        let end = world.now + UInt64(seconds) * Self.second
        while !unanswered.isEmpty, world.now < end { run(until: world.now + Self.second / 50) }
        unanswered = []
    }

    func fail(_ reason: String, file: StaticString = #fileID, line: Int = #line) {
        timeline.add("FAILURE: \(reason)")
        if failure == nil { failure = Failure(description: reason, file: file, line: line) }
    }

    private func create() throws {
        for isEventual in [false, true] {
            try insist("no container could be made") { $0.create(isEventual: isEventual, $1) }
        }
    }

    /// Has a node's proxy do something. What is given to `done` happens at the client, unless the node ends before.
    func ask(
        _ node: SimulatedNode, _ action: @escaping (Store, _ done: @escaping (@escaping () -> Void) -> Void) -> Void
    ) {
        guard let running = node.running, let proxy = running.proxy else { return }
        questions += 1
        let question = questions
        unanswered.insert(question)
        world.after(world.microseconds(20...500), in: running.life, on: running.loop) { [self] in
            action(Store(proxy: proxy, hasCompressibleBodies: shape.compresses)) { [self] answer in
                world.after(world.microseconds(20...500), in: outside) { [self] in
                    unanswered.remove(question)
                    answer()
                }
            }
        }
    }

    // MARK: Clients

    /// One client does something, and decides afterwards what is next.
    func act(_ client: Int) {
        let ready = nodes.filter { $0.running?.proxy != nil }
        guard !ready.isEmpty else { return decide(client) }
        let node = world.pick(ready)
        if let (key, body) = failed.removeValue(forKey: client) { return upload(client, again: body, to: key, node) }
        if shape.containers > 0, world.chance(0.15) { return useContainer(client, node) }
        let key = keyOfNow()
        let chance = Int.random(in: 0..<100, using: &world.random)
        if chance < 25 { return list(client, node) }
        if chance < 29 || shape.sharesBodies && chance >= 80 { return copy(client, world.pick(keys), to: key, node) }
        let action: Step.Action =
            switch chance {
            case ..<35: .create(number)
            case ..<50: .put(number)
            case ..<58: .delete
            case ..<66: .post(number)
            default: .read
            }
        let patience = world.chance(0.05) ? TimeAmount.microseconds(Int64(world.pick(50...20_000))) : nil
        let (triesAgain, onlyLooks, wantsNewest) = (world.chance(0.5), world.chance(0.2), world.chance(0.2))
        let place = begin(client, key, action, node)
        let next = wait(client, for: node)
        let written: (Store.Written) -> Void = { [self] outcome in
            end(place, key, outcome)
            if case .unavailable = outcome, case .put(let number) = action, triesAgain {
                failed[client] = (key, number)
            }
            next()
        }
        ask(node) { [self] store, done in
            switch action {
            case .put(let number), .create(let number):
                let isNew = action == .create(number)
                store.put(
                    key, number, isNew: isNew, patience: patience, onETag: { [self] in numbers[$0] = number }
                ) { outcome in
                    done { written(outcome) }
                }
            case .delete: store.delete(key) { outcome in done { written(outcome) } }
            case .post(let type): store.post(key, type) { outcome in done { written(outcome) } }
            case .copy: preconditionFailure("a copy has two objects")
            case .read:
                let read: (Store.Found) -> Void = { found in
                    done { [self] in
                        end(place, key, found)
                        next()
                    }
                }
                if onlyLooks { return store.look(at: key, numbers: { [self] in numbers[$0] }, read) }
                store.get(key, newest: wantsNewest, read)
            }
        }
    }

    /// One of those that clients meet at just now.
    private func keyOfNow() -> Key {
        let key = world.pick(keys)
        guard shape.movesOn else { return key }
        let alike = keys.filter { $0.isEventual == key.isEventual }
        return alike[Int((endOfLoad - world.now) * UInt64(alike.count) / (UInt64(shape.seconds) * Self.second + 1))]
    }

    /// The node reads one object, and writes what it has to another.
    private func copy(_ client: Int, _ key: Key, to other: Key, _ node: SimulatedNode) {
        let type = number
        let read = begin(client, key, .read, node)
        let next = wait(client, for: node)
        ask(node) { [self] store, done in
            var sources: [BodySource] = []
            store.get(key, newest: true, onSources: { if self.shape.sharesBodies { sources = $0 } }) { [self] found in
                done { [self] in end(read, key, found) }
                guard case .register(let register) = found, register != .absent else { return done(next) }
                let place = begin(client, other, .copy(body: register.body, type: type), node)
                store.put(other, register.body, type: type, sharing: sources, onETag: beforeRecord(of: register.body, from: node)) {
                    [self] outcome in
                    done { [self] in
                        end(place, other, outcome)
                        next()
                    }
                }
            }
        }
    }

    /// What had no answer is sent once more. For the history that is a copy: a body that was there before, with a type of its own.
    private func upload(_ client: Int, again body: Int, to key: Key, _ node: SimulatedNode) {
        let type = number
        let place = begin(client, key, .copy(body: body, type: type), node)
        let next = wait(client, for: node)
        ask(node) { store, done in
            store.put(key, body, type: type, onETag: { [self] in numbers[$0] = body }) { outcome in
                done { [self] in
                    end(place, key, outcome)
                    next()
                }
            }
        }
    }

    /// The client does nothing else until what this returns is called, or its connection breaks with the node.
    func wait(_ client: Int, for node: SimulatedNode) -> () -> Void {
        var isOver = false
        underWay += 1
        let next = { [self] in
            guard !isOver else { return }
            isOver = true
            underWay -= 1
            decide(client)
        }
        if let life = node.running?.life { watch(life, then: next) }
        return next
    }

    /// Clients of a process that ends hear of that.
    private func watch(_ life: Life, then next: @escaping () -> Void) {
        world.after(200_000_000, in: outside) { [self] in
            if life.isOver { next() } else if underWay > 0 { watch(life, then: next) }
        }
    }

    /// Which replicas have what, as part of the timeline. To look may find damage before anybody else does, and change what happens.
    private func addReplicas(of key: Key) {
        guard timeline.isHeard, shape.rotten == nil else { return }
        let hash = key.hash(rings.hasher)
        let held = nodes.map { "\($0.number): \($0.held(ObjectKey(policy: key.policy, hash: hash)))" }
        let places = rings.objects[Int(key.policy)].devices(of: hash).map { $0 + 1 }
        timeline.add("  \(key) of \(places) is at \(held.joined(separator: "; "))")
    }

    func begin(_ client: Int, _ key: Key, _ action: Step.Action, _ node: SimulatedNode) -> Int {
        objects[key.number].append(Step(client: client, node: node.number, action: action, began: world.now))
        timeline.add("client \(client): \(action) of \(key) at node \(node.number)")
        return objects[key.number].count - 1
    }

    func end(_ place: Int, _ key: Key, _ outcome: Store.Written) {
        let step = objects[key.number][place]
        timeline.add("client \(step.client): \(step.action) of \(key): \(outcome)")
        checkTime(step, key.description)
        addReplicas(of: key)
        switch outcome {
        case .done:
            objects[key.number][place].ended = world.now
            checkDurability(of: key)
        case .missing:
            objects[key.number][place].ended = world.now
            objects[key.number][place].found = .absent
        case .exists:
            objects[key.number][place].ended = world.now
            objects[key.number][place].isRefused = true
        case .unavailable(let reason):
            // Where consistency is eventual, two replicas that can be reached may have different bodies, and the new metadata is for one of them.
            guard !(key.isEventual && step.isPost) else { break }
            refused("\(step.action) of \(key)", at: step.node, began: step.began, reason)
        case .abandoned: break
        }
    }

    func end(_ place: Int, _ key: Key, _ found: Store.Found) {
        let step = objects[key.number][place]
        timeline.add("client \(step.client): read of \(key): \(found)")
        checkTime(step, key.description)
        addReplicas(of: key)
        switch found {
        case .register(let register):
            objects[key.number][place].ended = world.now
            objects[key.number][place].found = register
        case .unavailable(let reason):
            // The connection was cut, and the other replicas have gone on to another body by then: nobody has the rest any more.
            let isReplaced = objects[key.number].contains { $0.action != .read && ($0.ended ?? .max) > step.began }
            guard reason != Store.brokenOff || !isReplaced else { break }
            refused("a read of \(key)", at: step.node, began: step.began, reason)
        case .damaged(let what): fail("\(key) is read as something that nobody wrote: \(what)")
        }
    }

    private func list(_ client: Int, _ node: SimulatedNode) {
        let began = world.now
        let isEventual = shape.eventualKeys > 0 && world.chance(0.2)
        let page = Page.some(of: keys.filter { $0.isEventual == isEventual }, isEventual: isEventual, in: world)
        timeline.add("client \(client): listing at node \(node.number): \(page)")
        ask(node) { store, done in
            store.list(page) { lines in
                done { [self] in
                    if lines == nil { refused("a listing", at: node.number, began: began, "no answer") }
                    note(lines, of: page, client, began)
                }
            }
        }
        decide(client)
    }

    func note(
        _ lines: [[UInt8]: Page.Line]?, of page: Page, _ client: Int, _ began: UInt64
    ) {
        guard let lines else { return timeline.add("client \(client): no listing") }
        for key in keys where key.isEventual == page.isEventual {
            let line = lines[key.name]
            let tells = page.tells(of: key.name, lines.keys)
            if line != nil, !tells { fail("a listing of \(page) shows \(key)") }
            guard tells else { continue }
            let found: Register =
                switch line {
                case .object(let etag, let type): Register(body: numbers[etag] ?? -1, type: type)
                case .subdirectory: .present
                case nil: .absent
                }
            if line != nil, (found == .present) != page.collapses(key.name) {
                fail("a listing of \(page) has the wrong kind of line for \(key)")
            }
            timeline.add("client \(client): the listing has \(key): \(found)")
            listing[key.number].append(
                Step(client: client, action: .read, began: began, ended: world.now, found: found))
        }
    }
}
