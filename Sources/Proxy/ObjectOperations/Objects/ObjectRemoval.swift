import S3Protocol
package import StorageWire

/// Deletes an object as clients do, who want to know whether it was there, and in the way that its container wants it.
package enum ObjectRemoval {
    package enum Outcome {
        /// `version`: of the mark that says so, in a container that keeps versions.
        case removed(Timestamp, version: VersionID? = nil)
        case missing(version: VersionID? = nil)
        /// It is there, and not as it should be.
        case conditionFailed
        /// What was there can't be kept as its container wants it.
        case refused(OperationError)
        case unavailable(StorageFailure)
    }

    /// - Parameters:
    ///   - deleteAt: what an object that is there has to have as the time of its end.
    ///   - expected: where versions are archived, the last change of the only object that may be deleted.
    package static func run(
        _ loop: ProxyLoop, _ target: ObjectTarget, ifDeleteAt deleteAt: Int64? = nil,
        ifChanged expected: Timestamp? = nil,
        completion: @escaping (Outcome) -> Void
    ) {
        let target = target.forDeletion
        func mark() { ReservedDeletion.run(loop, target, completion: completion) }
        guard target.versioning != .kept || deleteAt != nil else { return mark() }
        findAdmitted(loop, target) { found in
            switch found {
            case .unavailable(let failure): return completion(.unavailable(failure))
            case .missing: break
            case .found(_, let object):
                if let deleteAt, object.deleteAt != deleteAt { return completion(.conditionFailed) }
                if target.versioning != .kept, isLocked(object, loop) { return completion(.refused(locked)) }
            }
            if let expected, !found.isThere || found.timestamp != expected { return completion(.conditionFailed) }
            guard target.versioning != .kept else { return mark() }
            // Who reads of it has to know which came last: this, or what somebody puts there meanwhile.
            let isTold = target.events != nil && !target.isEventual
            let time = isTold ? loop.timestamps.next(after: found.timestamp) : nil
            announce(loop, target, found, at: time) { failure in
                if let failure { return completion(.unavailable(failure)) }
                guard case .archived(let container, let restores) = target.versioning else {
                    return remove(loop, target, found, at: time, completion: completion)
                }
                let archive = ArchivedVersions(loop, target, container)
                archive.expected = expected
                archive.remove(found, restores: restores, completion: completion)
            }
        }
    }

    /// A request that has been slow must not delete in a bucket that was recreated, or keeps versions by now.
    private static func findAdmitted(_ loop: ProxyLoop, _ target: ObjectTarget, then: @escaping (Found) -> Void) {
        find(loop, target) { found in
            guard let admission = BucketAdmission(loop, target) else { return then(found) }
            admission.beforeWrite { failure in then(failure.map { .unavailable($0) } ?? found) }
        }
    }

    /// Deletes what lies under a name without being one of the versions of its container, for good.
    package static func runUnversioned(
        _ loop: ProxyLoop, _ target: ObjectTarget, completion: @escaping (Outcome) -> Void
    ) {
        findsVersions(loop, target) { result in
            switch result {
            case .failure(let failure): completion(.unavailable(failure))
            case .success(false): run(loop, target, completion: completion)
            case .success(true):
                let reason = VersionRemoval.Reason.client(isBypassing: false, promotes: false)
                VersionRemoval.run(loop, target, .underKey, reason: reason) { completion($0.outcome) }
            }
        }
    }

    /// Whether a key may have versions. Another node can make one before this one has heard of versioning.
    package static func findsVersions(_ loop: ProxyLoop, _ target: ObjectTarget, then: @escaping StorageCallback<Bool>)
    {
        guard !target.hasVersions else { return then(.success(true)) }
        find(loop, target) { found in
            switch found {
            case .unavailable(let failure): then(.failure(failure))
            case .found(_, let object) where object.currentVersion != nil: then(.success(true))
            case .found, .missing:
                guard !target.isEventual else { return then(.success(false)) }
                KeyState.newestIDs(loop, target) { then($0.map { !$0.isEmpty }) }
            }
        }
    }

    package static let locked = OperationError(.forbidden, "The version is locked.")

    /// A version's lock binds whatever its bucket's settings say: they may be cached, or have been lost.
    package static func isLocked(_ object: ObjectHead, bypassing: Bool = false, _ loop: ProxyLoop) -> Bool {
        (object.isHeld || object.item(S3Item.retention) != nil)
            && object.isLocked(bypassing: bypassing, now: loop.timestamps.trustedSeconds)
    }

    /// Has written down that an object is deleted, before it is: who tries again after a failure finds nothing to delete, and nobody would hear of it.
    package static func announce(
        _ loop: ProxyLoop, _ target: ObjectTarget, _ found: Found, version: VersionID? = nil, at time: Timestamp? = nil,
        then: @escaping (StorageFailure?) -> Void
    ) {
        guard target.events != nil || target.isWatched(loop), case .found(let reply, let object) = found else {
            return then(nil)
        }
        target.tell(.deletion, about: EventSource.Subject(version: version), at: time, loop) { failure in
            guard failure == nil else { return then(failure) }
            target.queueDeletion(of: version ?? object.nullID(reply), loop, then: then)
        }
    }

    /// What is there of an object.
    package enum Found {
        /// Deleted at that time, or expired since, if it ever was.
        case missing(Timestamp)
        case found(ObjectReply, ObjectHead)
        case unavailable(StorageFailure)

        var isThere: Bool {
            if case .found = self { true } else { false }
        }

        /// Of whatever was there last.
        package var timestamp: Timestamp {
            switch self {
            case .missing(let timestamp): timestamp
            case .found(let reply, _): reply.timestamp
            case .unavailable: .never
            }
        }
    }

    package static func find(_ loop: ProxyLoop, _ target: ObjectTarget, then: @escaping (Found) -> Void) {
        let keeper = Keeper()
        let read = ObjectRead(loop, target: target, wanted: .head) { outcome in
            keeper.read?.end()
            keeper.read = nil
            switch outcome {
            case .unavailable(let failure): then(.unavailable(failure))
            case .notFound(let timestamp): then(.missing(timestamp))
            case .found(let reply):
                then(ObjectHead(live: reply, loop).map { .found(reply, $0) } ?? .missing(reply.timestamp))
            }
        }
        keeper.read = read
        read.start()
    }

    /// A tombstone is written also where nothing is: an earlier delete may have been cut off before the object's row was gone.
    ///
    /// - Parameter time: of the tombstone; what is newer stays. Without it, above everything that is there.
    static func remove(
        _ loop: ProxyLoop, _ target: ObjectTarget, _ found: Found, at time: Timestamp? = nil,
        completion: @escaping (Outcome) -> Void
    ) {
        ObjectChanges.delete(loop, target, at: time) { outcome in
            switch outcome {
            case .stored(let timestamp): completion(found.isThere ? .removed(timestamp) : .missing())
            case .missing where found.isThere && time != nil:
                // Something newer stands against it, which may be metadata of the same object. So once more, above everything.
                announce(loop, target, found) { failure in
                    if let failure { return completion(.unavailable(failure)) }
                    remove(loop, target, found, completion: completion)
                }
            case .missing: completion(.missing())
            case .unavailable(let failure): completion(.unavailable(failure))
            }
        }
    }

    // MARK: Versions

    /// Deletes one version, for good, and the name that leads to it.
    ///
    /// - Parameter completion: also hears which version is the current one then; `nil` when none is.
    package static func run(
        _ loop: ProxyLoop, _ target: ObjectTarget, _ id: VersionID, completion: @escaping (Outcome, VersionID?) -> Void
    ) {
        VersionRemoval.run(loop, target, .version(id), reason: .client(isBypassing: false, promotes: false)) {
            completion($0.outcome, $0.current)
        }
    }

    /// Holds the read until its answer has come.
    private final class Keeper { var read: ObjectRead? }
}

/// An object without bytes that says, among the versions of another one, that this was deleted then.
package enum DeletionMark {
    package static let contentType = Array("application/x-deleted;swift_versions_deleted=1".utf8)

    /// When the object or pointer was written that the marker is to replace, in decimal; 0 if the key had none.
    static let replacedItem = Array("s3-replaces".utf8)

    static func write(
        _ loop: ProxyLoop, _ target: ObjectTarget, replacing replaced: Timestamp? = nil,
        completion: @escaping (StorageFailure?) -> Void
    ) {
        var metadata = ObjectMetadata(contentType: contentType)
        if let replaced {
            metadata.items.append(MetadataItem(name: replacedItem, value: Array("\(replaced.rawValue)".utf8)))
        }
        if let origin = target.replicaOrigin { ReplicaOrigin.mark(&metadata, origin) }
        EmptyObject.write(loop, target, metadata, then: completion)
    }

    /// What is left to do once the name of the object is gone.
    static func finish(
        _ loop: ProxyLoop, _ object: ObjectTarget, _ id: VersionID, completion: @escaping (StorageFailure?) -> Void
    ) {
        // The id can be ahead of the clock, and the event of the next write must come after this one.
        let time = min(id.timestamp, loop.timestamps.next())
        object.tell(.deletionMark, about: EventSource.Subject(version: id), at: time, loop) { failure in
            guard failure == nil, id.isNull else { return completion(failure) }
            NullVersion.replace(loop, object, before: id.timestamp, then: completion)
        }
    }
}
