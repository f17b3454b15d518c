package import Access
package import Daemon
package import NIOCore
import Ring
package import StorageWire
import Synchronization

/// Brings events of buckets to their targets that did not arrive when they happened: the target was away, or the proxy was killed.
///
/// Every node looks for such events on its devices; the first primary of a bucket does the work. An event waits
/// until its target accepts it. Only the events of a target that the operator has removed are dropped, after three days.
package final class NotificationWorker: @unchecked Sendable {
    // Unchecked: everything but the settings happens on the event loop of `walk`.

    /// What the names of events begin with.
    package static let names = WaitingEvent.names

    private let walk: ContainerWalk
    private var loop: ProxyLoop { walk.loop }
    private let settings = Mutex<ProxySettings?>(nil)
    /// Tells the copies of this worker from those of others.
    private let process = (0..<16).map { _ in UInt8.random(in: .min ... .max) }
    private let expiryEvents: ExpiryEvents
    private var nextFullPass = NIODeadline.distantPast
    private var isFullPass = false
    /// Counts what has arrived.
    package let control = WorkerControl(name: "notifications", unit: .objects)

    private static let width = 8
    private static let page = 256
    /// Events count as old after this time.
    private static let recentSeconds: Int64 = 3 * 86_400
    /// Between two passes that retry all old events. The others skip them after a page of which none was accepted.
    private static let fullPassInterval = TimeAmount.hours(1)

    /// - Parameters:
    ///   - interval: from the end of a pass to the next one.
    ///   - timestamps: the clock of this node.
    ///   - keys: for replicas that get the key of their bucket.
    package init(
        eventLoop: any EventLoop, workers: WorkerPool, interval: TimeAmount = .seconds(30),
        timestamps: TimestampSource, keys: ObjectKeys? = nil,
        source: TableSource
    ) {
        walk = ContainerWalk(
            control, width: Self.width, eventLoop: eventLoop, workers: workers, interval: interval,
            timestamps: timestamps, source: source)
        walk.loop.objectKeys = keys
        expiryEvents = ExpiryEvents(walk.loop, cluster: source.cluster)
    }

    package func start() {
        walk.eventLoop.execute { [self] in
            walk.start(if: { [self] in beginPass() }) { [self] bucket, state in
                let promise = walk.eventLoop.makePromise(of: Void.self)
                guard let head = state.head else { return walk.eventLoop.makeSucceededVoidFuture() }
                deliver(of: bucket, ContainerFacts(of: bucket.hash, head: head), after: WaitingEvent.names) {
                    promise.succeed()
                }
                return promise.futureResult
            }
        }
    }

    package func stop() { walk.eventLoop.execute { [self] in walk.stop() } }

    /// A pass now, or once more after the one under way.
    package func runPass() -> EventLoopFuture<Void> { walk.run() }

    /// Where events can be sent from now on. Without settings that is not known, and all events are kept.
    package func use(_ settings: ProxySettings?, subjects: PolicySubjects? = nil) {
        self.settings.withLock { $0 = settings }
        walk.use(subjects)
    }

    /// See `ExpiryEvents.announce`. From any thread.
    package func announceExpiry(of object: ObjectHead, written: Timestamp) -> EventLoopFuture<StorageFailure?> {
        walk.eventLoop.flatSubmit { [self] in
            let promise = walk.eventLoop.makePromise(of: StorageFailure?.self)
            expiryEvents.announce(object, written: written) { promise.succeed($0) }
            return promise.futureResult
        }
    }

    private func beginPass() -> Bool {
        isFullPass = walk.eventLoop.now >= nextFullPass
        if isFullPass { nextFullPass = walk.eventLoop.now + Self.fullPassInterval }
        return true
    }

    /// What became of a page of events for one target.
    private enum Delivery {
        /// At least one has been accepted or dropped.
        case progressed
        case stalled
        case unreachable
    }

    private func deliver(
        of bucket: TableTarget, _ facts: ContainerFacts, after marker: [UInt8], then: @escaping () -> Void
    ) {
        let query = ListTable(
            table: bucket.address(0), limit: Self.page, marker: marker, prefix: WaitingEvent.names)
        walk.list(bucket, query.within(bucket.shareRange)) { [self] page in
            guard let page, let first = page.rows.first, let target = WaitingEvent.decode(first.name)?.target else {
                return then()
            }
            control.note(activity: "telling of \(bucket.path)")
            let events = page.rows.map(\.name).filter { WaitingEvent.decode($0)?.target == target }
            deliver(events, to: target, bucket, facts) { [self] delivery in
                let last = events.last ?? []
                let isOld = WaitingEvent.decode(last).map { $0.time < firstRecentTime } ?? false
                let next =
                    switch delivery {
                    case .unreachable: WaitingEvent.end(of: target)
                    case .stalled where isOld && !isFullPass: WaitingEvent.name(for: target, at: firstRecentTime)
                    case .stalled, .progressed: last
                    }
                loop.afterOthers { [self] in deliver(of: bucket, facts, after: next, then: then) }
            }
        }
    }

    private func age(_ time: Timestamp) -> Int64 {
        loop.timestamps.trustedSeconds - time.seconds
    }

    private var firstRecentTime: Timestamp {
        let seconds = UInt64(clamping: loop.timestamps.trustedSeconds - Self.recentSeconds)
        return Timestamp(ticks: seconds * SwiftTimestamp.ticksPerSecond)
    }

    private func deliver(
        _ names: [[UInt8]], to name: [UInt8], _ bucket: TableTarget, _ facts: ContainerFacts,
        then: @escaping (Delivery) -> Void
    ) {
        let (target, hasSettings) = settings.withLock { ($0?.notifications?[name], $0 != nil) }
        let isCopy = name == ReplicaCopy.target
        let isRemoved = hasSettings && target == nil && !isCopy
        var hasProgressed = false
        var dropped = 0
        var problem = isRemoved ? "there is no such target in notifications.targets" : nil
        if !hasSettings, !isCopy { problem = "this process has no notification targets" }
        var refusal: String?
        BoundedTasks.run(
            names.count, width: Self.width, on: walk.eventLoop, pause: control.timeToNextStep
        ) { [self] index in
            let promise = walk.eventLoop.makePromise(of: Void.self)
            guard !walk.isStopped, let time = WaitingEvent.decode(names[index])?.time,
                age(time) > EventCourier.patience, let place = facts.target(names[index], in: loop.cluster)
            else {
                promise.succeed()
                return promise.futureResult
            }
            func end(_ failure: StorageFailure?) {
                if let failure { walk.note(failure, bucket) }
                promise.succeed()
            }
            if isRemoved, time < firstRecentTime {
                hasProgressed = true
                WaitingEvent.remove(loop, place) { failure in
                    if failure == nil { dropped += 1 }
                    end(failure)
                }
            } else if problem == nil {
                WaitingEvent.read(loop, place) { [self] result in
                    switch result {
                    case .failure(let failure): end(failure)
                    case .success(nil): end(nil)
                    case .success(let record?):
                        func sent(_ outcome: EventCourier.Outcome) {
                            switch outcome {
                            case .taken:
                                _ = control.step(1)
                                hasProgressed = true
                                WaitingEvent.remove(loop, place, then: end)
                            case .refused(let reason):
                                refusal = reason
                                end(nil)
                            case .denied(let denial):
                                walk.note(denial, bucket)
                                end(nil)
                            case .away(let reason):
                                // Of copies others may succeed.
                                if isCopy { refusal = reason } else { problem = problem ?? reason }
                                end(nil)
                            }
                        }
                        if let target {
                            loop.courier.send(record, to: target, then: sent)
                        } else {
                            ReplicaCopy.run(
                                loop, record, of: time, beside: place, known: facts, attempt: process + names[index],
                                then: sent)
                        }
                    }
                }
            } else {
                end(nil)
            }
            return promise.futureResult
        }.assumeIsolated().whenComplete { [self] _ in
            let target = String(decoding: name, as: UTF8.self)
            if dropped > 0 {
                control.note(error: "\(bucket.path): dropped \(dropped) event(s) for the removed target \(target)")
            } else if let problem = problem ?? refusal {
                control.note(
                    error: isCopy
                        ? "\(bucket.path): objects wait to be copied to another bucket: \(problem)"
                        : "\(bucket.path): events wait for \(target): \(problem)")
            }
            if problem == nil { return then(hasProgressed ? .progressed : .stalled) }
            then(isRemoved && hasProgressed ? .progressed : .unreachable)
        }
    }
}
