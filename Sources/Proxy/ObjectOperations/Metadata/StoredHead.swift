import StorageWire

/// The newest head that any replica has of an object, even if the object has expired or is a pending version.
struct StoredHead: Sendable {
    let head: ObjectHead
    let timestamp: Timestamp

    /// Gives `nil` if the object is deleted, or never existed.
    static func read(_ loop: ProxyLoop, _ target: ObjectTarget, then: @escaping StorageCallback<StoredHead?>) {
        var target = target
        target.showsPending = true
        var read: ObjectRead?
        read = ObjectRead(loop, target: target, wanted: .head, newest: true) { outcome in
            read?.end()
            read = nil
            switch outcome {
            case .unavailable(let failure): then(.failure(failure))
            case .notFound: then(.success(nil))
            case .found(let reply):
                guard let head = try? ObjectHead(decoding: reply.head) else {
                    return then(.failure(StorageFailure(.corrupt, "the head of an object is invalid")))
                }
                then(.success(StoredHead(head: head, timestamp: reply.timestamp)))
            }
        }
        read?.start()
    }
}
