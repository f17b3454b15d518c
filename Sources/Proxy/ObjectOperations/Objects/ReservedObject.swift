import NIOCore
import StorageWire

/// An object that is reserved for one write, and what it holds meanwhile. The write or `release` ends the reservation.
///
/// Where consistency is eventual, the object is only read. Bound to its event loop.
final class ReservedObject {
    private let loop: ProxyLoop
    let target: ObjectTarget
    /// `nil` if nothing is stored. An object that has expired still has one.
    private(set) var reply: ObjectReply?
    /// `nil` also if it has expired.
    private(set) var object: ObjectHead?
    /// Of the write to come.
    private(set) var timestamp = Timestamp.never
    private var reservation: ObjectReservation?
    private var held: ObjectReservation.Held?

    private init(_ loop: ProxyLoop, _ target: ObjectTarget) {
        self.loop = loop
        self.target = target
    }

    /// - Parameter needsMajority: whether to reserve it under eventual consistency too.
    static func reserve(
        _ loop: ProxyLoop, _ target: ObjectTarget, needsMajority: Bool = false,
        then: @escaping StorageCallback<ReservedObject>
    ) {
        let reserved = ReservedObject(loop, target)
        guard needsMajority || !target.isEventual else {
            return ObjectRemoval.find(loop, target) { found in
                if case .unavailable(let failure) = found { return then(.failure(failure)) }
                if case .found(let reply, let object) = found { (reserved.reply, reserved.object) = (reply, object) }
                reserved.timestamp = loop.timestamps.next(after: found.timestamp)
                then(.success(reserved))
            }
        }
        reserved.reservation = ObjectReservation(loop, target: target) { outcome in
            switch outcome {
            case .unavailable(let failure):
                reserved.release()
                then(.failure(failure))
            case .held(let held):
                reserved.held = held
                reserved.timestamp = held.timestamp
                reserved.reply = held.object
                reserved.object = held.object.flatMap { ObjectHead(live: $0, loop) }
                then(.success(reserved))
            }
        }
        reserved.reservation?.start()
    }

    var found: ObjectRemoval.Found {
        guard let reply, let object else { return .missing(.never) }
        return .found(reply, object)
    }

    /// What it holds, if that has expired. It stays listed until it is deleted.
    var expired: ObjectHead? { object == nil ? reply.flatMap { try? ObjectHead(decoding: $0.head) } : nil }

    /// For a key: the id of the `NullVersion` that is stored in place of a pointer.
    var nullID: VersionID? {
        guard let reply, let object, object.currentVersion == nil else { return nil }
        return object.nullID(reply)
    }

    /// Ends with `missing` if the reservation has lapsed and another write has come.
    func delete(then: @escaping (ObjectChanges.Outcome) -> Void) {
        guard let held else { return ObjectChanges.delete(loop, target, completion: then) }
        reservation?.isWritten = true
        ObjectChanges.delete(loop, target, held: held) { [self] outcome in
            release()
            then(outcome)
        }
    }

    /// Replaces its metadata. Yields whether it was reserved, and still held the same object.
    func update(to head: ObjectHead, then: @escaping StorageCallback<Bool>) {
        guard let held, let reply else { return then(.success(false)) }
        ObjectChanges.write(loop, target, head, base: reply.dataTimestamp, at: held.timestamp, held: held) { outcome in
            switch outcome {
            case .unavailable(let failure)?: then(.failure(failure))
            case .stored?: then(.success(true))
            case .missing?, nil: then(.success(false))
            }
        }
    }

    /// For a key: replaces what it holds with a pointer to a version that was read during the reservation.
    func point(to version: StoredVersion, then: @escaping (StorageFailure?) -> Void) {
        var current = CurrentVersion(version.id, version.head)
        current.modified = version.head.modified(version.reply.timestamp)
        var key = target
        // A bucket that has a version cannot be deleted.
        key.bucket = nil
        var upload: ObjectUpload?
        upload = ObjectUpload(
            loop, target: key, expectedLength: 0,
            seal: { [current, key] etag, _ in current.head(key, emptyETag: etag) },
            completion: { [self] outcome in
                upload = nil
                release()
                switch outcome {
                case .stored: then(nil)
                case .unavailable(let failure): then(failure)
                case .conditionFailed, .refused: then(.contended)
                }
            })
        upload?.held = held
        reservation?.isWritten = true
        upload?.finish()
    }

    func release() {
        reservation?.release()
        reservation = nil
        held = nil
    }
}

extension StorageFailure {
    static let contended = StorageFailure(.busy, "other writes kept changing the object")
}
