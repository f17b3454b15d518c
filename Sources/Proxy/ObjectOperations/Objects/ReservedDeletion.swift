import S3Protocol
import StorageWire

/// Deletes what is under a name while that is reserved, so that it is what was looked at; a bucket with versions gets a mark.
///
/// Keeps itself until it is done. Bound to its event loop.
final class ReservedDeletion {
    typealias Condition = (ObjectHead, ObjectReply) -> Bool

    enum Outcome {
        case removed(mark: VersionID?)
        /// There is nothing that a condition could be true of.
        case missing
        case refused(S3Error)
        case unavailable(StorageFailure)
    }

    private let loop: ProxyLoop
    private let target: ObjectTarget
    private let condition: Condition?
    /// Whether only what is no version is meant, which goes for good.
    private let isUnversioned: Bool
    private let isBypassing: Bool
    private let completion: (Outcome) -> Void
    private var reservation: ObjectReservation?
    /// When what has become a version was written.
    private var kept: Timestamp?

    init(
        _ loop: ProxyLoop, _ target: ObjectTarget, if condition: Condition?, isUnversioned: Bool,
        isBypassing: Bool, completion: @escaping (Outcome) -> Void
    ) {
        self.loop = loop
        self.target = target
        self.condition = condition
        self.isUnversioned = isUnversioned
        self.isBypassing = isBypassing
        self.completion = completion
    }

    func start() {
        reservation = ObjectReservation(loop, target: target) { [self] outcome in
            switch outcome {
            case .unavailable(let failure): end(.unavailable(failure))
            case .held(let held): decide(held)
            }
        }
        reservation?.start()
    }

    private func decide(_ held: ObjectReservation.Held) {
        guard let reply = held.object, let object = ObjectHead(live: reply, loop),
            !isUnversioned || object.currentVersion == nil
        else {
            let wantsMark = condition == nil && !isUnversioned && target.isSuspended
            return wantsMark ? mark(VersionID(nullAt: held.timestamp), held) : end(.missing)
        }
        guard condition?(object, reply) ?? true else { return end(.refused(S3Error(.preconditionFailed))) }
        if !isUnversioned, target.versioning == .kept {
            guard object.currentVersion != nil || kept == reply.timestamp else { return keep() }
            return target.newMarkerID(loop, at: held.timestamp, over: object.currentVersion) { [self] result in
                switch result {
                case .failure(let failure): end(.unavailable(failure))
                case .success(let id): mark(id, held)
                }
            }
        }
        ObjectRemoval.checkLock(of: object, target, isBypassing, loop) { [self] result in
            switch result {
            case .failure(let failure): end(.unavailable(failure))
            case .success(true): end(.refused(S3Error(.accessDenied)))
            case .success(false): destroy(reply, object, held)
            }
        }
    }

    private func destroy(_ reply: ObjectReply, _ object: ObjectHead, _ held: ObjectReservation.Held) {
        if !isUnversioned, target.isSuspended { return mark(VersionID(nullAt: held.timestamp), held) }
        ObjectRemoval.announce(loop, target, .found(reply, object), at: held.timestamp) { [self] failure in
            if let failure { end(.unavailable(failure)) } else { remove(held, mark: nil) }
        }
    }

    private func keep() {
        guard kept == nil else { return end(.refused(S3Error(.conditionalRequestConflict))) }
        release()
        ObjectTransfer.keep(loop, target) { [self] outcome in
            switch outcome {
            case .unavailable(let failure): end(.unavailable(failure))
            case .kept(let timestamp):
                kept = timestamp ?? .never
                start()
            }
        }
    }

    private func mark(_ id: VersionID, _ held: ObjectReservation.Held) {
        DeletionMark.write(loop, target.version(id)) { [self] failure in
            if let failure { end(.unavailable(failure)) } else { remove(held, mark: id) }
        }
    }

    private func remove(_ held: ObjectReservation.Held, mark: VersionID?) {
        reservation?.isWritten = true
        ObjectChanges.delete(loop, target, held: held) { [self] outcome in
            release()
            let conflict = Outcome.refused(S3Error(.conditionalRequestConflict))
            switch (outcome, mark) {
            case (.unavailable(let failure), _): end(.unavailable(failure))
            case (.missing, nil): end(conflict)
            case (.missing, let id?): ObjectChanges.delete(loop, target.version(id)) { [self] _ in end(conflict) }
            case (.stored, nil): removeCopy(of: held.object)
            case (.stored, let id?):
                DeletionMark.finish(loop, target, id) { [self] in end($0.map { .unavailable($0) } ?? .removed(mark: id))
                }
            }
        }
    }

    /// Whoever was about to replace the object may have made a version of it already.
    private func removeCopy(of object: ObjectReply?) {
        guard let object, target.versioning == .kept else { return end(.removed(mark: nil)) }
        let id = VersionID(nullAt: object.dataTimestamp)
        ObjectChanges.delete(loop, target.version(id)) { [self] outcome in
            if case .unavailable(let failure) = outcome { return end(.unavailable(failure)) }
            target.queueDeletion(of: id, loop) { [self] in end($0.map { .unavailable($0) } ?? .removed(mark: nil)) }
        }
    }

    private func release() {
        reservation?.release()
        reservation = nil
    }

    private func end(_ outcome: Outcome) {
        release()
        completion(outcome)
    }
}
