import StorageWire

/// An object without bytes that only the store itself writes: all that it says is in its name and its metadata.
enum EmptyObject {
    static func write(
        _ loop: ProxyLoop, _ place: ObjectTarget, _ metadata: ObjectMetadata, then: @escaping (StorageFailure?) -> Void
    ) {
        var upload: ObjectUpload?
        upload = ObjectUpload(
            loop, target: place, expectedLength: 0,
            seal: { etag, size in ObjectHead(place, etag: etag, size: size, metadata: metadata) },
            completion: { outcome in
                upload = nil
                switch outcome {
                case .stored: then(nil)
                case .unavailable(let failure): then(failure)
                case .conditionFailed, .refused: then(StorageFailure(.busy, "a mark could not be written"))
                }
            })
        upload?.finish()
    }
}
