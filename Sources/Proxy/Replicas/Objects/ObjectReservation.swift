import NIOCore
import Ring
import StorageWire

/// Gives a conditional write an object to itself: a majority of its replicas takes nothing else until that write has come or is given up.
///
/// Bound to its event loop. Two that want the same object may each get some of the replicas; both let go then, and try again after different pauses.
package final class ObjectReservation: DeadlineQueue.Entry {
    struct Held {
        /// Indices of the replicas that wait for the write.
        var replicas: Set<Int>
        /// Those that could not be asked.
        var failed: Set<Int>
        /// Whether one has neither failed for good nor been reserved.
        var omitsLiveReplica: Bool
        /// The time of the write to come, above everything that those replicas have.
        var timestamp: Timestamp
        /// The newest version that a majority may have; nil when there is no object. What fewer have was neither acknowledged nor shown to anybody, and is
        /// replaced.
        var object: ObjectReply?
        /// The last change that any of those replicas has, also if it is a deletion.
        var lastChange: Timestamp
        /// Whether one of them has a later body or deletion than `object`, which new metadata would not replace.
        var isOutranked: Bool
        /// Set if far replicas have yet to reply.
        var far: FarReservations?
        /// Whether `object` meets the reservation's `condition`. If not, nothing may be written.
        var meetsCondition: Bool

        /// The primaries that are neither reserved nor known to have failed.
        func leftOut(of target: ObjectTarget) -> Set<Int> {
            Set(target.primaries.indices).subtracting(replicas).subtracting(failed).subtracting(far?.failed ?? [])
        }
    }

    enum Outcome {
        case held(Held)
        case unavailable(StorageFailure)
    }

    /// In `ReservationQueues`.
    private enum Place { case outside, waiting, first }

    private typealias Finding = (index: Int, version: ReadQuorum.Version, object: ObjectReply?)

    private let loop: ReplicaLoop
    private let target: ObjectTarget
    /// What the write to come is a repetition of; nil: it is a new one.
    private let repeated: Timestamp?
    private var completion: ((Outcome) -> Void)?
    private var fanOut: FanOut?
    private var timestamp = Timestamp.never
    private var replicas: Set<Int> = []
    private var failed: Set<Int> = []
    private var awaited: Set<Int> = []
    /// How many have failed for another reason than being busy.
    private var lasting = 0
    private var found: [Finding] = []
    /// Set while the reserved replicas make their reservations durable: what they have, and the far replicas.
    private var persisting: (found: [Finding], far: FarReservations?)?
    /// Replicas that could not make their reservation durable. Later attempts wait for the others instead.
    private var excluded: Set<Int> = []
    /// What the next attempt has to be above.
    private var floor = Timestamp.never
    private var isContested = false
    /// Nobody waits any longer for those that would not be needed.
    private var isLate = false
    private var attempt = 0
    private var attemptStart = NIODeadline.distantFuture
    private var renewals = 0
    private var place = Place.outside
    private var lastFailure = StorageFailure(.unreachable)
    private let lastChance: NIODeadline
    /// To be set before the write is sent. It may then still be on its way to a replica, which would refuse it without its reservation: that one gives it up by itself, and keeps in mind
    /// that others may have it.
    var isWritten = false
    /// What the object must be like for the write to be sent. A reservation that fails it is not made durable.
    private let condition: ((ObjectReply?) -> Bool)?
    /// Whether far replicas are waited for too.
    private let needsAllReplicas: Bool
    /// Whether it queues behind its rivals. An operation that reserves the object several times must not: a rival
    /// would change the object between any two of its steps.
    private let takesTurns: Bool

    private static let patience = TimeAmount.seconds(5)
    /// A replica gives its reservation up after 3 s, also while another one's disk pauses. An attempt that has taken
    /// half of that is repeated, so that the write has the other half.
    private static let maxAttemptTime = TimeAmount.milliseconds(1500)
    private static let maxRenewals = 2
    /// The next in the queue waits at most this long for the holder's `release`.
    private static let maxTurn = TimeAmount.milliseconds(50)

    /// - Parameter repeated: what is written again in another form: the write comes right above it, in the same tick, so that clients see no other time. Any write in between
    ///   ends it (`.busy`).
    init(
        _ loop: ReplicaLoop, target: ObjectTarget, after repeated: Timestamp?,
        condition: ((ObjectReply?) -> Bool)?, needsAllReplicas: Bool,
        completion: @escaping (Outcome) -> Void
    ) {
        self.loop = loop
        self.target = target
        self.repeated = repeated
        self.condition = condition
        self.needsAllReplicas = needsAllReplicas
        takesTurns = condition != nil
        self.completion = completion
        lastChance = loop.eventLoop.now + Self.patience
    }

    func start() {
        if takesTurns, loop.reservations.hasQueue(for: target.hash) { joinQueue() } else { askReplicas() }
    }

    private func askReplicas() {
        timestamp = repeated.map { max($0, floor).next } ?? loop.timestamps.next(after: floor)
        if let repeated, timestamp.ticks != repeated.ticks {
            timestamp = .never
            return finish(.unavailable(StorageFailure(.busy, "another write came first")))
        }
        attemptStart = loop.eventLoop.now
        failed = excluded
        lasting = excluded.count
        persisting = nil
        beginRound(Set(target.primaries.indices).subtracting(excluded))
    }

    private func beginRound(_ asked: Set<Int>) {
        replicas = []
        awaited = asked
        found = []
        isContested = false
        isLate = false
        loop.watch(self, for: loop.objectTimes.patience)
        fanOut?.end()
        let fanOut = FanOut(loop) { [unowned self] reply, index in receive(reply, from: index) }
        self.fanOut = fanOut
        ask(fanOut, isHeld: true, only: asked)
    }

    package override func expired() {
        isLate = true
        if completion != nil { decide() } else { passTurn() }
    }

    /// The write has come to its end, or will not come.
    func release() {
        completion = nil
        releaseReplicas()
        passTurn()
    }

    private func releaseReplicas() {
        loop.unwatch(self)
        fanOut?.end()
        fanOut = nil
        guard timestamp != .never, !isWritten else { return }
        let farewell = FanOut(loop) { _, _ in }
        ask(farewell, isHeld: false)
        farewell.detach()
    }

    private func ask(_ fanOut: FanOut, isHeld: Bool, only asked: Set<Int>? = nil) {
        // Replies may come at once, and begin the next round.
        let persists = isHeld && persisting != nil
        for index in target.primaries.indices where asked?.contains(index) ?? true {
            let message = ReserveObject(
                address: target.address(index), timestamp: timestamp, isHeld: isHeld, persists: persists,
                stamp: isHeld && !persists ? target.stamp : nil)
            fanOut.ask(
                .reserveObject(message), device: target.primaries[index], index: index,
                timeout: loop.limits.readTimeout)
        }
    }

    private func receive(_ reply: StorageReply, from index: Int) {
        guard completion != nil else { return }
        awaited.remove(index)
        switch reply {
        case .accepted: holdAgain(index)
        case .absent: hold(index, .absent, nil)
        case .tombstone(let timestamp): hold(index, .tombstone(timestamp), nil)
        case .object(let object): hold(index, object.version, object)
        case .superseded(let newer), .conditionFailed(let newer):
            floor = max(floor, newer)
            isContested = true
        case .failed(let failure) where failure.reason == .closed: return finish(.unavailable(failure))
        case .failed(let failure):
            lastFailure = failure
            if failure.reason != .busy { lasting += 1 }
            if persisting != nil { excluded.insert(index) }
            failed.insert(index)
        default: failed.insert(index)
        }
        decide()
    }

    private func hold(_ index: Int, _ version: ReadQuorum.Version, _ object: ObjectReply?) {
        replicas.insert(index)
        found.append((index, version, object))
    }

    private func holdAgain(_ index: Int) {
        guard let finding = persisting?.found.first(where: { $0.index == index }) else { return }
        hold(index, finding.version, finding.object)
    }

    private var quorum: Quorum { Quorum(replicas: target.primaries.count) }

    private var newest: ObjectReply? { counted?.object }

    /// The newest version that a majority may have.
    private var counted: Finding? {
        let count = target.primaries.count
        return found.sorted { $1.version < $0.version }.enumerated().first { place, _ in
            // Half of an even number may have been a majority before a replica was added.
            place + 1 + count - found.count >= quorum.witnesses
        }?.element
    }

    /// Whether a replica may have a version that the condition ignores. If this write then failed, and a reserved
    /// replica restarted, reads could return that version before this write replaces it.
    private var mayIgnoreVersion: Bool {
        guard replicas.count == target.primaries.count, let counted else { return true }
        return found.contains { counted.version < $0.version }
    }

    private var isOutranked: Bool {
        guard let counted = newest?.version else { return false }
        return found.contains { counted < $0.version && !$0.version.hasBody(of: counted) }
    }

    private func decide() {
        let count = target.primaries.count
        if quorum.isMajority(replicas.count) {
            // Each further one may take the place of one that fails at the write itself.
            let far = awaited.isEmpty || persisting != nil ? nil : farReservations()
            guard awaited.isEmpty || isLate || far != nil else { return }
            if replicas.count > 1, renewals < Self.maxRenewals, loop.eventLoop.now - attemptStart > Self.maxAttemptTime
            {
                renewals += 1
                return tryAgain()
            }
            if let far { fanOut.take()?.detach { far.receive($0, from: $1) } }
            let meetsCondition = condition?(newest) ?? true
            if meetsCondition, persisting == nil, mayIgnoreVersion || target.guards.contains(.durableReservations) {
                persisting = (found, far)
                return beginRound(replicas)
            }
            let held = Held(
                replicas: replicas, failed: failed, omitsLiveReplica: replicas.count + lasting < count,
                timestamp: timestamp, object: newest, lastChange: found.map(\.version.timestamp).max() ?? .never,
                isOutranked: isOutranked, far: persisting?.far, meetsCondition: meetsCondition)
            return finish(.held(held))
        }
        // Two rivals with one replica each would both wait for a third that hangs.
        let isSplit = isContested && isLate && !replicas.isEmpty && loop.eventLoop.now < lastChance
        guard isSplit || !quorum.isMajority(replicas.count + awaited.count) else { return }
        let hasOthers = persisting != nil && quorum.isMajority(count - max(lasting, excluded.count))
        guard isContested || hasOthers else { return finish(.unavailable(lastFailure)) }
        if loop.eventLoop.now < lastChance { tryAgain() } else { giveUp() }
    }

    /// Returns the awaited replicas if all are far, and if they cannot change what the near majority agrees on.
    private func farReservations() -> FarReservations? {
        let hasNearMajority = loop.cluster.hasNearQuorum(quorum.majority, of: target.primaries) { index in
            replicas.contains(index) ? .replied : awaited.contains(index) ? .awaited : .failed
        }
        guard hasNearMajority, let version = found.first?.version, found.allSatisfy({ $0.version == version }),
            !needsAllReplicas
        else { return nil }
        return FarReservations(awaited.sorted(), version: version)
    }

    private func tryAgain() {
        releaseReplicas()
        if takesTurns, place == .outside { joinQueue() }
        guard place != .waiting else { return }
        attempt += 1
        // What tells proxies apart tells their pauses apart.
        let pause = 2 + Int64(timestamp.rawValue % 13) * Int64(min(attempt, 4))
        loop.eventLoop.assumeIsolated().scheduleTask(in: .milliseconds(pause)) { [self] in
            if completion != nil { askReplicas() }
        }
    }

    private func joinQueue() {
        place = loop.reservations.hasQueue(for: target.hash) ? .waiting : .first
        loop.reservations.append(self, for: target.hash)
    }

    private func passTurn() {
        guard place == .first else { return }
        place = .outside
        guard let next = loop.reservations.advance(for: target.hash) else { return }
        next.place = .first
        loop.eventLoop.assumeIsolated().execute { next.takeTurn() }
    }

    private func takeTurn() {
        guard completion != nil else { return passTurn() }
        if loop.eventLoop.now < lastChance { askReplicas() } else { giveUp() }
    }

    private func giveUp() {
        finish(.unavailable(StorageFailure(lastFailure.reason, "other conditional writes kept the object reserved")))
    }

    private func finish(_ outcome: Outcome) {
        loop.unwatch(self)
        if case .held = outcome, place == .first { loop.watch(self, for: Self.maxTurn) } else { passTurn() }
        let completion = completion
        self.completion = nil
        completion?(outcome)
    }
}
