import NIOCore
import S3Protocol
package import StorageWire

/// Keeps an upload from being aborted while it is completed: clients abort one when they have waited in vain, though the completion may still be at work.
/// And from being completed of other parts, however long ago the first one began: it may have made its object, and each completion deletes the parts that it does not use.
package enum UploadCompletion {
    package enum Outcome {
        case begun
        case missing
        /// Somebody has begun to complete it of other parts.
        case isCompleting
        case unavailable(StorageFailure)
    }

    /// Among the upload's metadata: of which parts it is being completed.
    private static let choiceItem = Array("s3-completing".utf8)
    /// And by which attempt, as long as no other one may be at work.
    private static let attemptItem = Array("s3-completer".utf8)
    /// And which version they make, all who complete it of these parts.
    static let versionItem = Array("s3-completed-as".utf8)
    /// None of them is for the object.
    package static let items = [choiceItem, attemptItem, versionItem]
    /// Seconds after which whoever began it was cut off, and it may be aborted.
    private static let patience: UInt64 = 60

    /// Notes with the upload that it is being completed, perhaps by others too.
    ///
    /// - Parameter choice: the same for all who complete it of the same parts.
    static func begin(
        _ loop: ProxyLoop, _ target: ObjectTarget, _ id: [UInt8], _ head: ObjectHead,
        choice: [UInt8], then: @escaping (Outcome) -> Void
    ) {
        write(
            loop, target.beside(UploadName.upload(target.object, id)),
            head.with(choiceItem, choice).with(attemptItem, nil),
            if: { $0.item(choiceItem) ?? choice == choice }, then: then)
    }

    /// What says the same among the metadata of an upload that nobody knows of yet.
    static func item(choice: [UInt8]) -> MetadataItem { MetadataItem(name: choiceItem, value: choice) }

    static func isUnderWay(_ upload: ObjectHead, _ reply: ObjectReply, now: UInt64) -> Bool {
        upload.item(choiceItem) != nil && isRecent(reply.timestamp, now: now)
    }

    /// Whether a completion that wrote something at that time may still be running.
    static func isRecent(_ time: Timestamp, now: UInt64) -> Bool { time.ticks / SwiftTimestamp.ticksPerSecond + patience > now }

    private static func seconds(_ loop: ProxyLoop) -> UInt64 {
        loop.timestamps.wallTicks() / SwiftTimestamp.ticksPerSecond
    }

    private static func write(
        _ loop: ProxyLoop, _ place: ObjectTarget, _ noted: ObjectHead,
        if allows: @escaping (ObjectHead) -> Bool, then: @escaping (Outcome) -> Void
    ) {
        var isThere = false
        func isFree(_ reply: ObjectReply?) -> Bool {
            let present = reply.flatMap { ObjectHead(live: $0, loop) }
            isThere = present != nil
            return present.map(allows) ?? false
        }
        var upload: ObjectUpload?
        upload = ObjectUpload(
            loop, target: place, condition: isFree,
            expectedLength: 0, seal: { _, _ in noted },
            completion: { outcome in
                upload = nil
                switch outcome {
                case .stored: then(.begun)
                case .conditionFailed, .refused: then(isThere ? .isCompleting : .missing)
                case .unavailable(let failure): then(.unavailable(failure))
                }
            })
        upload?.finish()
    }
}

extension UploadCompletion {
    /// One request that completes an upload. Those of the same parts take turns; where one is not waited for, the next one makes the same version.
    ///
    /// Bound to its event loop.
    package final class Attempt {
        /// Seconds that one is waited for. It may have been cut off, and its client is trying again.
        private static let turn: UInt64 = 5
        private static let pause = TimeAmount.milliseconds(50)
        private static let mostLooks = 400

        private let loop: ProxyLoop
        private let target: ObjectTarget
        private let id: [UInt8]
        private let head: ObjectHead
        private let choice: [UInt8]
        private let name: [UInt8]
        private let condition: ObjectUpload.Condition?
        /// What it makes, if the container keeps versions.
        private var version: VersionID
        private var hasWritten = false

        /// - Parameters:
        ///   - target: what the upload is to become.
        ///   - choice: the same for all who complete it of the same parts.
        ///   - name: of no other attempt.
        ///   - condition: what must hold of the object that is replaced, unless that has come from this upload.
        package init(
            _ loop: ProxyLoop, _ target: ObjectTarget, _ id: [UInt8], _ head: ObjectHead, choice: [UInt8],
            name: [UInt8], condition: ObjectUpload.Condition? = nil
        ) {
            self.loop = loop
            self.target = target
            self.id = id
            self.head = head
            self.choice = choice
            self.name = name
            self.condition = condition
            version = target.newVersionID(at: loop.timestamps.next())
        }

        private var place: ObjectTarget { target.beside(UploadName.upload(target.object, id)) }

        /// Whether the condition holds for now. To be asked first: who has not begun keeps nobody from aborting the upload.
        package func probe(then: @escaping (Result<Bool, StorageFailure>) -> Void) {
            guard let condition else { return then(.success(true)) }
            func isOwn(_ found: ObjectRemoval.Found) {
                switch found {
                case .unavailable(let failure): then(.failure(failure))
                case .missing: then(.success(false))
                case .found(_, let object): then(.success(object.upload == id))
                }
            }
            ObjectRemoval.find(loop, target) { [self] found in
                switch found {
                case .unavailable(let failure): then(.failure(failure))
                case .missing: then(.success(condition(nil)))
                case .found(let reply, let object):
                    if condition(reply) { return then(.success(true)) }
                    guard let current = object.currentVersion else { return isOwn(found) }
                    ObjectRemoval.find(loop, target.version(current), then: isOwn)
                }
            }
        }

        /// Notes with the upload that it is being completed, once it is this one's turn.
        package func begin(looks: Int = 0, then: @escaping (Outcome) -> Void) {
            version = target.newVersionID(at: loop.timestamps.next())
            note(by: name, looks: looks, then: then) { [name] upload in
                upload.item(attemptItem) == name || upload.item(choiceItem) == nil
            }
        }

        /// Goes on with what another attempt has begun. From then on none of them can withdraw.
        private func join(_ upload: ObjectHead, looks: Int, then: @escaping (Outcome) -> Void) {
            let agreed = upload.item(versionItem)
            version = agreed.flatMap { VersionID(parsing: $0) } ?? version
            note(by: nil, looks: looks, then: then) { [choice] upload in
                upload.item(choiceItem) == choice && upload.item(versionItem) == agreed
            }
        }

        private func note(
            by attempt: [UInt8]?, looks: Int, then: @escaping (Outcome) -> Void,
            if allows: @escaping (ObjectHead) -> Bool
        ) {
            let noted = head.with(choiceItem, choice).with(attemptItem, attempt).with(versionItem, version.text)
            write(loop, place, noted, if: allows) { [self] in
                if case .isCompleting = $0 { wait(looks: looks + 1, then: then) } else { then($0) }
            }
        }

        private func wait(looks: Int, then: @escaping (Outcome) -> Void) {
            ObjectRemoval.find(loop, place) { [self] found in
                switch found {
                case .unavailable(let failure): then(.unavailable(failure))
                case .missing: then(.missing)
                case .found where looks >= Self.mostLooks: then(.isCompleting)
                case .found(let reply, let upload):
                    guard let chosen = upload.item(choiceItem) else { return begin(looks: looks, then: then) }
                    guard chosen == choice else { return then(.isCompleting) }
                    let end = reply.timestamp.ticks / SwiftTimestamp.ticksPerSecond + Self.turn
                    guard upload.item(attemptItem) != nil, seconds(loop) < end else {
                        return join(upload, looks: looks, then: then)
                    }
                    loop.eventLoop.assumeIsolated().scheduleTask(in: Self.pause) { [self] in
                        wait(looks: looks + 1, then: then)
                    }
                }
            }
        }

        /// What takes the manifest, for one that has begun.
        package func make(
            _ metadata: ObjectMetadata, length: Int, completion: @escaping (ObjectUpload.Outcome, VersionID?) -> Void
        ) -> ObjectUpload {
            var target = target
            target.creation = .upload
            hasWritten = true
            // Where consistency is eventual a condition is never more than a look before the write, which `probe` has had.
            let condition = (target.isEventual ? nil : condition).map { holds -> ObjectUpload.Condition in
                { [loop, id, version] reply in
                    let object = reply.flatMap { ObjectHead(live: $0, loop) }
                    return object?.upload == id || object?.currentVersion == version || holds(reply)
                }
            }
            return ObjectUpload.make(
                loop, target, metadata, condition: condition, shared: version, expectedLength: Int64(length),
                completion: completion)
        }

        /// For one that is sure to have made no object: the upload may be aborted again, and the version goes, unless another attempt may be at work.
        package func withdraw(then: @escaping () -> Void) {
            // There two may both believe that they are alone.
            guard !target.isEventual else { return then() }
            let plain = items.reduce(head) { $0.with($1, nil) }
            write(loop, place, plain, if: { [name] in $0.item(attemptItem) == name }) { [self] outcome in
                // If that fails the note stays, as of one that was cut off.
                guard case .begun = outcome, hasWritten, target.versioning == .kept else { return then() }
                ObjectChanges.delete(loop, target.version(version)) { _ in then() }
            }
        }
    }
}
