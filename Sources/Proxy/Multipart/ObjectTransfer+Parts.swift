import Access
import NIOCore
import StorageWire

extension ObjectTransfer {
    /// Copies an object to another container. One that was sent in parts gets parts of its own there: those of the original go with it.
    ///
    /// - Parameter destination: where it goes, by the time of its last change.
    static func runWithParts(
        _ loop: ProxyLoop, _ source: ObjectTarget, to destination: @escaping (Timestamp) -> ObjectTarget?,
        completion: @escaping (Outcome) -> Void
    ) {
        func asItIs() { run(loop, source, to: { destination($1.timestamp) }, completion: completion) }
        ObjectRemoval.find(loop, source) { found in
            if case .unavailable(let failure) = found { return completion(.unavailable(failure)) }
            guard case .found(let reply, let object) = found, StoredType(object.contentType).whole?.upload != nil,
                let target = destination(reply.timestamp)
            else { return asItIs() }
            let attempt = Array("\(loop.timestamps.next().rawValue)/".utf8)
            let id = ByteText.hex(BodyDigest.md5(attempt + target.object))
            // They are found by that if nothing comes of it, and stay until then.
            CompletedUpload.write(loop, target, id, etag: object.visibleETag, nil, isLeft: true) { failure in
                if let failure { return completion(.unavailable(failure)) }
                let parts = { target.beside(UploadName.part($0, of: id)) }
                PartsCopy.run(loop, source, changed: reply.timestamp, to: parts) { outcome in
                    switch outcome {
                    case .passed: asItIs()
                    case .unavailable(let failure): completion(.unavailable(failure))
                    case .copied(let manifest): store(manifest, of: id, as: object, at: target, loop, then: completion)
                    }
                }
            }
        }
    }

    private static func store(
        _ manifest: [UInt8], of id: [UInt8], as object: ObjectHead, at target: ObjectTarget, _ loop: ProxyLoop,
        then: @escaping (Outcome) -> Void
    ) {
        var (head, type) = (object, StoredType(object.contentType))
        type.whole?.upload = id
        type.policy = nil
        head.contentType = type.bytes
        (head.account, head.container, head.object) = (target.account, target.container, target.object)
        var upload: ObjectUpload?
        upload = ObjectUpload(
            loop, target: target, expectedLength: Int64(manifest.count),
            seal: { etag, size in
                (head.etag, head.size) = (etag, size)
                return head
            },
            completion: { outcome in
                upload = nil
                switch outcome {
                case .unavailable(let failure): then(.unavailable(failure))
                case .conditionFailed, .refused: then(.unavailable(StorageFailure(.busy, "another write came first")))
                case .stored:
                    // From now on the parts go with the copy.
                    CompletedUpload.write(loop, target, id, etag: object.visibleETag, nil) {
                        then($0.map { .unavailable($0) } ?? .copied)
                    }
                }
            })
        upload?.write(ByteBuffer(bytes: manifest))
        upload?.finish()
    }
}
