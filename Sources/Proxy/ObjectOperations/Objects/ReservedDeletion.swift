package import StorageWire

/// Deletes a key's current object while the key is reserved, so that it is the one that was looked at. In a bucket with
/// versions, the key gets a delete marker.
///
/// Keeps itself until it is done. Bound to its event loop.
package final class ReservedDeletion {
    package typealias Condition = (ObjectHead, ObjectReply) -> Bool

    private let loop: ProxyLoop
    private let target: ObjectTarget
    private let condition: Condition?
    private let completion: (ObjectRemoval.Outcome) -> Void
    private var key: ReservedObject?
    /// The last change of the object that has been copied to the versions.
    private var kept: Timestamp?
    private var rounds = 0

    private init(
        _ loop: ProxyLoop, _ target: ObjectTarget, _ condition: Condition?,
        _ completion: @escaping (ObjectRemoval.Outcome) -> Void
    ) {
        self.loop = loop
        self.target = target
        self.condition = condition
        self.completion = completion
    }

    /// - Parameter condition: what must hold of the object. With one, a key without an object gets no marker.
    package static func run(
        _ loop: ProxyLoop, _ target: ObjectTarget, if condition: Condition? = nil,
        completion: @escaping (ObjectRemoval.Outcome) -> Void
    ) {
        ReservedDeletion(loop, target.forDeletion, condition, completion).start()
    }

    private func start() {
        key?.release()
        rounds += 1
        guard rounds <= loop.limits.maximumWriteRounds else { return end(.unavailable(.contended)) }
        ReservedObject.reserve(loop, target, needsMajority: condition != nil) { [self] result in
            switch result {
            case .failure(let failure): end(.unavailable(failure))
            case .success(let key):
                self.key = key
                decide(key)
            }
        }
    }

    private func decide(_ key: ReservedObject) {
        guard let reply = key.reply, let object = key.object else {
            return condition == nil && (target.versioning == .kept || target.isSuspended) ? mark(key) : end(.missing())
        }
        guard condition?(object, reply) ?? true else { return end(.conditionFailed) }
        guard target.versioning != .kept else {
            return key.nullID == nil || kept == reply.timestamp ? mark(key) : keep(key)
        }
        guard !ObjectRemoval.isLocked(object, loop) else { return end(.refused(ObjectRemoval.locked)) }
        guard !target.isSuspended else { return mark(key) }
        ObjectRemoval.announce(loop, target, key.found, at: key.timestamp) { [self] failure in
            if let failure { end(.unavailable(failure)) } else { remove(key, marker: nil) }
        }
    }

    private func keep(_ key: ReservedObject) {
        key.release()
        ObjectTransfer.keep(loop, target) { [self] outcome in
            switch outcome {
            case .unavailable(let failure): end(.unavailable(failure))
            case .kept(let timestamp):
                kept = timestamp
                start()
            }
        }
    }

    private func mark(_ key: ReservedObject) {
        guard target.versioning == .kept else { return mark(key, as: VersionID(nullAt: key.timestamp)) }
        target.newMarkerID(loop, at: key.timestamp, over: key.object?.currentVersion ?? key.nullID) { [self] result in
            switch result {
            case .failure(let failure): end(.unavailable(failure))
            case .success(let id): mark(key, as: id)
            }
        }
    }

    private func mark(_ key: ReservedObject, as id: VersionID) {
        DeletionMark.write(loop, target.version(id), replacing: key.reply?.dataTimestamp ?? .never) { [self] failure in
            if let failure { end(.unavailable(failure)) } else { remove(key, marker: id) }
        }
    }

    private func remove(_ key: ReservedObject, marker: VersionID?) {
        key.delete { [self] outcome in
            switch (outcome, marker) {
            case (.unavailable(let failure), _): end(.unavailable(failure))
            case (.stored(let time), nil): end(.removed(time))
            case (.stored, let id?): finish(key, marker: id)
            case (.missing, nil): start()
            case (.missing, let id?):
                ObjectChanges.delete(loop, target.version(id)) { [self] outcome in
                    if let failure = outcome.failure { end(.unavailable(failure)) } else { start() }
                }
            }
        }
    }

    private func finish(_ key: ReservedObject, marker id: VersionID) {
        PendingVersion.publishReplaced(key.reply, of: target, loop) { [self] in
            DeletionMark.finish(loop, target, id) { [self] failure in
                if let failure { return end(.unavailable(failure)) }
                end(key.object == nil ? .missing(version: id) : .removed(id.timestamp, version: id))
            }
        }
    }

    private func end(_ outcome: ObjectRemoval.Outcome) {
        key?.release()
        completion(outcome)
    }
}
