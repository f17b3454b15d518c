import NIOCore
package import StorageWire

/// The one way to destroy a version or delete marker.
///
/// The version is reserved from the check of its lock to its deletion, so no lock comes in between. Its key is moved on
/// first, and is reserved during the deletion, so it never points to a version that is gone.
///
/// Keeps itself until it is done. Bound to its event loop.
package final class VersionRemoval {
    package enum Subject: Equatable {
        case version(VersionID)
        /// The `NullVersion`, wherever it is.
        case null
        /// The same, but only while it is stored under the key.
        case underKey
    }

    package enum Reason: Equatable {
        /// `promotes`: whether the version below becomes current, as in S3. In Swift the key is left without one.
        case client(isBypassing: Bool, promotes: Bool)
        /// A rule, or a newer null version. It ends with `conditionFailed` if the key's current state would change.
        case noncurrent
        /// A `PendingVersion` that was not committed. It ends with `conditionFailed` for anything else.
        case abandoned(written: Timestamp)
    }

    package struct Removal {
        package var outcome: ObjectRemoval.Outcome
        /// `nil` if no version was found, or it was stored under the key.
        package var id: VersionID?
        package var wasMarker = false
        /// What the key points to afterwards.
        var current: VersionID?
    }

    private let loop: ProxyLoop
    private let target: ObjectTarget
    private let subject: Subject
    private let reason: Reason
    private let condition: ReservedDeletion.Condition?
    private let completion: (Removal) -> Void
    private var removal = Removal(outcome: .missing())
    private var key: ReservedObject?
    private var version: ReservedObject?
    private var began = NIODeadline.distantPast
    private var rounds = 0
    /// It has passed the checks and has been announced, so a refusal would no longer be true.
    private var hasBegun = false
    private var hasRenewed = false
    /// It has taken the version off the top of the key's stack.
    private var hasPopped = false
    /// A delete marker is to take its place.
    private var uncoversMarker = false
    /// The time of the change with which it has recorded its intent.
    private var intended: Timestamp?

    /// In a bucket with object lock, a version gets this item before its tombstone is sent. A tombstone outranks all
    /// metadata, so one that a failed deletion has left on a single replica could otherwise beat a later lock.
    ///
    /// So does a version that leaves its key to a delete marker. After a crash, that tells it from one that has expired.
    static let intentItem = Array("s3-deleting".utf8)

    static func isIntended(of version: ObjectReply) -> Bool {
        (try? ObjectHead(decoding: version.head))?.item(intentItem) != nil
    }

    /// Well below the time after which replicas drop a reservation.
    private static let renewalAge = TimeAmount.seconds(1)

    private init(
        _ loop: ProxyLoop, _ target: ObjectTarget, _ subject: Subject, _ reason: Reason,
        _ condition: ReservedDeletion.Condition?, _ completion: @escaping (Removal) -> Void
    ) {
        self.loop = loop
        self.target = target
        self.subject = subject
        self.reason = reason
        self.condition = condition
        self.completion = completion
    }

    /// - Parameter condition: what must hold of the version.
    package static func run(
        _ loop: ProxyLoop, _ key: ObjectTarget, _ subject: Subject, reason: Reason,
        if condition: ReservedDeletion.Condition? = nil, completion: @escaping (Removal) -> Void
    ) {
        var key = key.forDeletion
        if case .abandoned = reason { key.events = nil }
        VersionRemoval(loop, key, subject, reason, condition, completion).start()
    }

    private var promotes: Bool { if case .client(_, let promotes) = reason { promotes } else { false } }

    /// Also under eventual consistency, a lock or a condition is not checked against a minority of the replicas.
    private var needsMajority: Bool { target.lock != nil || condition != nil }

    private func start() {
        release()
        began = loop.eventLoop.now
        if case .version(let id) = subject, !id.isNull { return reserve(id) }
        reserveKey { [self] key in
            if let id = key.nullID, subject == .null || subject == .underKey || subject == .version(id) {
                return removeUnderKey(id, key)
            }
            if subject == .null, let expired = key.expired, expired.currentVersion == nil {
                return key.delete { [self] in step($0.failure, then: start) }
            }
            guard subject != .underKey || key.object != nil else {
                // An earlier deletion may have ended before the row was gone.
                return key.delete { [self] in step($0.failure) { end(.missing()) } }
            }
            release()
            switch subject {
            case .version(let id): reserve(id)
            case .underKey: end(.missing())
            case .null:
                NullVersion.newest(loop, target) { [self] result in
                    step(result) { [self] id in if let id { reserve(id) } else { end(.missing()) } }
                }
            }
        }
    }

    /// A read brings an object to a majority of its replicas, and publishes a pending version that is current.
    private func start(afterReading place: ObjectTarget) {
        release()
        ObjectRemoval.find(loop, place) { [self] found in
            if case .unavailable(let failure) = found { end(.unavailable(failure)) } else { start() }
        }
    }

    private func reserveKey(then: @escaping (ReservedObject) -> Void) {
        rounds += 1
        guard rounds <= loop.limits.maximumWriteRounds else { return end(.unavailable(.contended)) }
        ReservedObject.reserve(loop, target, needsMajority: needsMajority) { [self] result in
            step(result) { [self] key in
                self.key = key
                removal.current = key.object?.currentVersion
                then(key)
            }
        }
    }

    /// Checks the condition and the lock, and announces the deletion.
    private func admit(_ reserved: ReservedObject, as id: VersionID?, then: @escaping () -> Void) {
        guard let reply = reserved.reply, let object = reserved.object else { return then() }
        removal.wasMarker = object.isMarker
        guard intended == reply.timestamp || condition?(object, reply) ?? true else { return refuse(.conditionFailed) }
        let isBypassing = if case .client(let isBypassing, _) = reason { isBypassing } else { false }
        guard !ObjectRemoval.isLocked(object, bypassing: isBypassing, loop) else {
            return refuse(.refused(ObjectRemoval.locked))
        }
        // The intent of another deletion may be on one replica only.
        let isRecorded = intended != nil && object.item(Self.intentItem) != nil
        guard target.lock != nil || uncoversMarker, !target.isEventual, !object.isMarker, !isRecorded else {
            return announce(reserved, as: id, then: then)
        }
        let marked = object.unmodified(since: reply.timestamp).with(Self.intentItem, Array("1".utf8))
        reserved.update(to: marked) { [self] result in
            // Deleting is how the owner makes room.
            if case .failure(let failure) = result, failure.reason == .full {
                return announce(reserved, as: id, then: then)
            }
            step(result) { isStored in
                guard isStored else { return start(afterReading: reserved.target) }
                intended = reserved.timestamp
                start()
            }
        }
    }

    private func announce(_ reserved: ReservedObject, as id: VersionID?, then: @escaping () -> Void) {
        guard !hasBegun else { return then() }
        let time = id == nil ? reserved.timestamp : nil
        ObjectRemoval.announce(loop, target, reserved.found, version: id, at: time) { [self] failure in
            step(failure) {
                hasBegun = true
                then()
            }
        }
    }

    /// Starts again, once, if the reservations may lapse before the next write.
    private func whileReserved(_ write: () -> Void) {
        guard !hasRenewed, loop.eventLoop.now - began > Self.renewalAge else { return write() }
        hasRenewed = true
        start()
    }

    // MARK: Among the versions

    private func reserve(_ id: VersionID) {
        removal.id = id
        ReservedObject.reserve(loop, target.version(id), needsMajority: needsMajority) { [self] result in
            step(result) { [self] version in
                self.version = version
                reserveKey { [self] in decide(id, version, $0) }
            }
        }
    }

    private func decide(_ id: VersionID, _ version: ReservedObject, _ key: ReservedObject) {
        let isPending = version.object?.isPending ?? false
        let isCurrent = key.object?.currentVersion == id
        if case .abandoned(let written) = reason {
            let isAbandoned = version.reply.map { isPending && $0.dataTimestamp == written } ?? true
            return isAbandoned && !isCurrent ? destroy(id, version) : end(.conditionFailed)
        }
        // It belongs to its writer, or to the sweeper.
        guard !isPending || isCurrent else { return end(.missing()) }
        // Only a published version can change.
        guard !isPending else { return start(afterReading: version.target) }
        func moveKey(_ write: @escaping (@escaping (StorageFailure?) -> Void) -> Void) {
            guard reason != .noncurrent else { return refuse(.conditionFailed) }
            admit(version, as: id) { [self] in
                whileReserved {
                    write { [self] failure in
                        step(failure) { [self] in reserveKey { [self] in decide(id, version, $0) } }
                    }
                }
            }
        }
        func leaveKey() { admit(version, as: id) { [self] in destroy(id, version) } }
        if isCurrent {
            guard promotes else { return moveKey { done in key.delete { done($0.failure) } } }
            return VersionStack.top(loop, target, without: id) { [self] result in
                step(result) { below in
                    (hasPopped, uncoversMarker) = (true, below?.head.isMarker == true)
                    moveKey { VersionStack.uncover(below, key, then: $0) }
                }
            }
        }
        if key.expired?.currentVersion == id, reason != .noncurrent {
            return moveKey { done in key.delete { done($0.failure) } }
        }
        // The marker at which a pop has stopped may have been deleted since, while this version still hid the rest.
        guard hasPopped || version.object?.isMarker == true, key.object == nil, promotes || reason == .noncurrent else {
            return leaveKey()
        }
        VersionStack.top(loop, target, without: id) { [self] result in
            step(result) { below in
                guard let below, !below.head.isMarker else { return leaveKey() }
                let isHalfDeleted = below.head.item(Self.intentItem) != nil && below.head.keyExpiry == nil
                guard hasPopped ? below.head.recordedPointer != .nothing : below.order < id.timestamp || isHalfDeleted
                else { return leaveKey() }
                moveKey { key.point(to: below, then: $0) }
            }
        }
    }

    /// A tombstone is written also where nothing is: an earlier deletion may have ended before the row was gone.
    private func destroy(_ id: VersionID, _ version: ReservedObject) {
        whileReserved {
            version.delete { [self] outcome in
                release()
                step(outcome.failure) { [self] in
                    target.queueForRemotes(loop, deleted: id) { [self] failure in
                        step(failure) { [self] in end(version.object == nil ? .missing() : .removed(version.timestamp))
                        }
                    }
                }
            }
        }
    }

    // MARK: Under the key

    private func removeUnderKey(_ id: VersionID, _ key: ReservedObject) {
        guard case .client = reason else { return refuse(.conditionFailed) }
        func finish(_ failure: StorageFailure?) {
            step(failure) { [self] in
                target.queueForRemotes(loop, deleted: id) { [self] failure in
                    step(failure) { [self] in end(.removed(key.timestamp)) }
                }
            }
        }
        admit(key, as: nil) { [self] in
            whileReserved {
                // A write that is about to replace it may have copied it to the versions already.
                ObjectChanges.delete(loop, target.version(id)) { [self] outcome in
                    step(outcome.failure) { [self] in
                        guard promotes else { return key.delete { finish($0.failure) } }
                        VersionStack.pop(id, key, loop, then: finish)
                    }
                }
            }
        }
    }

    // MARK: The end

    private func step<Value>(_ result: Result<Value, StorageFailure>, then: (Value) -> Void) {
        switch result {
        case .failure(let failure): end(.unavailable(failure))
        case .success(let value): then(value)
        }
    }

    private func step(_ failure: StorageFailure?, then: () -> Void) {
        if let failure { end(.unavailable(failure)) } else { then() }
    }

    private func refuse(_ outcome: ObjectRemoval.Outcome) { end(hasBegun ? .unavailable(.contended) : outcome) }

    private func release() {
        key?.release()
        version?.release()
        key = nil
        version = nil
    }

    private func end(_ outcome: ObjectRemoval.Outcome) {
        release()
        removal.outcome = outcome
        completion(removal)
    }
}
