import Access
import Daemon
import NIOCore
import S3Protocol
import StorageWire

/// Makes a change of one object known: to listeners, to notification targets, to other buckets and to remotes.
struct ObjectEvents {
    let loop: ProxyLoop
    let plan: WritePlan

    /// Copies to other buckets that one event loop starts at once. Further orders wait for `NotificationWorker`.
    private static let maxCopies = 16

    init(_ loop: ProxyLoop, _ plan: WritePlan) {
        self.loop = loop
        self.plan = plan
    }

    /// Whether `announce` may have anything to do. It costs no allocation.
    ///
    /// A listener can arrive while a body is being received, so a write asks after its commit.
    var isWanted: Bool { plan.events != nil || isWatched }

    /// Whether somebody is listening to the object's bucket now.
    var isWatched: Bool {
        plan.agent != nil && loop.listeners?.watches(plan.key.container, in: plan.key.account) == true
    }

    // MARK: Notifications

    /// Publishes an event, stores it if the bucket's rules ask for it, and starts its delivery.
    ///
    /// Call it before the response, so that whatever is acknowledged is also announced.
    ///
    /// - Parameters:
    ///   - time: of the write, if that is known.
    ///   - attempts: each uses new names, and so most likely other devices. A client cannot retry a conditional write.
    func announce(
        _ event: NotificationRules.Event, about subject: EventSource.Subject = EventSource.Subject(),
        at time: Timestamp? = nil, attempts: Int = 3
    ) async throws(OperationError) {
        var subject = subject
        // Only a client that has the key may read the metadata of an SSE-C object.
        if case .customer? = plan.encryption { subject.metadata = nil }
        publish(event, subject, at: time)
        guard let source = plan.events else { return }
        let time = time ?? loop.timestamps.next()
        for attempt in 1... {
            let events = source.events(
                event, of: plan.key, subject, at: time, date: loop.date(of: time), isReplica: plan.replicaOrigin != nil,
                targets: loop.settings?.notifications, knowsMinIO: loop.cluster.formats >= .release1Point1,
                now: { loop.timestamps.next() })
            do throws(OperationError) {
                for waiting in events { try await queue.add(waiting) }
            } catch {
                if attempt < attempts { continue }
                throw error
            }
            for waiting in events { loop.executor.spawn { await deliver(waiting) } }
            break
        }
        // A deletion is announced before it happens, which is too early for replication to look at the key.
        if event != .deletion, !event.isRead, !event.isMinIOsChange { try await queueForRemotes() }
    }

    private var queue: EventQueue { EventQueue(loop, beside: plan.key) }

    /// Tries once to deliver an event that was just stored. After a failure it stays for `NotificationWorker`.
    private func deliver(_ event: WaitingEvent) async {
        if event.target == ReplicaOrder.target {
            guard loop.replicaCopies < Self.maxCopies else { return }
            loop.replicaCopies += 1
            defer { loop.replicaCopies -= 1 }
            guard await loop.copyReplica(loop, event, plan.key) else { return }
        } else {
            guard let target = loop.settings?.notifications?[event.target] else { return }
            do { try await loop.courier.send(event.record, to: target, on: loop) } catch { return }
        }
        try? await queue.remove(named: event.name)
    }

    // MARK: Listeners

    /// Passes an event to the listeners only.
    func publish(_ event: NotificationRules.Event, _ subject: EventSource.Subject, at time: Timestamp?) {
        guard loop.listeners?.isActive == true else { return }
        let name: LiveEvent.Name? =
            switch event {
            case .put: .put
            case .post: .post
            case .copy: .copy
            case .upload: .upload
            case .deletion, .expiration: plan.agent == .lifecycle && subject.version != nil ? .versionExpiry : .deletion
            case .deletionMark, .expirationMark: .deleteMarker
            case .read: .get
            case .headRead: .head
            case .tagging: .tagging
            case .untagging: .untagging
            case .retention: .retention
            case .legalHold: .legalHold
            case .tags, .tagsRemoval, .accessControlList: nil
            }
        let key = plan.key
        guard let name, plan.agent != nil, key.object.first != 0, let hub = loop.listeners,
            hub.wants(name, account: key.account, bucket: key.container, key: key.object)
        else { return }
        let time = time ?? loop.timestamps.next()
        var event = subject.liveEvent(name, of: key, at: time, date: loop.date(of: time))
        if !subject.showsMetadata { event.metadata = nil }
        event.sender = plan.events?.origin.sender
        hub.publish(event)
    }

    // MARK: Remotes

    /// Adds the key to the backlog of each remote destination. Call it after a change and before the response.
    func queueForRemotes() async throws(OperationError) {
        try await queue(for: plan.events?.remoteDestinations(of: plan.key.object) ?? [], deleted: nil)
    }

    /// The same after the deletion of a version.
    func queueForRemotes(deleted id: VersionID) async throws(OperationError) {
        guard let source = plan.events else { return }
        let peers = source.deletionDestinations(of: plan.key.object)
        let others = source.remoteDestinations(of: plan.key.object).filter { !peers.contains($0) }
        try await queue(for: others, deleted: nil)
        try await queue(for: peers, deleted: id)
    }

    /// For peers only. No scan can find a deletion, so it is also queued beforehand, in case of a crash.
    func queueDeletion(of id: VersionID) async throws(OperationError) {
        try await queue(for: plan.events?.deletionDestinations(of: plan.key.object) ?? [], deleted: id)
    }

    /// Writes to all backlogs side by side. A failure at one does not keep the key out of the others.
    private func queue(for destinations: [RemoteDestination], deleted: VersionID?) async throws(OperationError) {
        guard plan.replicaOrigin == nil, !destinations.isEmpty else { return }
        guard destinations.count > 1 else { return try await queue(for: destinations[0], deleted: deleted) }
        var failure: OperationError?
        try await loop.executor.forEach(destinations.count, width: destinations.count) { index in
            do throws(OperationError) {
                try await queue(for: destinations[index], deleted: deleted)
            } catch {
                failure = failure ?? error
            }
        }
        try failure.check()
    }

    private func queue(for destination: RemoteDestination, deleted: VersionID?) async throws(OperationError) {
        let backlog = Backlog(loop, of: destination)
        if let deleted {
            try await backlog.add(plan.key, deleted: deleted)
        } else {
            try await backlog.addGrouped(plan.key, in: plan.bucket)
        }
    }
}
