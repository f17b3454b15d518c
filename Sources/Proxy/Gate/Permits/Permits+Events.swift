import Access
import HTTPServer
import NIOCore
package import S3Protocol
package import StorageWire

extension ProxyRequest {
    /// In bytes. Events wait in queues, and a header can be much longer.
    private static let maxUserAgentLength = 256

    var eventOrigin: EventSource.Origin {
        var origin = EventSource.Origin(
            principal: requester.name ?? Array("Anonymous".utf8), address: exchange.remoteAddress?.ipAddress ?? "",
            requestID: transactionID)
        origin.userAgent = head.value(of: "user-agent").map { Array($0.prefix(Self.maxUserAgentLength)) } ?? []
        if let user = requester.signer?.user, user.account == MinIORootUser.account {
            let isRoot = user.name == MinIORootUser.name
            origin.minioName = isRoot ? MinIORootUser.keyID(inPath: user.path) : EscapedName.decode(user.name)
        }
        return origin
    }
}

extension ObjectPermit {
    private var events: ObjectEvents { ObjectEvents(loop, plan) }

    /// Returns once those who subscribe to a change of the object are sure to be notified.
    package func notify(_ event: NotificationRules.Event) async throws {
        try await events.announce(event, about: EventSource.Subject(version: responseVersion))
    }

    /// Has a change replicated to other sites.
    package func queueForRemotes() async throws { try await events.queueForRemotes() }

    /// Sends MinIO's event for a change of the object's tags or lock.
    package func notify(change event: NotificationRules.Event, of object: ObjectHead) async throws {
        guard events.isWatched || plan.events?.hasRule(for: event, key: key) == true else { return }
        try await events.announce(event, about: EventSource.Subject(existing: object, version: responseVersion))
    }

    /// Reports a GET or a HEAD. The read goes on if its event cannot be stored, such as on a full disk.
    func reportRead(of object: ObjectHead, etag: [UInt8], size: UInt64?) async {
        let event: NotificationRules.Event = request.head.method == .head ? .headRead : .read
        guard events.isWatched || plan.events?.hasRule(for: event, key: key) == true else { return }
        var subject = EventSource.Subject(existing: object, version: responseVersion)
        subject.etag = etag
        subject.size = size.map { Int64(clamping: $0) }
        // Behind a symlink, the metadata is that of an object in a bucket with other readers.
        if object.container != target.container || object.account != target.account { subject.metadata = nil }
        try? await events.announce(event, about: subject, attempts: 1)
    }

    private var responseVersion: VersionID? { request.versionID.flatMap { VersionID(parsing: $0) } }
}

extension BucketPermit {
    /// Notifies listeners that the bucket was created or deleted.
    func publish(_ change: LiveEvent.Name) {
        guard let hub = loop.listeners, hub.wants(change, account: account, bucket: name, key: []) else { return }
        let time = loop.timestamps.next()
        var event = LiveEvent(change, account: account, bucket: name, at: time, date: loop.date(of: time))
        event.sender = request.eventOrigin.sender
        hub.publish(event)
    }

    /// Sends S3's test event to a target. Returns why that has not accepted it.
    package func sendTestEvent(to target: NotificationTargets.Target, at time: Timestamp) async -> String? {
        let event = EventSource.test(bucket: name, requestID: request.transactionID, at: time.ticks)
        do throws(EventCourier.Failure) {
            try await loop.courier.send(event, to: target, on: loop)
            return nil
        } catch {
            return error.reason
        }
    }

    /// Checks that a remote bucket can take replicas of this one. Returns its id if it is in another Ringfort.
    package func checkRemote(_ destination: RemoteDestination) async throws(ReplicationFailure) -> String? {
        try await RemoteBucket(loop, destination, for: account, in: request.settings?.remotes ?? [:])
            .check(from: table.hash)
    }
}
