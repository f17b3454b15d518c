import NIOCore
import StorageWire

/// Keeps an upload from being aborted while it is completed: clients abort one when they have waited in vain, though the completion may still be at work.
/// And from being completed of other parts meanwhile: each completion deletes those that it does not use.
enum UploadCompletion {
    enum Outcome {
        case begun
        case missing
        /// Somebody completes it of other parts.
        case isCompleting
        case unavailable(StorageFailure)
    }

    /// Among the upload's metadata: of which parts it is being completed.
    private static let choiceItem = Array("s3-completing".utf8)
    /// And by which attempt, as long as no other one may be at work.
    private static let attemptItem = Array("s3-completer".utf8)
    /// None of them is for the object.
    static let items = [choiceItem, attemptItem]
    /// Seconds after which whoever began it was cut off.
    private static let patience: UInt64 = 60

    /// Notes with the upload that it is being completed, perhaps by others too.
    ///
    /// - Parameter choice: the same for all who complete it of the same parts.
    static func begin(
        _ loop: ProxyLoop, _ target: ObjectTarget, _ id: [UInt8], _ head: ObjectHead,
        choice: [UInt8], then: @escaping (Outcome) -> Void
    ) {
        let now = seconds(loop)
        write(
            loop, target.beside(UploadName.upload(target.object, id)),
            head.with(choiceItem, choice).with(attemptItem, nil),
            if: { $0.item(choiceItem) == choice || !isUnderWay($0, $1, now: now) }, then: then)
    }

    static func isUnderWay(_ upload: ObjectHead, _ reply: ObjectReply, now: UInt64) -> Bool {
        upload.item(choiceItem) != nil && reply.timestamp.ticks / SwiftTimestamp.ticksPerSecond + patience > now
    }

    private static func seconds(_ loop: ProxyLoop) -> UInt64 {
        loop.timestamps.wallTicks() / SwiftTimestamp.ticksPerSecond
    }

    private static func write(
        _ loop: ProxyLoop, _ place: ObjectTarget, _ noted: ObjectHead,
        if allows: @escaping (ObjectHead, ObjectReply) -> Bool, then: @escaping (Outcome) -> Void
    ) {
        var isThere = false
        func isFree(_ reply: ObjectReply?) -> Bool {
            let present = reply.flatMap { ObjectHead(live: $0, loop) }
            isThere = present != nil
            guard let reply, let present else { return false }
            return allows(present, reply)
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
    /// One request that completes an upload. Those of the same parts take turns: each would make a version of its own.
    struct Attempt {
        /// Seconds that one is waited for. It may have been cut off, and its client is trying again.
        private static let turn: UInt64 = 5
        private static let pause = TimeAmount.milliseconds(50)
        private static let mostLooks = 400

        let loop: ProxyLoop
        /// What the upload is to become.
        let target: ObjectTarget
        let id: [UInt8]
        let head: ObjectHead
        /// The same for all who complete it of the same parts.
        let choice: [UInt8]
        /// Of no other attempt.
        let name: [UInt8]

        private var place: ObjectTarget { target.beside(UploadName.upload(target.object, id)) }

        /// Notes with the upload that it is being completed, once it is this one's turn.
        func begin(looks: Int = 0, then: @escaping (Outcome) -> Void) {
            let now = seconds(loop)
            let noted = head.with(choiceItem, choice).with(attemptItem, name)
            write(loop, place, noted, if: { $0.item(attemptItem) == name || !isUnderWay($0, $1, now: now) }) {
                if case .isCompleting = $0 { wait(looks: looks + 1, then: then) } else { then($0) }
            }
        }

        private func wait(looks: Int, then: @escaping (Outcome) -> Void) {
            ObjectRemoval.find(loop, place) { found in
                switch found {
                case .unavailable(let failure): then(.unavailable(failure))
                case .missing: then(.missing)
                case .found where looks >= Self.mostLooks: then(.isCompleting)
                case .found(let reply, let upload):
                    let now = seconds(loop)
                    guard isUnderWay(upload, reply, now: now) else { return begin(looks: looks, then: then) }
                    guard upload.item(choiceItem) == choice else { return then(.isCompleting) }
                    let end = reply.timestamp.ticks / SwiftTimestamp.ticksPerSecond + Self.turn
                    guard upload.item(attemptItem) != nil, now < end else {
                        return UploadCompletion.begin(loop, target, id, head, choice: choice, then: then)
                    }
                    loop.eventLoop.assumeIsolated().scheduleTask(in: Self.pause) { wait(looks: looks + 1, then: then) }
                }
            }
        }

        /// For one that is sure to have made no object: the upload may be aborted again, unless another attempt may be at work.
        func withdraw(then: @escaping () -> Void) {
            // There two may both believe that they are alone.
            guard !target.isEventual else { return then() }
            let plain = head.with(choiceItem, nil).with(attemptItem, nil)
            // If that fails the note counts until `patience` is over.
            write(loop, place, plain, if: { upload, _ in upload.item(attemptItem) == name }, then: { _ in then() })
        }
    }
}
