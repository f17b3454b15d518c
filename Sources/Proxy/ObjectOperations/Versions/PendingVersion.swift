import Daemon
import NIOCore
import StorageWire

/// A version that is stored, but not yet known to be committed. It is not listed, read, replicated or promoted.
///
/// The write that points its key to it is the commit. Then it is published: its mark is removed, before the client gets
/// a response. See Documentation/design/consistency.md.
package struct PendingVersion {
    let place: ObjectTarget
    var head: ObjectHead
    /// Of its body, and of its last change.
    var written: Timestamp
    var changed: Timestamp

    /// By then a replica that was slow to commit a streamed body has done so.
    private static let stragglerDelay = TimeAmount.milliseconds(500)

    static let swept = StorageFailure(.busy, "the version was deleted before its write had ended")

    /// `nil` if it is not pending.
    init?(_ place: ObjectTarget, _ reply: ObjectReply) {
        guard VersionName.isOne(place.object), let head = try? ObjectHead(decoding: reply.head), head.isPending else {
            return nil
        }
        self.init(place, head, written: reply.dataTimestamp)
        changed = reply.timestamp
    }

    init(_ place: ObjectTarget, _ head: ObjectHead, written: Timestamp) {
        var place = place
        place.showsPending = true
        self.place = place
        self.head = head
        self.written = written
        changed = written
    }

    /// Whether a client's new versions begin as pending. Without a majority, nobody could tell that one has failed.
    static func isUsed(for key: ObjectTarget) -> Bool { !key.isEventual }

    /// Removes the mark of a committed version. If that has been deleted since, only its writer fails: it may have been
    /// taken for abandoned, because its pointer was replaced before anybody published it.
    ///
    /// - Parameters:
    ///   - order: see `StoredType.order`.
    ///   - isWriter: whether a client waits for it. Then the listing's row is written even if another node was first.
    func publish(
        _ loop: ProxyLoop, order: Timestamp?, isWriter: Bool, round: Int = 0, then: @escaping (StorageFailure?) -> Void
    ) {
        guard round < loop.limits.maximumWriteRounds else { return then(.contended) }
        var (published, type) = (head, StoredType(head.contentType))
        if type.isPending { (type.isPending, type.order) = (false, order) }
        published.contentType = type.bytes
        // In the same tick, so that no date changes. The writer's head may differ from that of the others.
        let time = isWriter ? changed.next : changed.next.next
        ObjectChanges.write(loop, place, published, base: written, at: time) { [published] outcome in
            switch outcome {
            case .unavailable(let failure)?: then(failure)
            case .stored?:
                if isWriter, head.size > Int64(loop.limits.inlineBody), place.fragments == nil {
                    loop.eventLoop.assumeIsolated().scheduleTask(in: Self.stragglerDelay) {
                        ObjectChanges.write(loop, place, published, base: written, at: time) { _ in }
                    }
                }
                then(nil)
            case .missing?, nil:
                ObjectRemoval.find(loop, place) { found in
                    if case .unavailable(let failure) = found { return then(failure) }
                    guard case .found(let reply, let head) = found else { return then(isWriter ? Self.swept : nil) }
                    guard isWriter || head.isPending else { return then(nil) }
                    var present = PendingVersion(place, head, written: reply.dataTimestamp)
                    present.changed = reply.timestamp
                    present.publish(loop, order: order, isWriter: isWriter, round: round + 1, then: then)
                }
            }
        }
    }

    /// Publishes it if its key points to it, and yields whether that is so.
    func resolve(_ loop: ProxyLoop, then: @escaping StorageCallback<Bool>) {
        ObjectRemoval.find(loop, place.named) { found in
            if case .unavailable(let failure) = found { return then(.failure(failure)) }
            guard case .found(let reply, let key) = found, let current = key.currentVersion,
                current == VersionName.decode(place.object)?.id
            else { return then(.success(false)) }
            publish(loop, order: reply.dataTimestamp, isWriter: false) { then(Result(unless: $0).map { true }) }
        }
    }

    /// Publishes the version of a pointer that has been replaced, in case its writer has crashed after the commit.
    ///
    /// - Parameter pointer: what the key held.
    static func publishReplaced(
        _ pointer: ObjectReply?, of key: ObjectTarget, _ loop: ProxyLoop, then: @escaping () -> Void
    ) {
        guard isUsed(for: key), let pointer, let id = (try? ObjectHead(decoding: pointer.head))?.currentVersion
        else { return then() }
        var place = key.version(id)
        place.showsPending = true
        // A failure is not the replacing write's: nobody has been told of that version.
        ObjectRemoval.find(loop, place) { [place] found in
            guard case .found(let reply, _) = found, let pending = PendingVersion(place, reply) else { return then() }
            pending.publish(loop, order: pointer.dataTimestamp, isWriter: false) { _ in then() }
        }
    }

    /// Ends the pending state of a listed version: publishes it if it is committed, and deletes it otherwise.
    /// Yields whether it is gone.
    static func settle(
        _ row: TableRow, in bucket: ContainerFacts, _ loop: ProxyLoop, then: @escaping StorageCallback<Bool>
    ) {
        guard let name = VersionName.decode(row.name)?.object else { return then(.success(false)) }
        guard let key = bucket.ownTarget(name, in: loop.cluster) else { return then(.failure(.unknownPolicy)) }
        settle(row, of: key, loop, then: then)
    }

    static func settle(_ row: TableRow, of key: ObjectTarget, _ loop: ProxyLoop, then: @escaping StorageCallback<Bool>)
    {
        guard let id = VersionName.decode(row.name)?.id else { return then(.success(false)) }
        // The read publishes it.
        ObjectRemoval.find(loop, key.version(id)) { found in
            switch found {
            case .unavailable(let failure): then(.failure(failure))
            case .found: key.queueForRemotes(loop) { then(Result(unless: $0).map { false }) }
            case .missing:
                VersionRemoval.run(loop, key, .version(id), reason: .abandoned(written: row.timestamp)) { removal in
                    switch removal.outcome {
                    case .removed, .missing: then(.success(true))
                    case .conditionFailed, .refused: then(.success(false))
                    case .unavailable(let failure): then(.failure(failure))
                    }
                }
            }
        }
    }
}

extension ObjectHead {
    var isPending: Bool { StoredType(contentType).isPending }
}

extension TableRow {
    var storedType: StoredType? { (try? ObjectRowValue(decoding: value)).map { StoredType($0.contentType) } }

    /// Whether it is the row of a `PendingVersion`.
    var isPending: Bool { VersionName.isOne(name) && storedType?.isPending == true }
}
