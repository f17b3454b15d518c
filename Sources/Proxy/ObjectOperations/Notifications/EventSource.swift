import Access
import HTTPServer
import NIOCore
import Ring
import S3Protocol
import StorageWire

/// Who hears of what is done to the objects of a bucket, and who does it.
package final class EventSource: Sendable {
    /// Who does it, as records say it.
    struct Origin: Sendable {
        var principal: [UInt8]
        var address: String
        var requestID: [UInt8]
        /// Rules of the bucket do it, and not a client.
        var isLifecycle = false
        var userAgent: [UInt8] = []

        /// The store itself.
        static func own(isLifecycle: Bool) -> Origin {
            let name = "s3.amazonaws.com"
            return Origin(principal: Array(name.utf8), address: name, requestID: [], isLifecycle: isLifecycle)
        }
    }

    /// What there is to say of the object.
    struct Subject {
        var version: VersionID?
        /// As readers get it, without quotes.
        var etag: [UInt8]?
        var size: Int64?
        var metadata: ObjectMetadata?
    }

    private let rules: NotificationRules?
    private let replication: ReplicationRules?
    private let origin: Origin
    private let peers: ReplicationPeers?

    init(
        _ rules: NotificationRules?, _ origin: Origin, _ replication: ReplicationRules? = nil,
        peers: ReplicationPeers? = nil
    ) {
        self.peers = peers
        self.rules = rules
        self.replication = replication
        self.origin = origin
    }

    var sender: LiveEvent.Sender {
        LiveEvent.Sender(
            principal: String(decoding: origin.principal, as: UTF8.self), address: origin.address,
            requestID: String(decoding: origin.requestID, as: UTF8.self),
            userAgent: String(decoding: origin.userAgent, as: UTF8.self))
    }

    func hasRule(for event: NotificationRules.Event, key: [UInt8]) -> Bool { rules?.rule(for: event, key: key) != nil }

    /// Whether new objects of this name go to other buckets too.
    func isCopied(_ key: [UInt8]) -> Bool {
        !(replication?.rules(for: key) ?? []).isEmpty || !remoteDestinations(of: key).isEmpty
    }

    /// The buckets at remotes that an object of this name may go to.
    func remoteDestinations(of key: [UInt8]) -> [RemoteDestination] {
        replication.map { Set($0.remoteRules(for: key).compactMap(\.remoteDestination)).sorted() } ?? []
    }

    /// The peers that hear of a deleted version, also while their rule is paused. Each site has its own lifecycle rules.
    func deletionDestinations(of key: [UInt8]) -> [RemoteDestination] {
        guard let replication, !origin.isLifecycle else { return [] }
        return replication.remoteDestinations.filter { peers?[$0] != nil && replication.firstRule(for: key, to: $0) != nil }
    }

    /// What has to be written down for an event: for those who want to hear of it, and to have it copied to other buckets.
    ///
    /// - Parameters:
    ///   - written: the time of the write.
    ///   - now: gives times that no other event has.
    func events(
        _ event: NotificationRules.Event, of target: ObjectTarget, _ subject: Subject, at written: Timestamp,
        date: ObjectDate, targets: NotificationTargets? = nil, now: () -> Timestamp
    ) -> [WaitingEvent] {
        var event = event
        if origin.isLifecycle {
            if event == .deletion { event = .expiration }
            if event == .deletionMark { event = .expirationMark }
        }
        var all = copies(event, of: target, subject).map {
            WaitingEvent(target: ReplicaCopy.target, time: now(), record: $0.record)
        }
        if let rule = rules?.rule(for: event, key: target.object) {
            let record = record(event, of: target, subject, at: written, date: date, rule: rule.id)
            let name = targets?.name(for: rule) ?? rule.target
            all.append(WaitingEvent(target: name, time: now(), record: JSONValue.object([record]).encoded))
        }
        return all
    }

    private func copies(
        _ event: NotificationRules.Event, of target: ObjectTarget, _ subject: Subject
    ) -> [ReplicaCopy.Order] {
        // Versions that are deleted stay in other buckets, and so does what rules of this one delete.
        guard let replication, ![.deletion, .expiration, .expirationMark].contains(event), !event.isRead,
            target.replicaOrigin == nil
        else { return [] }
        let leavesStatus = replication.remoteRules(for: target.object).contains { $0.tags.isEmpty }
        return replication.rules(for: target.object).filter { event != .deletionMark || $0.copiesMarks }.map {
            ReplicaCopy.Order($0, key: target.object, version: subject.version, leavesStatus: leavesStatus)
        }
    }

    /// Source: Amazon S3 User Guide, "Event message structure".
    private func record(
        _ event: NotificationRules.Event, of target: ObjectTarget, _ subject: Subject, at time: Timestamp,
        date: ObjectDate, rule: [UInt8]
    ) -> JSONMember {
        func text(_ bytes: some Sequence<UInt8>) -> JSONValue { .string(String(decoding: Array(bytes), as: UTF8.self)) }
        func object(_ members: JSONMember?...) -> JSONValue { .object(members.compactMap { $0 }) }
        let number = String(time.rawValue, radix: 16, uppercase: true)
        let about = object(
            JSONMember("key", text(Self.encoded(target.object))),
            subject.size.map { JSONMember("size", .integer(Int($0))) },
            subject.etag.map { JSONMember("eTag", text($0)) },
            subject.version.map { JSONMember("versionId", text($0.s3Text)) },
            JSONMember("sequencer", .string(String(repeating: "0", count: 16 - number.utf8.count) + number)))
        let bucket = object(
            JSONMember("name", text(target.container)),
            JSONMember("ownerIdentity", object(JSONMember("principalId", text(target.account)))),
            JSONMember("arn", text(Array("arn:aws:s3:::".utf8) + target.container)))
        let record = object(
            JSONMember("eventVersion", .string("2.1")), JSONMember("eventSource", .string("aws:s3")),
            JSONMember("awsRegion", .string("us-east-1")),
            JSONMember("eventTime", text(Self.time(date.ticks))), JSONMember("eventName", .string(event.rawValue)),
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

    /// What is sent when a bucket's rules are set, so that their owner sees at once whether somebody listens.
    package static func test(bucket: [UInt8], requestID: [UInt8], at ticks: UInt64) -> [UInt8] {
        let members: [(String, [UInt8])] = [
            ("Service", Array("Amazon S3".utf8)), ("Event", Array("s3:TestEvent".utf8)), ("Time", time(ticks)),
            ("Bucket", bucket), ("RequestId", requestID), ("HostId", requestID),
        ]
        return JSONValue.object(members.map { JSONMember($0, .string(String(decoding: $1, as: UTF8.self))) }).encoded
    }

    /// `2026-12-23T19:30:28.123Z`
    static func time(_ ticks: UInt64) -> [UInt8] { SwiftTimestamp.iso(ticks).dropLast(3) + [UInt8(ascii: "Z")] }

    /// As in a form: `red+flower.jpg`.
    private static func encoded(_ key: [UInt8]) -> [UInt8] {
        PercentEncoding.encoded(key).replacing(Array("%20".utf8), with: [UInt8(ascii: "+")])
    }
}

extension ObjectTarget {
    /// Has an event written down if the owner of the bucket wants to hear of it. To be called before anybody is told of what has happened: what is acknowledged is told of.
    ///
    /// - Parameters:
    ///   - time: of the write, where that is known.
    ///   - attempts: each writes to other devices, as far as there are others. A write with a condition can't be tried again by who has made it.
    func tell(
        _ event: NotificationRules.Event, about subject: EventSource.Subject = EventSource.Subject(),
        at time: Timestamp? = nil, attempts: Int = 3, _ loop: ProxyLoop, then: @escaping (StorageFailure?) -> Void
    ) {
        publish(event, subject, at: time, loop)
        storeEvents(event, about: subject, at: time, attempts: attempts, loop, then: then)
    }

    private func storeEvents(
        _ event: NotificationRules.Event, about subject: EventSource.Subject, at time: Timestamp?, attempts: Int,
        _ loop: ProxyLoop, then: @escaping (StorageFailure?) -> Void
    ) {
        guard let events else { return then(nil) }
        let time = time ?? loop.timestamps.next()
        let date = loop.date(of: time)
        let all = events.events(event, of: self, subject, at: time, date: date, targets: loop.settings?.notifications) {
            loop.timestamps.next()
        }
        func write(_ rest: ArraySlice<WaitingEvent>) {
            guard let waiting = rest.first else {
                // A deletion is announced before it happens, which is too early for replication to look at it.
                if event == .deletion || event.isRead { then(nil) } else { queueForRemotes(loop, then: then) }
                for waiting in all { loop.courier.hurry(waiting, beside: self, loop) }
                return
            }
            waiting.write(loop, beside: self) { failure in
                guard failure != nil else { return write(rest.dropFirst()) }
                guard attempts > 1 else { return then(failure) }
                storeEvents(event, about: subject, at: time, attempts: attempts - 1, loop, then: then)
            }
        }
        write(all[...])
    }
}

extension ContainerFacts {
    /// `nil` where nobody wants to hear of anything.
    func events(by origin: @autoclosure () -> EventSource.Origin, isWatched: Bool = false) -> EventSource? {
        guard notifications != nil || replication != nil || isWatched else { return nil }
        return EventSource(notifications, origin(), replication, peers: peers)
    }

    /// The places of an object that the store itself writes or removes, and who hears of that.
    func ownTarget(_ object: [UInt8], in cluster: Cluster, isLifecycle: Bool = false) -> ObjectTarget? {
        var target = target(object, in: cluster)
        target?.bucket = self
        target?.events = events(by: .own(isLifecycle: isLifecycle))
        target?.agent = isLifecycle ? .lifecycle : .store
        return target
    }
}
