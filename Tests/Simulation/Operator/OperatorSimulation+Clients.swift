import DeviceLog
import Proxy
import Ring
import Storage
import StorageWire

/// Clients that write, read and delete, each its own objects.
extension OperatorSimulation {
    var containers: [[UInt8]] { keys.prefix(4).map(\.container) }

    /// Has a node's proxy do something. `then` gets `nil` if the node ends first.
    func ask<Outcome>(
        _ node: SimulatedNode, _ action: @escaping (Store, @escaping (Outcome) -> Void) -> Void,
        then: @escaping (Outcome?) -> Void
    ) {
        guard let running = node.running, let proxy = running.proxy else { return then(nil) }
        var isOver = false
        func end(_ outcome: Outcome?) {
            guard !isOver else { return }
            isOver = true
            busyClients -= 1
            then(outcome)
        }
        func watch() {
            world.after(Self.second / 5, in: outside) {
                if running.life.isOver { end(nil) } else if !isOver { watch() }
            }
        }
        busyClients += 1
        steps += 1
        watch()
        world.after(world.microseconds(20...500), in: running.life, on: running.loop) { [self] in
            action(Store(proxy: proxy)) { [self] outcome in world.after(1_000, in: outside) { end(outcome) } }
        }
    }

    /// The same, and waits.
    func call<Outcome>(_ node: SimulatedNode, _ action: @escaping (Store, @escaping (Outcome) -> Void) -> Void)
        -> Outcome?
    {
        var result: Outcome??
        ask(node, action) { result = .some($0) }
        for _ in 0..<3_000 where result == nil { world.run(until: world.now + Self.second / 100) }
        return result ?? nil
    }

    func createContainers() throws {
        for container in containers {
            let outcome = call(world.pick(nodes)) { $0.make(container, 1, $1) }
            guard outcome == .done else {
                throw Simulation.Failure(description: "a container cannot be created: \(String(describing: outcome))")
            }
        }
    }

    /// The number of a body that is stored in one piece.
    func nextBody() -> Int {
        repeat { counter += 1 } while Store.isSegmented(counter)
        return counter
    }

    func act(_ client: Int) {
        world.after(world.microseconds(100...400_000), in: outside) { [self] in
            guard isLoading else { return }
            let ready = nodes.filter { $0.running?.proxy != nil }
            guard !ready.isEmpty else { return act(client) }
            let (node, key) = (world.pick(ready), world.pick(keys.filter { $0.number % 3 == client }))
            let next = { [self] in act(client) }
            switch world.pick(0..<10) {
            case ..<3: write(key, nextBody(), at: node, then: next)
            case ..<5: write(key, nextBody(), isNew: true, at: node, then: next)
            case ..<6: write(key, 0, at: node, then: next)
            default: read(key, at: node, then: next)
            }
        }
    }

    /// - Parameter body: 0 deletes.
    private func write(_ key: Key, _ body: Int, isNew: Bool = false, at node: SimulatedNode, then: @escaping () -> Void)
    {
        let (began, wasUnknown) = (world.now, ledger.isUnknown(key, body))
        ledger.begin(key, writing: body)
        ask(node) { [self] (store, done: @escaping (Store.Written) -> Void) in
            if body == 0 { return store.delete(key, done) }
            store.put(key, body, isNew: isNew, onETag: { [self] in bodies[$0] = body }, done)
        } then: { [self] outcome in
            timeline.add(
                "\(isNew ? "create" : "write") \(body) to \(key) at \(node.name): \(String(describing: outcome))")
            switch outcome {
            case .done?:
                if isNew { observe(key, 0) }
                ledger.acknowledge(key, body, began: began)
            case .missing?:
                ledger.refuse(key, body, wasUnknown: wasUnknown)
                observe(key, 0)
                // It may have left a tombstone.
                ledger.begin(key, writing: 0)
            case .exists?: ledger.refuse(key, body, wasUnknown: wasUnknown)
            case .unavailable?, .abandoned?, nil:
                unknown += 1
                if isCalm {
                    fail("a write of \(key) has failed, although a quorum works: \(String(describing: outcome))")
                }
            }
            then()
        }
    }

    private func read(_ key: Key, at node: SimulatedNode, then: @escaping () -> Void) {
        ask(node) {
            $0.get(key, newest: false, $1)
        } then: { [self] (found: Store.Found?) in
            timeline.add("read \(key) at \(node.name): \(String(describing: found))")
            switch found {
            case .register(let register)?: observe(key, register.body)
            case .damaged(let what)?: fail("\(key) is read as something that nobody wrote: \(what)")
            case .unavailable?, nil:
                if isCalm { fail("a read of \(key) has failed, although a quorum works: \(String(describing: found))") }
            }
            then()
        }
    }

    /// After more deaths than a quorum tolerates, a surviving copy may be found only when the cluster has settled.
    func observe(_ key: Key, _ body: Int, isFinal: Bool = false) {
        guard isFinal || deaths < replicas / 2 + 1 else { return }
        if replicas == 1 || hasGivenUpDisk || deaths > 0 {
            ledger.damagedRecords += flippedBits
            flippedBits = 0
        }
        guard let mistake = ledger.observe(key, body, at: world.now) else { return }
        traceCopies(of: key)
        fail(mistake)
    }

    /// Adds what the devices have of an object and of its row to the trace.
    func traceCopies(of key: Key) {
        let object = ObjectKey(policy: 0, hash: key.hash(rings.hasher))
        let places = [rings.before, rings].compactMap { $0?.objects[0].devices(of: object.hash) }
        timeline.add("\(key) of \(places) is at \(nodes.map { "\($0.devices): \($0.held(object))" })")
        let table = TableKey(kind: .container, hash: rings.hasher.hash(account: Key.account, container: key.container))
        let rows = nodes.flatMap { $0.running?.order ?? [] }.compactMap { device, log in
            (try? log.row(table, name: key.name)).map {
                "\(device): \($0.deleted ? "deleted" : "live") \($0.timestamp)"
            }
        }
        timeline.add("its row of \(rings.container.devices(of: table.hash)) is at \(rows)")
    }
}
