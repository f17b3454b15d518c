import NIOCore
import StorageWire

/// Moves the large body of one record to the storage policy that its target names, for a transition or a conversion.
///
/// The body is copied as it is stored, and the record is written again under its name, right after its last change.
/// That frees the old body. A client's concurrent change either comes first and ends the move, or comes later and wins.
/// The record keeps its label, so snapshots go on seeing it, and nothing is kept for them.
struct BodyMove {
    enum Outcome: Equatable {
        case moved
        /// The record is gone, or has no bytes that belong elsewhere.
        case needless
        /// The record has changed, or is about to.
        case postponed
    }

    let loop: ProxyLoop
    let target: ObjectTarget
    /// Lets records that share a body go on sharing it.
    var movedBodies: MovedBodies?

    /// For so long the writer of a pending version may be about to publish it.
    private static let pendingSeconds: Int64 = 60

    /// - Parameter isTransition: whether the record is a part that goes to another storage class. Otherwise a record
    ///   that has its own storage class stays there.
    func run(isTransition: Bool = false) async throws(OperationError) -> Outcome {
        // It is read as it is stored: with its label, and not from a base.
        let found = try await loop.replicas.read(target, .body)
        defer { found.end() }
        guard let head = found.reply?.head else { return .needless }
        guard var head = try? ObjectHead(decoding: head) else { throw Records.invalidHead }
        guard head.size > loop.limits.largestReplicatedBody, found.reply?.bodyLength != 0,
            isTransition || head.movedPolicy == nil
        else { return .needless }
        let before = head
        if isTransition { head = head.with(S3Item.movedPolicy, Array(String(target.bodyPolicy).utf8)) }
        guard found.bodyPolicy != target.bodyPolicy || head != before else { return .needless }

        guard try await found.openBody(mayReadAgain: true, whileConnected: nil),
            let source = RecordRead(found, isRaw: true).record(at: target, loop)
        else { return .postponed }
        if head.isPending, loop.timestamps.trustedSeconds - source.reply.timestamp.seconds < Self.pendingSeconds {
            return .postponed
        }
        return try await move(source, as: head)
    }

    private func move(_ source: OpenRecord, as head: ObjectHead) async throws(OperationError) -> Outcome {
        let bodies = source.sources
        let twins = await movedBodies?.begin(bodies, beside: target, loop)
        var stored: Timestamp?
        defer { movedBodies?.end(bodies, movedTo: target.object, at: stored) }

        // No fence has to refuse it, because no snapshot is changed.
        let upload = ObjectUpload(loop, to: target.unstamped(), length: head.size)
        if let twins, await upload.share(twins, etag: head.etag) {
            _ = try await upload.finish()
        } else {
            do { try await ObjectTransfer.send(source, as: head, to: upload, sharesBody: true, loop) } catch {
                // A download that breaks off does not say why. Replicas that have met damage refuse the next read.
                if upload.failure == nil { try await loop.replicas.read(target, .body).end() }
                throw error
            }
        }
        stored = try await loop.records.replaceInPlace(source.record, with: upload, head)
        return stored == nil ? .postponed : .moved
    }
}
