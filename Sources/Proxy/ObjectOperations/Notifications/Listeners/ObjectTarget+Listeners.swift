import Access
import S3Protocol
import StorageWire

/// Publishes what happens to an object to the `EventHub`.
extension ObjectTarget {
    /// Who works on an object that listeners may hear of.
    enum Agent {
        case client, store, lifecycle
    }

    func isWatched(_ loop: ProxyLoop) -> Bool {
        agent != nil && loop.listeners?.watches(container, in: account) == true
    }

    /// Whether `ObjectUpload.make` reports the new object. A listener can come while the body arrives, so it mostly
    /// does. For a client's plain PUT that would cost an allocation, and `ObjectWriter` looks afterwards instead.
    var reportsCreation: Bool { events != nil || agent != nil && (agent != .client || creation != .put) }

    func publish(
        _ event: NotificationRules.Event, _ subject: EventSource.Subject, at time: Timestamp?, _ loop: ProxyLoop
    ) {
        guard loop.listeners?.isActive == true else { return }
        let name: LiveEvent.Name? =
            switch event {
            case .put: .put
            case .post: .post
            case .copy: .copy
            case .upload: .upload
            case .deletion, .expiration: agent == .lifecycle && subject.version != nil ? .versionExpiry : .deletion
            case .deletionMark, .expirationMark: .deleteMarker
            case .read: .get
            case .headRead: .head
            // `ObjectPermit.publish(change:of:)` has the object's size, which these events need.
            case .tags, .tagsRemoval, .accessControlList: nil
            }
        if let name { publish(as: name, subject, at: time, loop) }
    }

    func publish(as name: LiveEvent.Name, _ subject: EventSource.Subject, at time: Timestamp?, _ loop: ProxyLoop) {
        guard agent != nil, object.first != 0, let hub = loop.listeners,
            hub.wants(name, account: account, bucket: container, key: object)
        else { return }
        let time = time ?? loop.timestamps.next()
        var event = LiveEvent(
            name, account: account, bucket: container, key: object, at: time, date: loop.date(of: time))
        event.size = subject.size.map { Int(clamping: $0) }
        event.etag = subject.etag.map { String(decoding: $0, as: UTF8.self) }
        event.version = subject.version.map { String(decoding: $0.s3Text, as: UTF8.self) }
        // Reading the metadata of such an object takes its key.
        if case .customer? = encryption {} else { event.metadata = subject.metadata?.minioFields }
        event.sender = events?.sender
        hub.publish(event)
    }
}

extension EventSource.Subject {
    /// An object that has just been stored.
    ///
    /// - Parameter md5: of its own bytes.
    init(_ metadata: ObjectMetadata, version: VersionID?, md5: [UInt8], size: Int64) {
        let type = StoredType(metadata.contentType)
        self.init(
            version: version, etag: type.whole?.etag ?? ByteText.hex(md5), size: type.size(of: size), metadata: metadata
        )
    }
}
