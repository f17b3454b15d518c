package import NIOCore
import S3Protocol
package import StorageWire

/// One attempt to complete an upload: `probe`, `begin`, and then `commit` or `withdraw`.
///
/// It writes its choice of parts to the upload's record, which has two effects:
/// - The upload cannot be aborted for a while. Clients abort after a timeout, when the completion may still be running.
/// - It can never be completed with other parts. The first attempt may have made its object, and each completion
///   deletes the parts that it does not use.
///
/// Attempts with the same parts take turns. If one is not waited for, the next one makes the same version.
package final class UploadCompletion {
    /// The result of `begin`.
    package enum Outcome {
        case begun
        case missing
        /// Somebody has begun to complete it with other parts.
        case isCompleting
    }

    /// The items of an upload's record that describe its completion. The object does not get them.
    package static let items = [choiceItem, attemptItem, versionItem]
    /// The parts that it is being completed with.
    static let choiceItem = Array("s3-completing".utf8)
    /// The attempt that is running, as long as no other one may be.
    private static let attemptItem = Array("s3-completer".utf8)
    /// The version that all attempts make.
    static let versionItem = Array("s3-completed-as".utf8)

    /// After this time an attempt counts as interrupted, and the upload may be aborted.
    private static let timeoutSeconds: UInt64 = 60
    /// How long an attempt is waited for. It may have been interrupted, and this one may be its client's retry.
    private static let turnSeconds: UInt64 = 5
    private static let pollInterval = TimeAmount.milliseconds(50)
    private static let maxPolls = 400

    /// The version that `commit` is making, where versions are kept.
    package private(set) var pendingVersion: VersionID?

    private let upload: MultipartUpload
    private let head: ObjectHead
    private let choice: [UInt8]
    private let name: [UInt8]
    private let condition: Precondition?
    private var version: VersionID
    private var hasWritten = false

    private var loop: ProxyLoop { upload.loop }

    /// - Parameters:
    ///   - head: of the upload's record.
    ///   - choice: the same for all attempts with the same parts.
    ///   - name: unique to this attempt.
    ///   - condition: what must hold of the object that is replaced, unless that has come from this upload.
    package init(
        of upload: MultipartUpload, _ head: ObjectHead, choice: [UInt8], name: [UInt8],
        if condition: Precondition? = nil
    ) {
        self.upload = upload
        self.head = head
        self.choice = choice
        self.name = name
        self.condition = condition
        version = upload.plan.newVersionID(at: upload.loop.timestamps.next())
    }

    /// Fails if the condition does not hold now. It comes before `begin`, so that the upload can be aborted at once.
    package func probe() async throws(OperationError) {
        guard let condition else { return }
        var present = try await loop.records.find(upload.key)
        guard let refusal = condition(present?.reply) else { return }
        if let current = present?.head.currentVersion {
            present = try await loop.records.find(upload.key.version(current))
        }
        guard present?.head.upload == upload.id else { throw refusal.caused(by: .condition) }
    }

    /// Marks the upload as being completed, once it is this attempt's turn.
    package func begin() async throws(OperationError) -> Outcome {
        var outcome = try await lead()
        var polls = 0
        while outcome == .isCompleting {
            polls += 1
            guard let record = try await upload.find() else { return .missing }
            let chosen = record.head.item(Self.choiceItem)
            guard polls < Self.maxPolls, chosen == nil || chosen == choice else { return .isCompleting }
            if chosen == nil {
                outcome = try await lead()
            } else if isAnotherAttemptsTurn(record) {
                await loop.sleep(Self.pollInterval)
            } else {
                outcome = try await join(record.head)
            }
        }
        return outcome
    }

    /// Makes the object. If the condition fails, the attempt has withdrawn when this throws.
    ///
    /// - Parameter client: if it is gone before the manifest is sent, nothing is written.
    package func commit(_ manifest: ByteBuffer, _ metadata: ObjectMetadata, for client: (any ConnectedClient)? = nil)
        async throws(OperationError) -> StoredObject
    {
        try client?.checkConnected()
        hasWritten = true
        do {
            let write = try await ObjectWrite(
                loop, upload.plan.creating(.upload), metadata, length: Int64(manifest.readableBytes),
                sharedVersion: version)
            pendingVersion = write.version
            write.upload.write(manifest)
            return try await write.commit(write.upload.finish(), if: commitCondition, for: client)
        } catch {
            if error.isFailedCondition { await withdraw() }
            throw error
        }
    }

    /// Undoes an attempt that has certainly made no object, unless another one may be running. The upload can then be
    /// aborted again, and its version is deleted.
    package func withdraw() async {
        // Under eventual consistency, two attempts may both believe that they are alone.
        guard !upload.key.isEventual else { return }
        let unmarked = Self.items.reduce(head) { $0.with($1, nil) }
        // If this fails, the record stays as that of an interrupted attempt.
        let outcome = try? await upload.replaceRecord(with: unmarked) { [name] in $0.item(Self.attemptItem) == name }
        guard outcome == .begun, hasWritten, upload.plan.versioning == .kept else { return }
        _ = try? await loop.records.delete(upload.key.version(version))
    }

    /// What an earlier attempt has made does not fail the condition.
    private var commitCondition: Precondition? {
        // Under eventual consistency a condition is only a read before the write, which `probe` has made.
        guard let condition, !upload.key.isEventual else { return nil }
        return { [loop, id = upload.id, version] reply in
            let present = reply.flatMap { ObjectHead(live: $0, loop) }
            return present?.upload == id || present?.currentVersion == version ? nil : condition(reply)
        }
    }

    // MARK: Taking turns

    /// Begins as the only attempt.
    private func lead() async throws(OperationError) -> Outcome {
        version = upload.plan.newVersionID(at: loop.timestamps.next())
        return try await upload.replaceRecord(with: marked(by: name)) { [name] present in
            present.item(Self.attemptItem) == name || present.item(Self.choiceItem) == nil
        }
    }

    /// Continues what another attempt has begun. From then on neither can withdraw.
    private func join(_ begun: ObjectHead) async throws(OperationError) -> Outcome {
        let agreed = begun.item(Self.versionItem)
        version = agreed.flatMap { VersionID(parsing: $0) } ?? version
        return try await upload.replaceRecord(with: marked(by: nil)) { [choice] present in
            present.item(Self.choiceItem) == choice && present.item(Self.versionItem) == agreed
        }
    }

    private func marked(by attempt: [UInt8]?) -> ObjectHead {
        head.with(Self.choiceItem, choice).with(Self.attemptItem, attempt).with(Self.versionItem, version.text)
    }

    private func isAnotherAttemptsTurn(_ record: ObjectRecord) -> Bool {
        let now = loop.timestamps.wallTicks() / SwiftTimestamp.ticksPerSecond
        let begun = record.reply.timestamp.ticks / SwiftTimestamp.ticksPerSecond
        return record.head.item(Self.attemptItem) != nil && now < begun + Self.turnSeconds
    }

    /// Whether the upload of this record is being completed.
    static func isUnderWay(_ record: ObjectRecord, now: UInt64) -> Bool {
        record.head.item(choiceItem) != nil && isRecent(record.reply.timestamp, now: now)
    }

    /// Whether a completion that wrote something at that time may still be running.
    static func isRecent(_ time: Timestamp, now: UInt64) -> Bool {
        time.ticks / SwiftTimestamp.ticksPerSecond + timeoutSeconds > now
    }
}

extension MultipartUpload {
    /// Marks one of the store's own uploads as being completed, perhaps by several nodes at once.
    ///
    /// - Returns: `false` if it has been aborted.
    func beginCompletion(_ metadata: ObjectMetadata) async throws(OperationError) -> Bool {
        let item = UploadCompletion.choiceItem
        let head = ObjectHead(record, etag: BodyDigest.md5([]), size: 0, metadata: metadata).with(item, id)
        return try await replaceRecord(with: head) { [id] in $0.item(item) ?? id == id } == .begun
    }

    /// Writes the upload's record again, if it is still there and `allows` accepts it.
    fileprivate func replaceRecord(with head: ObjectHead, if allows: @escaping (ObjectHead) -> Bool)
        async throws(OperationError) -> UploadCompletion.Outcome
    {
        let condition: Precondition = { [loop] reply in
            guard let reply, let present = ObjectHead(live: reply, loop) else { return OperationError(.notFound) }
            return allows(present) ? nil : OperationError(.conflict)
        }
        let empty = ObjectUpload(loop, to: record, length: 0)
        do {
            _ = try await empty.finish()
            try await loop.records.commit(empty, head, if: condition)
            return .begun
        } catch {
            guard error.isFailedCondition else { throw error }
            return error.kind == .notFound ? .missing : .isCompleting
        }
    }
}
