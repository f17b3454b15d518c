import Access
import HTTPServer
import NIOCore
import S3Protocol
package import StorageWire

extension ProxyRequest {
    /// In bytes. Events wait in queues, and a header can be much longer.
    private static let maxUserAgentLength = 256

    var eventOrigin: EventSource.Origin {
        var origin = EventSource.Origin(
            principal: requester.name ?? Array("Anonymous".utf8), address: exchange.remoteAddress?.ipAddress ?? "",
            requestID: transactionID)
        origin.userAgent = head.value(of: "user-agent").map { Array($0.prefix(Self.maxUserAgentLength)) } ?? []
        return origin
    }
}

extension ObjectPermit {
    /// Tells listeners that the tags or a lock of the object have changed.
    package func publish(change name: LiveEvent.Name, of object: ObjectHead) {
        guard target.isWatched(loop) else { return }
        var subject = EventSource.Subject(
            ObjectMetadata(contentType: object.contentType), version: responseVersion, md5: object.etag,
            size: object.size)
        subject.metadata = nil
        target.publish(as: name, subject, at: nil, loop)
    }

    /// Reports a GET or a HEAD. The read goes on if its event cannot be stored, such as on a full disk.
    func reportRead(etag: [UInt8], size: UInt64?) async {
        let event: NotificationRules.Event = request.head.method == .head ? .headRead : .read
        guard target.isWatched(loop) || target.events?.hasRule(for: event, key: key) == true else { return }
        let subject = EventSource.Subject(version: responseVersion, etag: etag, size: size.map { Int64(clamping: $0) })
        let _: StorageFailure? = await request.wait { target.tell(event, about: subject, attempts: 1, loop, then: $0) }
    }

    private var responseVersion: VersionID? { request.versionID.flatMap { VersionID(parsing: $0) } }
}

extension BucketPermit {
    /// Tells listeners that the bucket was created or deleted.
    func publish(_ change: LiveEvent.Name) {
        guard let hub = loop.listeners, hub.wants(change, account: account, bucket: name, key: []) else { return }
        let time = loop.timestamps.next()
        var event = LiveEvent(change, account: account, bucket: name, at: time, date: loop.date(of: time))
        event.sender = EventSource(nil, request.eventOrigin).sender
        hub.publish(event)
    }
}
