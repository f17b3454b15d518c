import StorageWire

/// Lets the name of an object lead nowhere in a container that keeps versions, and loses none.
///
/// The object is reserved while it is looked at and deleted, so that nothing comes in between. What lies under the name without being a version becomes one first.
/// Keeps itself until it is done. Bound to its event loop.
final class NameRemoval {
    private let loop: ProxyLoop
    private let target: ObjectTarget
    private let version: VersionID?
    /// Is given the version that the name leads to now.
    private let completion: (StorageFailure?, VersionID?) -> Void
    /// When what has become a version was written.
    private var kept = Timestamp.never
    private var attempts = 0
    private var matchesNull = false
    private var reservation: ObjectReservation?
    private var held: ObjectReservation.Held?

    private init(
        _ loop: ProxyLoop, _ target: ObjectTarget, _ version: VersionID?,
        completion: @escaping (StorageFailure?, VersionID?) -> Void
    ) {
        self.loop = loop
        self.target = target
        self.version = version
        self.completion = completion
    }

    /// - Parameter version: the name stays if it leads to anything else; `nil`: it goes in any case.
    /// - Parameter orHolds: whether `version` may also be the `NullVersion` that is stored under the name.
    static func run(
        _ loop: ProxyLoop, _ target: ObjectTarget, ifLeadsTo version: VersionID?, orHolds: Bool = false,
        completion: @escaping (StorageFailure?, VersionID?) -> Void
    ) {
        let removal = NameRemoval(loop, target, version, completion: completion)
        removal.matchesNull = orHolds
        removal.look()
    }

    private func look() {
        attempts += 1
        guard attempts <= loop.limits.maximumWriteRounds else {
            return completion(StorageFailure(.busy, "the object changes all the time"), nil)
        }
        // Where consistency is eventual nobody can tell who was first.
        guard !target.isEventual else {
            return ObjectRemoval.find(loop, target) { [self] found in
                switch found {
                case .unavailable(let failure): completion(failure, nil)
                case .missing: decide(nil, nil)
                case .found(let reply, let object): decide(reply, object)
                }
            }
        }
        let reservation = ObjectReservation(loop, target: target) { [self] outcome in
            switch outcome {
            case .unavailable(let failure): end(failure, nil)
            case .held(let held):
                self.held = held
                decide(held.object, held.object.flatMap { ObjectHead(live: $0, loop) })
            }
        }
        self.reservation = reservation
        reservation.start()
    }

    private func decide(_ reply: ObjectReply?, _ object: ObjectHead?) {
        let current = object?.currentVersion
        let null = matchesNull && current == nil ? reply.map { VersionID(nullAt: $0.dataTimestamp) } : nil
        if let version, current ?? null != version { return end(nil, current) }
        if let reply, object != nil, current == nil, kept != reply.timestamp { return keep() }
        func removed(_ outcome: ObjectChanges.Outcome) {
            switch outcome {
            case .stored: end(nil, nil)
            case .unavailable(let failure): end(failure, nil)
            case .missing:
                release()
                look()
            }
        }
        if let held {
            reservation?.isWritten = true
            ObjectChanges.delete(loop, target, held: held, completion: removed)
        } else {
            ObjectChanges.delete(loop, target, completion: removed)
        }
    }

    private func release() {
        reservation?.release()
        reservation = nil
        held = nil
    }

    private func end(_ failure: StorageFailure?, _ current: VersionID?) {
        release()
        completion(failure, current)
    }

    private func keep() {
        release()
        ObjectTransfer.keep(loop, target) { [self] outcome in
            switch outcome {
            case .unavailable(let failure): completion(failure, nil)
            case .kept(let timestamp):
                kept = timestamp ?? .never
                look()
            }
        }
    }
}
