import Access
import NIOCore
import StorageWire

/// Moves the bytes of an object to another storage policy. Its name, the time of its last change and all that is known of it stay as they are.
///
/// The bytes are copied as the parts of an upload, which is noted first. Then the object is reserved and written once more, right above its last change, and leads to the copies. Whatever a client
/// does meanwhile either comes before, and ends the move, or comes later and counts.
///
/// Two nodes may do this at the same time, or one once more: names and contents of all that is written follow from the object and the policy, so that nothing depends on whose write it is. For the same reason
/// nobody removes copies because his own move has failed: `abandon` does, when the object has become another one. `UploadSweeper` removes them when the object is gone.
///
/// Keeps itself until it is done. Bound to its event loop.
final class ObjectMove {
    enum Outcome {
        case moved
        /// It has changed meanwhile, or can't be moved.
        case passed
        case unavailable(StorageFailure)
    }

    private let loop: ProxyLoop
    private let target: ObjectTarget
    private let reply: ObjectReply
    private let object: ObjectHead
    private let policy: UInt8
    private let id: [UInt8]
    private let completion: (Outcome) -> Void
    private var type: StoredType
    private var upload: ObjectUpload?

    private init(
        _ loop: ProxyLoop, _ target: ObjectTarget, _ reply: ObjectReply, _ object: ObjectHead, to policy: UInt8,
        completion: @escaping (Outcome) -> Void
    ) {
        self.loop = loop
        self.target = target.beside(target.object)
        self.reply = reply
        self.object = object
        self.policy = policy
        self.completion = completion
        type = StoredType(object.contentType)
        id = ByteText.hex(BodyDigest.md5(Array("\(policy)/\(reply.timestamp.rawValue)/".utf8) + target.object))
    }

    /// - Parameters:
    ///   - target: the object, or a version of one.
    ///   - reply: how it was found, with its head.
    static func run(
        _ loop: ProxyLoop, _ target: ObjectTarget, _ reply: ObjectReply, _ object: ObjectHead, to policy: UInt8,
        completion: @escaping (Outcome) -> Void
    ) {
        // The closures keep it until its end.
        ObjectMove(loop, target, reply, object, to: policy, completion: completion).probe()
    }

    /// Whether the object could be written right above its last change: a conditional write that failed may stand against it, until the replicas forget that.
    private func probe() {
        var reservation: ObjectReservation?
        reservation = ObjectReservation(loop, target: target, after: reply.timestamp) { [self] outcome in
            reservation?.release()
            reservation = nil
            switch outcome {
            case .unavailable(let failure):
                completion(failure.reason == .busy ? .passed : .unavailable(failure))
            case .held(let held): held.object?.timestamp == reply.timestamp ? begin() : completion(.passed)
            }
        }
        reservation?.start()
    }

    private var note: ObjectTarget { target.beside(UploadName.upload(target.object, id)) }

    private func begin() {
        EmptyObject.write(loop, note, StoredType.move(to: policy)) { [self] failure in
            if let failure { return completion(.unavailable(failure)) }
            if type.whole == nil { copyBytes() } else { copyParts() }
        }
    }

    // MARK: Copies

    private func copyBytes() {
        let part = target.beside(UploadName.part(1, of: id, in: policy))
        let time = reply.timestamp
        ObjectTransfer.run(
            loop, target, to: { $1.timestamp == time ? part : nil },
            // The object's own head says all of this, and its size counts once.
            amend: { ($0.size, $0.deleteAt, $0.headers) = (0, 0, []) }
        ) { [self] outcome in
            switch outcome {
            case .missing: completion(.passed)
            case .unavailable(let failure): completion(.unavailable(failure))
            case .copied:
                type.policy = policy
                type.body = id
                commit([])
            }
        }
    }

    private func copyParts() {
        let place = { [target, id, policy] in target.beside(UploadName.part($0, of: id, in: policy)) }
        PartsCopy.run(loop, target, changed: reply.timestamp, to: place) { [self] outcome in
            switch outcome {
            case .changed, .foreign: completion(.passed)
            case .unavailable(let failure): completion(.unavailable(failure))
            case .copied(let manifest):
                leaveParts { [self] in
                    type.policy = policy
                    type.whole?.upload = id
                    commit(manifest)
                }
            }
        }
    }

    /// Has the parts of before kept for a while: somebody may be reading them.
    private func leaveParts(then: @escaping () -> Void) {
        guard let whole = type.whole, let upload = whole.upload else { return then() }
        let checksum = object.item(S3Item.checksum).flatMap { ObjectChecksum(stored: $0) }
        CompletedUpload.write(loop, target.named, upload, etag: whole.etag, checksum, isLeft: true) {
            [self] failure in
            if let failure { completion(.unavailable(failure)) } else { then() }
        }
    }

    // MARK: The object

    /// - Parameter text: what it has for bytes from now on.
    private func commit(_ text: [UInt8]) {
        // Whoever takes the move for one that was cut off removes the note first.
        let head = ObjectHead(note, etag: BodyDigest.md5([]), size: 0, metadata: StoredType.move(to: policy))
        UploadCompletion.begin(loop, target, id, head, choice: id) { [self] outcome in
            switch outcome {
            case .begun: write(text)
            case .missing, .isCompleting: completion(.passed)
            case .unavailable(let failure): completion(.unavailable(failure))
            }
        }
    }

    private func write(_ text: [UInt8]) {
        var head = object
        if type.written == nil, reply.dataTimestamp.ticks != reply.timestamp.ticks {
            type.written = reply.dataTimestamp
        }
        head.contentType = type.bytes
        let time = reply.timestamp
        let upload = ObjectUpload(
            loop, target: target, condition: { $0?.timestamp == time }, expectedLength: Int64(text.count),
            seal: { etag, size in
                if !text.isEmpty { (head.etag, head.size) = (etag, size) }
                return head
            },
            completion: { [self] outcome in
                self.upload = nil
                switch outcome {
                case .conditionFailed, .refused: completion(.passed)
                case .stored:
                    Self.keep(loop, target, id, object) { [completion] failure in
                        completion(failure.map { .unavailable($0) } ?? .moved)
                    }
                case .unavailable(let failure):
                    // What only a few replicas have counts from the next moment on, before a client changes what it would replace.
                    Self.look(loop, target) { [completion] _ in completion(.unavailable(failure)) }
                }
            })
        upload.repeated = time
        self.upload = upload
        upload.write(ByteBuffer(bytes: text))
        upload.finish()
    }

    /// Notes that an object has its bytes from an upload, which is none any more.
    private static func keep(
        _ loop: ProxyLoop, _ target: ObjectTarget, _ id: [UInt8], _ object: ObjectHead,
        then: @escaping (StorageFailure?) -> Void
    ) {
        CompletedUpload.write(loop, target.named, id, etag: object.visibleETag, nil) { failure in
            if let failure { return then(failure) }
            UploadAbort.remove([UploadName.upload(target.object, id)], beside: target, loop, then: then)
        }
    }

    /// Asks all replicas.
    private static func look(
        _ loop: ProxyLoop, _ target: ObjectTarget, then: @escaping (ObjectRead.Outcome) -> Void
    ) {
        var read: ObjectRead?
        read = ObjectRead(loop, target: target, wanted: .head, newest: true) { outcome in
            read?.end()
            read = nil
            then(outcome)
        }
        read?.start()
    }

    /// Gives a key the storage policy of its current version, because listings show the key's.
    ///
    /// Like a move, it writes right above the key's last change, so whatever a client does meanwhile wins.
    static func updatePointer(_ loop: ProxyLoop, _ key: ObjectTarget, then: @escaping (StorageFailure?) -> Void) {
        func find(_ target: ObjectTarget, _ use: @escaping (ObjectReply, ObjectHead) -> Void) {
            ObjectRemoval.find(loop, target) { found in
                switch found {
                case .found(let reply, let object): use(reply, object)
                case .missing: then(nil)
                case .unavailable(let failure): then(failure)
                }
            }
        }
        let target = key.beside(key.object)
        find(target) { reply, pointer in
            guard let id = pointer.currentVersion else { return then(nil) }
            find(key.version(id)) { _, version in
                var (head, type) = (pointer, StoredType(pointer.contentType))
                let policy = StoredType(version.contentType).policy
                guard type.policy != policy else { return then(nil) }
                type.policy = policy
                head.contentType = type.bytes
                var upload: ObjectUpload?
                upload = ObjectUpload(
                    loop, target: target, condition: { $0?.timestamp == reply.timestamp }, expectedLength: 0,
                    seal: { _, _ in head },
                    completion: { outcome in
                        upload = nil
                        guard case .unavailable(let failure) = outcome else { return then(nil) }
                        look(loop, target) { _ in then(failure) }
                    })
                upload?.repeated = reply.timestamp
                upload?.finish()
            }
        }
    }

    /// Ends a move that was cut off long ago: the object leads to the copies, or they go.
    ///
    /// They only go once the object is newer than the move: as long as it is not, a replica that was away since may bring one back that needs them. Then the move is done again some day.
    ///
    /// - Parameters:
    ///   - target: what was moved.
    ///   - begun: when the move was noted.
    ///   - now: seconds since 1970.
    static func abandon(
        _ loop: ProxyLoop, _ target: ObjectTarget, _ id: [UInt8], begun: Timestamp, now: UInt64,
        then: @escaping (StorageFailure?) -> Void
    ) {
        let target = target.beside(target.object)
        look(loop, target) { outcome in
            let changed: Timestamp
            switch outcome {
            case .unavailable(let failure): return then(failure)
            // Of a deletion that all replicas have confirmed nothing is left.
            case .notFound(let timestamp): changed = timestamp == .never ? begun.next : timestamp
            case .found(let reply):
                guard let object = try? ObjectHead(decoding: reply.head) else { return then(nil) }
                let type = StoredType(object.contentType)
                if (type.whole?.upload ?? type.body) == id { return keep(loop, target, id, object, then: then) }
                changed = reply.dataTimestamp
            }
            guard changed > begun else { return then(nil) }
            // It looks for versions that lead there.
            UploadAbort.run(loop, target, id, now: now) { outcome in
                if case .unavailable(let failure) = outcome { then(failure) } else { then(nil) }
            }
        }
    }
}

extension StoredType {
    private static let moveType = Array("application/x-move".utf8)

    /// Of what notes a move that is under way, under the name of an upload.
    fileprivate static func move(to policy: UInt8) -> ObjectMetadata {
        var type = StoredType(visible: moveType[...])
        type.policy = policy
        return ObjectMetadata(contentType: type.bytes)
    }

    /// No client can say so: it has a parameter that is not his.
    package var isMove: Bool { policy != nil && visible.elementsEqual(Self.moveType) }
}

extension ObjectHead {
    /// Whether it has bytes that can be moved: its own, or those of its parts. Segments of other large objects are objects that move by themselves.
    var isMovable: Bool {
        let type = StoredType(contentType)
        return size > 0 && type.link == nil && type.version == nil && (type.whole == nil || type.whole?.upload != nil)
    }
}
