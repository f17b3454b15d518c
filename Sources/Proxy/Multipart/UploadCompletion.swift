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

    /// Among the upload's metadata.
    static let item = Array("s3-completing".utf8)
    /// Seconds after which whoever began it was cut off.
    private static let patience: UInt64 = 60

    /// Notes with the upload that it is being completed.
    ///
    /// - Parameter choice: the same for all who complete it of the same parts.
    static func begin(
        _ loop: ProxyLoop, _ target: ObjectTarget, _ id: [UInt8], _ head: ObjectHead,
        choice: [UInt8], then: @escaping (Outcome) -> Void
    ) {
        let place = target.beside(UploadName.upload(target.object, id))
        let noted = head.with(item, choice)
        let now = loop.timestamps.wallTicks() / SwiftTimestamp.ticksPerSecond
        var isThere = false
        func isFree(_ reply: ObjectReply?) -> Bool {
            let present = reply.flatMap { ObjectHead(live: $0, loop) }
            isThere = present != nil
            guard let reply, let present else { return false }
            return present.item(item) == choice || !isUnderWay(present, reply, now: now)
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

    static func isUnderWay(_ upload: ObjectHead, _ reply: ObjectReply, now: UInt64) -> Bool {
        upload.item(item) != nil && reply.timestamp.ticks / SwiftTimestamp.ticksPerSecond + patience > now
    }
}
