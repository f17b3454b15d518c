import DeviceLog
import Proxy
import Ring
import Storage

/// What has to hold in the end.
extension Simulation {
    func readAll() throws {
        for node in nodes {
            for key in keys {
                let place = begin(-1, key, .read, node)
                ask(node) { store, done in
                    store.get(key, newest: false) { found in done { [self] in end(place, key, found) } }
                }
            }
            let began = world.now
            for isEventual in [false, true] {
                let page = Page(isEventual: isEventual)
                ask(node) { store, done in
                    store.list(page) { lines in done { [self] in note(lines, of: page, -1, began) } }
                }
            }
            readContainers(at: node)
            runUntilAnswered(seconds: 1)
            for key in keys where objects[key.number].last?.ended == nil {
                fail("\(key) can't be read at node \(node.number) with everything mended")
            }
        }
    }

    func check() throws {
        if let failure { throw failure }
        // One of them may just be writing something down, and the reads may have found a damaged copy, which is about to be replaced.
        for _ in 0..<50 where (try? checkWorkers()) == nil || (try? checkReplicas()) == nil {
            run(until: world.now + Self.second / 7)
        }
        try checkWorkers()
        try checkReplicas()
        try checkSpace()
        if shape.sharesVolume { try checkForPhantomRecords() }
        try checkContainers()
        try checkHousekeeping()
        for key in keys {
            let steps = objects[key.number]
            if key.isEventual { try checkEventual(key, steps) } else { try checkOrder(of: key, steps) }
            let found = steps.last?.found
            let listed = listing[key.number].last?.found
            guard listed == found || mayBeUnlisted(key) else {
                throw Failure(
                    description: "\(key) is \(String(describing: found)), and listed as \(String(describing: listed))")
            }
        }
    }

    /// Whether the listing may say something else of an object than the object's replicas: what a write says that failed.
    ///
    /// It may have been kept by a handoff, which counts where consistency is eventual: from there it comes without a row.
    private func mayBeUnlisted(_ key: Key) -> Bool {
        key.isEventual && objects[key.number].contains { $0.action != .read && $0.isUnknown }
    }

    /// Every object is one register, and listings show what was acknowledged.
    private func checkOrder(of key: Key, _ steps: [Step]) throws {
        // Where clocks differ, what failed may be later than an object that came when nobody could see it: then its condition does not help.
        let steps = steps.map { step in
            guard shape.skew != 0, step.isUnknown, case .create(let body) = step.action else { return step }
            var step = step
            step.action = .put(body)
            return step
        }
        switch Linearizability(steps).verdict() {
        case .explained: break
        case .undecided: undecided += 1
        case .contradiction(let count):
            let shortest = Linearizability.shortest(of: steps).map { "\n    \($0)" }.joined()
            throw Failure(
                description:
                    "\(key): no order of its \(steps.count) steps explains all answers (\(count) could be put in order); nor of these alone:\(shortest)"
            )
        }
        let check = ListingCheck(steps)
        if let wrong = listing[key.number].first(where: { !check.explains($0) }) {
            throw Failure(description: "\(key): no write explains what the listing says: \(wrong)")
        }
    }

    /// Where consistency is eventual: what is read was written, and what all agree on in the end was not replaced by anything acknowledged. Clocks
    /// that differ may decide otherwise, and a POST may miss the newest body.
    private func checkEventual(_ key: Key, _ steps: [Step]) throws {
        for read in steps where read.action == .read {
            guard let body = read.found?.body, body != 0, let end = read.ended else { continue }
            guard !steps.contains(where: { $0.action.body == body && $0.began <= end }) else { continue }
            throw Failure(description: "\(key): nobody has written what is read: \(read)")
        }
        guard shape.skew == 0, var last = steps.last, let found = last.found else { return }
        last.found = Register(body: found.body)
        let writes = steps.filter { !$0.isPost }.map { step in
            guard case .copy(let body, _) = step.action else { return step }
            var step = step
            step.action = .put(body)
            return step
        }
        guard !ListingCheck(writes).explains(last) else { return }
        throw Failure(description: "\(key): what was acknowledged is gone: \(last)")
    }

    /// All that was to be done is done.
    func checkWorkers() throws {
        for node in nodes {
            guard let left = node.leftToDo else { continue }
            throw Failure(description: "node \(node.number) does not come to an end: \(left)")
        }
    }

    /// No disk keeps a body that no object has.
    private func checkSpace() throws {
        let objects = keys.map { ObjectKey(policy: $0.policy, hash: $0.hash(rings.hasher)) }
        for (index, node) in nodes.enumerated() where index != shape.rotten {
            for device in node.devices {
                let (files, used) = try node.bodies(of: objects, on: device)
                guard files != used else { continue }
                throw Failure(description: "device \(device) has \(files) files of bodies, of which \(used) are used")
            }
        }
    }

    func checkReplicas() throws {
        for key in keys { try checkReplicas(of: key) }
        try checkContainerReplicas()
        try checkShards()
        try checkFragments()
        try checkLinks()
    }

    /// All replicas have the same in the end, and nobody else has anything.
    private func checkReplicas(of key: Key) throws {
        let hash = key.hash(rings.hasher)
        let container = try table(of: key.name, account: Key.account, container: key.container)
        let primaries = rings.objects[Int(key.policy)].devices(of: hash)
        let lists = rings.container.devices(of: container)
        var copies: [UInt16: String?] = [:]
        var lines: [UInt16: String?] = [:]
        for node in nodes where !node.isExpected {
            for device in node.devices {
                copies[device] = try node.copy(of: ObjectKey(policy: key.policy, hash: hash), on: device)
                lines[device] = try node.line(key.name, in: container, on: device)
            }
        }
        let isThere = copies.values.contains { $0 != nil }
        guard isThere == lines.values.contains(where: { $0 != nil }) || mayBeUnlisted(key) else {
            throw Failure(description: "\(key) has \(copies) copies, and \(lines) lines in the listing")
        }
        for (what, found, places) in [("copies", copies, primaries), ("lines in the listing", lines, lists)] {
            let own = Set(places.map { found[$0] ?? nil })
            let others = found.filter { $0.value != nil && !places.contains($0.key) }
            guard own.count > 1 || !others.isEmpty else { continue }
            let text = found.sorted { $0.key < $1.key }.map { "device \($0.key): \($0.value ?? "none")" }
            throw Failure(
                description: "\(key): the \(what) differ, which belong on \(places): \(text.joined(separator: "; "))")
        }
    }
}
