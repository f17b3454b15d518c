import NIOCore
import StorageWire

/// Destroys a version unless it is locked. It is reserved from the check to the deletion, so no lock comes in between.
///
/// Keeps itself until it is done. Bound to its event loop.
final class VersionRemoval {
    private let loop: ProxyLoop
    private let key: ObjectTarget
    private let id: VersionID?
    private let place: ObjectTarget
    private let isBypassing: Bool
    private let completion: (ObjectRemoval.Outcome) -> Void
    private var reservation: ObjectReservation?
    private var held: ObjectReservation.Held?
    private var began = NIODeadline.distantPast
    private var isAnnounced = false

    /// Well below the time after which replicas drop a reservation.
    private static let renewalAge = TimeAmount.seconds(1)

    /// - Parameter id: `nil` for the null version that is stored under the key itself.
    init(
        _ loop: ProxyLoop, _ key: ObjectTarget, _ id: VersionID?, isBypassing: Bool,
        completion: @escaping (ObjectRemoval.Outcome) -> Void
    ) {
        self.loop = loop
        self.key = key
        self.id = id
        place = id.map { key.version($0) } ?? key
        self.isBypassing = isBypassing
        self.completion = completion
    }

    func start() {
        began = loop.eventLoop.now
        guard !place.isEventual else { return ObjectRemoval.find(loop, place) { [self] in check($0) } }
        reservation?.release()
        reservation = ObjectReservation(loop, target: place) { [self] outcome in
            switch outcome {
            case .unavailable(let failure): end(.unavailable(failure))
            case .held(let held):
                self.held = held
                guard let reply = held.object, let object = ObjectHead(live: reply, loop) else {
                    return check(.missing(.never))
                }
                check(.found(reply, object))
            }
        }
        reservation?.start()
    }

    private func check(_ found: ObjectRemoval.Found) {
        switch found {
        case .unavailable(let failure): end(.unavailable(failure))
        case .missing: unlink(found)
        case .found(_, let object) where id == nil && object.currentVersion != nil: end(.missing())
        case .found(_, let object):
            ObjectRemoval.checkLock(of: object, key, isBypassing, loop) { [self] result in
                switch result {
                case .failure(let failure): end(.unavailable(failure))
                // A refusal would claim that nothing has changed.
                case .success(true): end(isAnnounced ? Self.overtaken : .refused(ObjectRemoval.locked))
                case .success(false): unlink(found)
                }
            }
        }
    }

    /// The key must never point to a version that is gone.
    private func unlink(_ found: ObjectRemoval.Found) {
        guard !isAnnounced else { return delete(found) }
        guard let id else { return announce(found, at: held?.timestamp) }
        NameRemoval.run(loop, key, ifLeadsTo: id) { [self] failure, _ in
            if let failure { end(.unavailable(failure)) } else { announce(found, at: nil) }
        }
    }

    private func announce(_ found: ObjectRemoval.Found, at time: Timestamp?) {
        ObjectRemoval.announce(loop, key, found, version: id, at: time) { [self] failure in
            if let failure { return end(.unavailable(failure)) }
            isAnnounced = true
            if loop.eventLoop.now - began > Self.renewalAge { start() } else { delete(found) }
        }
    }

    private func delete(_ found: ObjectRemoval.Found) {
        guard let held else { return ObjectRemoval.remove(loop, place, found, completion: completion) }
        reservation?.isWritten = true
        ObjectChanges.delete(loop, place, held: held) { [self] outcome in
            switch outcome {
            case .stored(let time): end(found.isThere ? .removed(time) : .missing())
            case .missing: end(Self.overtaken)
            case .unavailable(let failure): end(.unavailable(failure))
            }
        }
    }

    private static var overtaken: ObjectRemoval.Outcome {
        .unavailable(StorageFailure(.busy, "the version changed while it was being deleted"))
    }

    private func end(_ outcome: ObjectRemoval.Outcome) {
        reservation?.release()
        reservation = nil
        completion(outcome)
    }
}
