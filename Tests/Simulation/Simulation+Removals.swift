import Daemon
import DeviceLog
import NIOCore
import Proxy
import Ring
import Storage
import StorageWire

/// Work for expirer and reaper: objects whose time ends among the faults, and an account that is deleted among them.
extension Simulation {
    /// An object that is written before the first fault, and that no client touches afterwards.
    fileprivate struct Mortal {
        let account: [UInt8]
        let name: [UInt8]
        /// Seconds from the beginning of the run until it expires.
        var life: Int64?

        static let container = Array("m".utf8)
        static let (keptAccount, deletedAccount) = (Array("kept".utf8), Array("deleted".utf8))

        var stays: Bool { account == Self.keptAccount && life ?? .max > Simulation.removalSeconds * 2 }
    }

    /// Further primaries expire an object minutes after the first one, which may have lost its note of it.
    fileprivate static let removalSeconds: Int64 = 900

    private var mortals: [Mortal] {
        [nil, 4, Int64(shape.seconds), 86_400].enumerated().flatMap { number, life in
            [Mortal.keptAccount, Mortal.deletedAccount].map {
                Mortal(account: $0, name: Array("m\(number)".utf8), life: life)
            }
        }
    }

    func prepareRemovals() throws {
        for account in [Mortal.keptAccount, Mortal.deletedAccount] {
            try insist("a container can't be made") { $0.make(Mortal.container, in: account, 1, $1) }
        }
        for mortal in mortals { try insist("an object can't be put") { $0.put(mortal, $1) } }
        world.after(world.microseconds(1...UInt64(shape.seconds) * 1_000_000), in: outside) { [self] in
            timeline.add("an account is deleted")
            ask(world.pick(nodes)) { store, done in store.deleteAccount { _ in done {} } }
        }
    }

    /// What has expired or lost its account leaves all disks and listings, and nothing else does.
    func checkRemovals() throws {
        // The first time may have met a fault.
        try insist("an account can't be deleted") { $0.deleteAccount($1) }
        let end = world.now + UInt64(Self.removalSeconds) * Self.second
        while let wrong = try mortals.compactMap(mistake).first {
            guard world.now < end else { throw Failure(description: "after \(Self.removalSeconds) s \(wrong)") }
            run(seconds: 5)
        }
    }

    private func mistake(_ mortal: Mortal) throws -> String? {
        let hash = rings.hasher.hash(account: mortal.account, container: Mortal.container, object: mortal.name)
        let container = try table(of: mortal.name, account: mortal.account, container: Mortal.container)
        let (primaries, lists) = (rings.objects[0].devices(of: hash), rings.container.devices(of: container))
        for node in nodes {
            for device in node.devices {
                let copy = try node.copy(of: ObjectKey(policy: 0, hash: hash), on: device)
                let line = try node.line(mortal.name, in: container, on: device)
                let (wantsCopy, wantsLine) = (
                    mortal.stays && primaries.contains(device), mortal.stays && lists.contains(device)
                )
                guard (copy != nil) != wantsCopy || (line != nil) != wantsLine else { continue }
                let path = [mortal.account, mortal.name].map { String(decoding: $0, as: UTF8.self) }
                return "device \(device) has of \(path): \(copy ?? "no copy"), \(line ?? "no line")"
            }
        }
        return nil
    }

    /// Asks one node after the other, while nothing is broken, until it is done.
    func insist(_ problem: String, _ action: @escaping (Store, @escaping (Store.Written) -> Void) -> Void) throws {
        var isDone = false
        for node in nodes where !isDone {
            ask(node) { store, done in action(store) { outcome in done { isDone = outcome == .done } } }
            runUntilAnswered(seconds: 2)
        }
        guard isDone else { throw Failure(description: problem) }
    }
}

extension Store {
    fileprivate func put(_ mortal: Simulation.Mortal, _ completion: @escaping (Written) -> Void) {
        guard
            let target = ObjectTarget(
                cluster: proxy.cluster, policy: 0, account: mortal.account, container: Simulation.Mortal.container,
                object: mortal.name)
        else { return completion(.missing) }
        let end = mortal.life.map { Int64(SimulatedNode.epoch / WallClock.ticksPerSecond) + $0 }
        put(target, mortal.name, [], deleteAt: end ?? 0, isNew: false, onETag: { _ in }, completion)
    }

    fileprivate func deleteAccount(_ completion: @escaping (Written) -> Void) {
        run(completion, failed: Written.unavailable) {
            let account = TableTarget(cluster: proxy.cluster, account: Simulation.Mortal.deletedAccount)
            let change = try await proxy.replicas.delete(account)
            return change.timestamp == nil ? .unavailable("\(change)") : .done
        }
    }
}
