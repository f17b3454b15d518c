import Access
import HTTPServer
import JSON
import S3Protocol
import StorageWire

/// Who changes an object, as far as listeners care.
enum EventAgent {
    case client, store, lifecycle
}

/// A bucket's notification and replication rules, together with who is acting on its objects. Does no I/O.
package final class EventSource: Sendable {
    /// Who is acting, as event records name them.
    struct Origin: Sendable {
        let principal: [UInt8]
        let address: String
        let requestID: [UInt8]
        /// Whether the bucket's lifecycle rules act, and not a client.
        var isLifecycle = false
        var userAgent: [UInt8] = []
        /// The name with which a user of `mc admin` signs in.
        var minioName: [UInt8]?

        /// The store itself.
        static func own(isLifecycle: Bool) -> Origin {
            let name = "s3.amazonaws.com"
            return Origin(principal: Array(name.utf8), address: name, requestID: [], isLifecycle: isLifecycle)
        }

        var sender: LiveEvent.Sender {
            LiveEvent.Sender(
                principal: String(decoding: principal, as: UTF8.self), address: address,
                requestID: String(decoding: requestID, as: UTF8.self),
                userAgent: String(decoding: userAgent, as: UTF8.self))
        }
    }

    /// What an event says about its object.
    struct Subject {
        var version: VersionID?
        /// As readers get it, without quotes.
        var etag: [UInt8]?
        var size: Int64?
        var metadata: ObjectMetadata?
        /// Whether listeners get the metadata too. They see that of new objects only.
        var showsMetadata = true
    }

    let origin: Origin
    private let rules: NotificationRules?
    private let replication: ReplicationRules?
    private let peers: ReplicationPeers?

    init(
        _ rules: NotificationRules?, _ origin: Origin, _ replication: ReplicationRules? = nil,
        peers: ReplicationPeers? = nil
    ) {
        self.rules = rules
        self.origin = origin
        self.replication = replication
        self.peers = peers
    }

    func hasRule(for event: NotificationRules.Event, key: [UInt8]) -> Bool {
        rules?.matches(event, key: key).isEmpty == false
    }

    /// Whether new objects with this key are replicated to other buckets.
    func isCopied(_ key: [UInt8]) -> Bool {
        !(replication?.rules(for: key) ?? []).isEmpty || !remoteDestinations(of: key).isEmpty
    }

    /// The buckets at remotes to which an object with this key may be replicated.
    func remoteDestinations(of key: [UInt8]) -> [RemoteDestination] {
        replication.map { Set($0.remoteRules(for: key).compactMap(\.remoteDestination)).sorted() } ?? []
    }

    /// The peers that learn of a deleted version, also while their rule is paused. What a lifecycle rule deletes is not
    /// replicated, because each site has its own rules.
    func deletionDestinations(of key: [UInt8]) -> [RemoteDestination] {
        guard let replication, !origin.isLifecycle else { return [] }
        return replication.remoteDestinations.filter {
            (peers?[$0] != nil || $0.isLinkedSite) && replication.firstRule(for: key, to: $0) != nil
        }
    }

    /// What has to be stored for an event: orders to copy the object to other buckets, and a notification.
    ///
    /// - Parameters:
    ///   - written: the time of the write.
    ///   - isReplica: whether another site has made the change, which is then copied no further.
    ///   - knowsMinIO: whether every node sends MinIO's records to the rules with its ARNs.
    ///   - now: returns times that no other event has.
    func events(
        _ event: NotificationRules.Event, of target: ObjectTarget, _ subject: Subject, at written: Timestamp,
        date: ObjectDate, isReplica: Bool = false, targets: NotificationTargets? = nil, knowsMinIO: Bool = true,
        now: () -> Timestamp
    ) -> [WaitingEvent] {
        var event = event
        if origin.isLifecycle {
            if event == .deletion { event = .expiration }
            if event == .deletionMark { event = .expirationMark }
        }
        let orders = isReplica ? [] : orders(for: event, key: target.object, version: subject.version)
        var all = orders.map { WaitingEvent(target: ReplicaOrder.target, time: now(), record: $0.record) }
        for (rule, selected) in rules?.matches(event, key: target.object) ?? [] {
            let name = targets?.name(for: rule) ?? rule.target
            guard !all.contains(where: { $0.target == name }), knowsMinIO || selected == event && !event.isMinIOsChange
            else { continue }
            let document =
                rule.minioID != nil && knowsMinIO
                ? minioRecord(selected, of: target, subject, at: written, date: date)
                : JSONValue.object([record(event, of: target, subject, at: written, date: date, rule: rule.id)]).encoded
            all.append(WaitingEvent(target: name, time: now(), record: document))
        }
        return all
    }

    private func minioRecord(
        _ event: NotificationRules.Event, of target: ObjectTarget, _ subject: Subject, at time: Timestamp,
        date: ObjectDate
    ) -> [UInt8] {
        // The notification has its own name, which may be one that listeners do not get.
        var live = subject.liveEvent(.put, of: target, at: time, date: date)
        live.sender = origin.sender
        if let name = origin.minioName { live.sender?.principal = String(decoding: name, as: UTF8.self) }
        let whole = live.notification(name: "s3:" + event.rawValue).encoded
        guard whole.count > CompressedItem.maxStoredLength else { return whole }
        live.metadata = nil
        return live.notification(name: "s3:" + event.rawValue).encoded
    }

    private func orders(for event: NotificationRules.Event, key: [UInt8], version: VersionID?) -> [ReplicaOrder] {
        // Deleted versions stay in other buckets, and so does what the lifecycle rules of this one delete.
        guard let replication, ![.deletion, .expiration, .expirationMark].contains(event), !event.isRead,
            !event.isMinIOsChange
        else { return [] }
        let leavesStatus = replication.remoteRules(for: key).contains { $0.tags.isEmpty }
        return replication.rules(for: key).filter { event != .deletionMark || $0.copiesMarks }.map {
            ReplicaOrder($0, key: key, version: version, leavesStatus: leavesStatus)
        }
    }

    /// Source: Amazon S3 User Guide, "Event message structure".
    private func record(
        _ event: NotificationRules.Event, of target: ObjectTarget, _ subject: Subject, at time: Timestamp,
        date: ObjectDate, rule: [UInt8]
    ) -> JSONMember {
        func text(_ bytes: some Sequence<UInt8>) -> JSONValue { .string(String(decoding: Array(bytes), as: UTF8.self)) }
        func object(_ members: JSONMember?...) -> JSONValue { .object(members.compactMap { $0 }) }
        let about = object(
            JSONMember("key", text(EventFields.formEncoded(target.object))),
            subject.size.map { JSONMember("size", .integer(Int($0))) },
            subject.etag.map { JSONMember("eTag", text($0)) },
            subject.version.map { JSONMember("versionId", text($0.s3Text)) },
            JSONMember("sequencer", .string(EventFields.sequencer(time))))
        let bucket = object(
            JSONMember("name", text(target.container)),
            JSONMember("ownerIdentity", object(JSONMember("principalId", text(target.account)))),
            JSONMember("arn", text(Array("arn:aws:s3:::".utf8) + target.container)))
        let record = object(
            JSONMember("eventVersion", .string("2.1")), JSONMember("eventSource", .string("aws:s3")),
            JSONMember("awsRegion", .string("us-east-1")),
            JSONMember("eventTime", text(EventFields.time(date.ticks))),
            JSONMember("eventName", .string(event.rawValue)),
            JSONMember("userIdentity", object(JSONMember("principalId", text(origin.principal)))),
            JSONMember("requestParameters", object(JSONMember("sourceIPAddress", .string(origin.address)))),
            JSONMember(
                "responseElements",
                object(
                    JSONMember("x-amz-request-id", text(origin.requestID)),
                    JSONMember("x-amz-id-2", text(origin.requestID)))),
            JSONMember(
                "s3",
                object(
                    JSONMember("s3SchemaVersion", .string("1.0")), JSONMember("configurationId", text(rule)),
                    JSONMember("bucket", bucket), JSONMember("object", about))))
        return JSONMember("Records", .array([record]))
    }

    /// The event that is sent when a bucket's rules are set, so that their owner sees at once whether a target works.
    static func test(bucket: [UInt8], requestID: [UInt8], at ticks: UInt64) -> [UInt8] {
        let members: [(String, [UInt8])] = [
            ("Service", Array("Amazon S3".utf8)), ("Event", Array("s3:TestEvent".utf8)),
            ("Time", EventFields.time(ticks)), ("Bucket", bucket), ("RequestId", requestID), ("HostId", requestID),
        ]
        return JSONValue.object(members.map { JSONMember($0, .string(String(decoding: $1, as: UTF8.self))) }).encoded
    }
}

extension EventSource.Subject {
    /// An object that has just been stored.
    ///
    /// - Parameter md5: of its own bytes.
    init(_ metadata: ObjectMetadata, version: VersionID?, md5: [UInt8], size: Int64) {
        let type = metadata.storedType
        let etag = type.manifest?.etag ?? ByteText.hex(md5)
        self.init(version: version, etag: etag, size: type.size(of: size), metadata: metadata)
    }

    /// An object that has been read, or whose tags or lock have changed.
    init(existing object: ObjectHead, version: VersionID?) {
        self.init(object.metadata, version: version, md5: object.etag, size: object.size)
        showsMetadata = false
        if case .customer? = object.bodyLock?.method { metadata = nil }
    }

    func liveEvent(_ name: LiveEvent.Name, of key: ObjectTarget, at time: Timestamp, date: ObjectDate) -> LiveEvent {
        var event = LiveEvent(name, account: key.account, bucket: key.container, key: key.object, at: time, date: date)
        event.size = size.map { Int(clamping: $0) }
        event.etag = etag.map { String(decoding: $0, as: UTF8.self) }
        event.version = version.map { String(decoding: $0.s3Text, as: UTF8.self) }
        event.metadata = metadata?.minioFields
        return event
    }
}

extension ContainerFacts {
    /// `nil` if the bucket has neither rules nor listeners.
    ///
    /// - Parameter notifies: false for a change that the linked site has announced already.
    func events(by origin: @autoclosure () -> EventSource.Origin, isWatched: Bool = false, notifies: Bool = true)
        -> EventSource?
    {
        guard notifications != nil || replication != nil || isWatched else { return nil }
        return EventSource(notifies ? notifications : nil, origin(), replication, peers: peers)
    }
}
