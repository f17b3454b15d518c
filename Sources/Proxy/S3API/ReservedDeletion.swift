import HTTPServer
import S3Protocol
import StorageWire

/// Deletes what is under a name while that is reserved, so that it is what was looked at; a bucket with versions gets a mark.
///
/// Keeps itself until it is done. Bound to its event loop.
final class ReservedDeletion {
    enum Outcome {
        case removed(mark: VersionID?)
        /// There is nothing that a condition could be true of.
        case missing
        case refused(S3Error)
        case unavailable(StorageFailure)
    }

    private let loop: ProxyLoop
    private let target: ObjectTarget
    private let condition: DeleteCondition
    /// Whether only what is no version is meant, which goes for good.
    private let isUnversioned: Bool
    private let isBypassing: Bool
    private let completion: (Outcome) -> Void
    private var reservation: ObjectReservation?
    /// When what has become a version was written.
    private var kept: Timestamp?

    init(
        _ loop: ProxyLoop, _ target: ObjectTarget, if condition: DeleteCondition, isUnversioned: Bool,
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
            let wantsMark = condition.isEmpty && !isUnversioned && target.isSuspended
            return wantsMark ? mark(VersionID(nullAt: held.timestamp), held) : end(.missing)
        }
        guard condition.allows(object, reply) else { return end(.refused(S3Error(.preconditionFailed))) }
        if !isUnversioned, target.versioning == .kept {
            guard object.currentVersion != nil || kept == reply.timestamp else { return keep() }
            return target.newMarkerID(loop, at: held.timestamp, over: object.currentVersion) { [self] result in
                switch result {
                case .failure(let failure): end(.unavailable(failure))
                case .success(let id): mark(id, held)
                }
            }
        }
        guard !ObjectRemoval.isLocked(object, target, isBypassing, loop) else {
            return end(.refused(S3Error(.accessDenied)))
        }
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

/// How an object has to be that is deleted.
struct DeleteCondition {
    private let tags: Preconditions
    private let size: [UInt8]?
    private let modified: [UInt8]?

    /// `If-Match`, `x-amz-if-match-size`, `x-amz-if-match-last-modified-time`.
    init(_ head: RequestHead) {
        tags = Preconditions(head)
        size = head.value(of: "x-amz-if-match-size")
        modified = head.value(of: "x-amz-if-match-last-modified-time")
    }

    /// An `Object` of DeleteObjects.
    init(_ object: XMLElement) throws(S3Error) {
        let etag = object.value(of: "ETag")
        tags = Preconditions(etag.map { [MetadataItem(name: Array("If-Match".utf8), value: $0)] } ?? [])
        size = object.value(of: "Size")
        modified = object.value(of: "LastModifiedTime")
        guard etag == nil || tags.hasTags else { throw S3Error(.malformedXML) }
    }

    var isEmpty: Bool { !tags.hasTags && size == nil && modified == nil }

    /// Whether it is an error that there is none. As with Amazon, it is none for a size or a time.
    var needsObject: Bool { tags.hasTags }

    func allows(_ object: ObjectHead, _ reply: ObjectReply) -> Bool {
        let type = StoredType(object.contentType)
        guard tags.allowsWrite(over: object.visibleETag) else { return false }
        if let size, size.decimal.map({ Int64(clamping: $0) }) != type.size(of: object.size) { return false }
        guard let modified else { return true }
        let wanted = HTTPDate.parse(modified) ?? Moment.seconds(modified)
        return wanted == SwiftTimestamp.ceilingSeconds((type.modified ?? reply.timestamp).ticks)
    }
}
