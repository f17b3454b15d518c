import ClusterMap
import DeviceLog
import NIOCore
import ObjectServer
import Proxy
import Ring
import Storage
import StorageWire

/// After the faults: the operator follows `doctor`'s advice, and then everything that has a copy must be served.
extension OperatorSimulation {
    func recover() throws {
        var problem: String?
        // A read can be the first to find damage.
        for _ in 0..<3 {
            try waitUntilSettled(seconds: 300, meanwhile: followAdvice)
            try followAdvice()
            try repairListings()
            // Rows may still be on their way.
            run(seconds: 12)
            problem = firstProblem()
            if problem == nil || failure != nil { return }
            timeline.add("after the advice: \(problem ?? "")")
        }
        fail("after doctor's advice, \(problem ?? "")")
    }

    private func followAdvice() throws {
        removeWhatIsDead()
        for node in nodes where node.isReadOnly || node.hasDamagedIndex {
            node.close()
            restart(node, losesPower: false)
        }
        for node in nodes {
            guard let running = node.running, let survey = running.services.handler.lostObjects() else { continue }
            // `ringfort device accept-loss`. It fails while a device does not respond.
            let hasLostObjects = (try? running.loop.run(until: survey))?.isEmpty == false
            for (device, log) in running.order where node.running === running {
                if hasLostObjects, let discard = running.services.handler.discardLostObjects(on: device) {
                    for object in (try? running.loop.run(until: discard)) ?? [] {
                        timeline.add("the loss of \(object.name ?? object.hash.hex) is accepted")
                        needsRepair = true
                    }
                }
                guard log.lostRecords.condition == .unaccepted else { continue }
                timeline.add("the lost records of device \(device) are accepted")
                try log.lostRecords.accept(on: log)
                needsRepair = true
            }
        }
    }

    /// `ringfort bucket repair --all`, if a command or `doctor` has advised it.
    private func repairListings() throws {
        guard let running = nodes[0].running,
            let proxy = try running.loop.run(
                until: running.loop.submit { running.proxy.map { NIOLoopBound($0, eventLoop: running.loop) } })
        else { return }
        let repair = ListingRepair(proxy)
        if deaths > 0 || rottenDevice != nil, !needsRepair {
            try? repair.findLosses {
            } found: { _, _ in
                needsRepair = true
            } missing: { _ in
                needsRepair = true
            }
        }
        guard needsRepair else { return }
        for _ in 0..<12 where statuses.values.flatMap(\.devices).contains(where: { $0.pendingUpdates > 0 }) {
            run(seconds: 1)
        }
        timeline.add("the listings are repaired")
        _ = try repair.run(only: { _ in true }, progress: { _ in })
        // An empty container may be gone.
        try createContainers()
        needsRepair = false
    }

    /// What a client cannot do. A wrong response is a failure at once.
    private func firstProblem() -> String? {
        let node = world.pick(nodes)
        var found: [Int] = []
        // All are read, so that the next advice covers all the damage.
        let outcomes = keys.map { key in call(node) { $0.get(key, newest: true, $1) } }
        for (key, outcome) in zip(keys, outcomes) {
            guard case .register(let register)? = outcome else { return "\(key) is \(String(describing: outcome))" }
            observe(key, register.body, isFinal: true)
            found.append(register.body)
        }
        for container in containers {
            guard let lines = call(node, { $0.list(Page(isEventual: false), in: container, $1) }) ?? nil else {
                return "the container \(String(decoding: container, as: UTF8.self)) cannot be listed"
            }
            for key in keys where key.container == container {
                let listed = if case .object(let etag, _)? = lines[key.name] { bodies[etag] ?? -1 } else { 0 }
                guard listed != found[key.number] else { continue }
                traceCopies(of: key)
                return "\(key) is \(found[key.number]), and listed as \(listed)"
            }
        }
        for _ in 0..<4 {
            let body = nextBody()
            let key = Key(number: 100 + body, isEventual: false, bucket: 100 + body)
            let created = call(node) { $0.make(key.container, 1, $1) }
            let stored = call(node) { $0.put(key, body, isNew: true, onETag: { _ in }, $1) }
            guard created == .done, stored == .done else {
                return "a new container is \(String(describing: created)), and its object \(String(describing: stored))"
            }
        }
        return nil
    }
}
