import NIOCore
import StorageWire

/// A version that is stored, but not yet known to be committed. It is not listed, read, replicated or promoted.
///
/// The write that points its key to it is the commit. Then it is published: its flag is removed, before the client gets
/// a response. See Documentation/design/consistency.md.
struct PendingVersion {
    let place: ObjectTarget
    let head: ObjectHead
    /// The timestamps of its body and of its last change.
    let written: Timestamp
    let changed: Timestamp

    /// By then a replica that was slow to commit a streamed body has done so.
    private static let stragglerDelay = TimeAmount.milliseconds(500)
    static let swept = OperationError(StorageFailure(.busy, "the version was deleted before its write had ended"))

    /// Whether a client's new versions begin as pending. Without a majority, nobody could tell that one has failed.
    static func isUsed(for key: ObjectTarget) -> Bool { !key.isEventual }

    /// Removes the flag of a committed version. If that has been deleted since, only its writer fails: the sweeper may
    /// have taken it for abandoned, because its pointer was replaced before anybody published it.
    ///
    /// - Parameters:
    ///   - order: see `StoredType.order`.
    ///   - isWriter: whether a client waits for it. Then the listing's row is written even if another node was first.
    func publish(_ loop: ProxyLoop, order: Timestamp?, isWriter: Bool) async throws(OperationError) {
        var version = self
        for _ in 0..<loop.limits.maximumWriteRounds {
            if try await version.writePublished(loop, order: order, isWriter: isWriter) { return }
            guard let present = try await loop.records.lookUp(place, showsPending: true).record else {
                if isWriter { throw Self.swept } else { return }
            }
            guard isWriter || present.type.isPending else { return }
            version = PendingVersion(
                place: place, head: present.head, written: present.reply.dataTimestamp, changed: present.reply.timestamp
            )
        }
        throw .contended
    }

    /// Returns `false` if the version has changed since it was read.
    private func writePublished(_ loop: ProxyLoop, order: Timestamp?, isWriter: Bool) async throws(OperationError)
        -> Bool
    {
        let published = head.with(type: head.storedType.published(order: order))
        // In the same tick, so that no date changes. The writer's head may differ from that of the others.
        let change = try await loop.records.replaceHead(
            of: place, with: published, base: written, at: isWriter ? changed.next : changed.next.next)
        guard case .stored(let time) = change else { return false }
        if isWriter, head.size > Int64(loop.limits.inlineBody), place.fragments == nil {
            loop.spawn {
                await loop.sleep(Self.stragglerDelay)
                _ = try? await loop.records.replaceHead(of: place, with: published, base: written, at: time)
            }
        }
        return true
    }

    /// Publishes it if its key points to it, and returns whether that is so.
    func resolve(_ loop: ProxyLoop) async throws(OperationError) -> Bool {
        guard let time = try await commitTime(loop) else { return false }
        try await publish(loop, order: time, isWriter: false)
        return true
    }

    /// When its key was pointed to it; `nil` if that points elsewhere.
    func commitTime(_ loop: ProxyLoop) async throws(OperationError) -> Timestamp? {
        guard let key = try await loop.records.find(place.named), let current = key.head.currentVersion,
            current == VersionName.decode(place.object)?.id
        else { return nil }
        return key.reply.dataTimestamp
    }

    /// Publishes the version of a pointer that has been replaced, in case its writer has crashed after the commit.
    /// A failure is not that of the replacing write, because no client has been told of that version.
    ///
    /// - Parameter pointer: what the key held.
    static func publishReplaced(_ pointer: ObjectReply?, of key: ObjectTarget, _ loop: ProxyLoop) async {
        guard isUsed(for: key), let pointer, let id = (try? ObjectHead(decoding: pointer.head))?.currentVersion,
            let version = try? await loop.records.lookUp(key.version(id), showsPending: true).record,
            version.type.isPending
        else { return }
        try? await PendingVersion(version.target, version.reply)?
            .publish(loop, order: pointer.dataTimestamp, isWriter: false)
    }
}

extension PendingVersion {
    /// `nil` if it is not pending.
    init?(_ place: ObjectTarget, _ reply: ObjectReply) {
        guard VersionName.isOne(place.object), let head = try? ObjectHead(decoding: reply.head), head.isPending else {
            return nil
        }
        self.init(place: place, head: head, written: reply.dataTimestamp, changed: reply.timestamp)
    }
}
