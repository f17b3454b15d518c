package import Access
package import Daemon
package import NIOCore
import Ring
package import StorageWire
import Synchronization

/// Delivers the events that did not arrive when they happened, because the target was unreachable or the proxy died.
///
/// Every node looks for such events on its devices; the first primary of the table that lists them does the work, so
/// the stripes of a bucket drain side by side. An event waits until its target accepts it. Only the events of a target
/// that the operator has removed are dropped, after three days.
package final class NotificationWorker: @unchecked Sendable {
    // Unchecked: everything but the settings happens on the event loop of `walk`.

    /// The prefix of the names of events.
    package static let names = WaitingEvent.names

    private let walk: ContainerWalk
    private var loop: ProxyLoop { walk.loop }
    private let settings = Mutex<ProxySettings?>(nil)
    /// Distinguishes the copies that this worker makes from those of others.
    private let process = (0..<16).map { _ in UInt8.random(in: .min ... .max) }
    private let expiryEvents: ExpiryEvents
    private var nextFullPass = NIODeadline.distantPast
    private var isFullPass = false
    /// Counts the events that were accepted.
    package let control = WorkerControl(name: "notifications", unit: .objects)

    private static let width = 8
    private static let pageSize = 256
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
                guard let head = state.head else { return }
                await deliverEvents(of: bucket, ContainerFacts(of: bucket.hash, head: head))
            }
        }
    }

    package func stop() { walk.eventLoop.execute { [self] in walk.stop() } }

    /// A pass now, or once more after the one under way.
    package func runPass() -> EventLoopFuture<Void> { walk.run() }

    /// Sets the notification targets. Without settings they are unknown, and all events are kept.
    package func use(_ settings: ProxySettings?, subjects: PolicySubjects? = nil) {
        self.settings.withLock { $0 = settings }
        walk.use(subjects)
    }

    /// See `ExpiryEvents.announce`. From any thread.
    package func announceExpiry(of object: ObjectHead, written: Timestamp) -> EventLoopFuture<StorageFailure?> {
        walk.eventLoop.flatSubmit { [self] in
            loop.future { [self] in
                do throws(OperationError) {
                    try await expiryEvents.announce(object, written: written)
                    return nil
                } catch {
                    return error.asFailure
                }
            }
        }
    }

    private func beginPass() -> Bool {
        isFullPass = walk.eventLoop.now >= nextFullPass
        if isFullPass { nextFullPass = walk.eventLoop.now + Self.fullPassInterval }
        return true
    }

    private var firstRecentTime: Timestamp {
        let seconds = UInt64(clamping: loop.timestamps.trustedSeconds - Self.recentSeconds)
        return Timestamp(ticks: seconds * SwiftTimestamp.ticksPerSecond)
    }

    /// What became of a page of events for one target.
    private enum PageOutcome {
        /// At least one has been accepted or dropped.
        case progressed
        case stalled
        case unreachable
    }

    private func deliverEvents(of bucket: TableTarget, _ facts: ContainerFacts) async {
        var marker = WaitingEvent.names
        while true {
            guard let page = await listEvents(of: bucket, after: marker), let first = page.rows.first,
                let target = WaitingEvent.decode(first.name)?.target
            else { return }
            control.note(activity: "telling of \(bucket.path)")
            let names = page.rows.map(\.name).filter { WaitingEvent.decode($0)?.target == target }
            let outcome = await deliverPage(names, to: target, bucket, facts)
            let last = names.last ?? first.name
            let isOld = WaitingEvent.decode(last).map { $0.time < firstRecentTime } ?? false
            marker =
                switch outcome {
                case .unreachable: WaitingEvent.end(of: target)
                case .stalled where isOld && !isFullPass: WaitingEvent.name(for: target, at: firstRecentTime)
                case .stalled, .progressed: last
                }
            await loop.yield()
        }
    }

    /// Lists a shard's own table, and not the other stripes of its range. `nil` after a stop or a failure.
    private func listEvents(of bucket: TableTarget, after marker: [UInt8]) async -> TablePage? {
        guard !walk.isStopped else { return nil }
        let table = bucket.share.map { bucket.table($0.table, in: loop.cluster) } ?? bucket
        let query = ListTable(table: table.address(0), limit: Self.pageSize, marker: marker, prefix: WaitingEvent.names)
        do {
            return try await loop.replicas.page(table, query.within(bucket.shareRange))
        } catch {
            // The tables that replace a fenced one get its events.
            if error.failure != .fenced { walk.note(error, bucket) }
            return nil
        }
    }

    private func deliverPage(
        _ names: [[UInt8]], to name: [UInt8], _ bucket: TableTarget, _ facts: ContainerFacts
    ) async -> PageOutcome {
        let (target, hasSettings) = settings.withLock { ($0?.notifications?[name], $0 != nil) }
        let isCopy = name == ReplicaOrder.target
        let isRemoved = hasSettings && target == nil && !isCopy
        var hasProgressed = false
        var dropped = 0
        // A problem stops all further events for the target. A refusal concerns only one.
        var problem = isRemoved ? "there is no such target in notifications.targets" : nil
        if !hasSettings, !isCopy { problem = "this process has no notification targets" }
        var refusal: String?
        await loop.runSteps(names.count, width: Self.width, pacedBy: control) { [self] index in
            guard !walk.isStopped, let time = WaitingEvent.decode(names[index])?.time,
                loop.timestamps.trustedSeconds - time.seconds > EventCourier.maxDeliverySeconds,
                let place = facts.target(names[index], in: loop.cluster)
            else { return }
            let queue = EventQueue(loop, beside: place)
            do throws(OperationError) {
                if isRemoved, time < firstRecentTime {
                    hasProgressed = true
                    try await queue.remove(named: names[index])
                    dropped += 1
                    return
                }
                guard problem == nil, let record = try await queue.record(named: names[index]) else { return }
                let event = WaitingEvent(target: name, time: time, record: record)
                switch await deliver(event, to: target, from: place, in: facts) {
                case .accepted:
                    _ = control.step(1)
                    hasProgressed = true
                    try await queue.remove(named: names[index])
                case .refused(let reason): refusal = reason
                case .unreachable(let reason): problem = problem ?? reason
                case .denied(let denial): walk.note(denial, bucket)
                }
            } catch {
                walk.note(error, bucket)
            }
        }
        report(dropped: dropped, problem: problem ?? refusal, of: name, in: bucket)
        if problem == nil { return hasProgressed ? .progressed : .stalled }
        return isRemoved && hasProgressed ? .progressed : .unreachable
    }

    /// What became of one event.
    private enum EventOutcome {
        case accepted
        case refused(String)
        case unreachable(String)
        case denied(RuleDenial)
    }

    /// - Parameter target: `nil` for an order to copy an object to another bucket.
    private func deliver(
        _ event: WaitingEvent, to target: NotificationTargets.Target?, from place: ObjectTarget,
        in bucket: ContainerFacts
    ) async -> EventOutcome {
        guard let target else {
            do throws(OperationError) {
                let denial = try await ReplicaCopy.run(
                    loop, event, beside: place, known: bucket, attempt: process + place.object)
                return denial.map { .denied($0) } ?? .accepted
            } catch {
                // Whatever has stopped one copy, others may succeed.
                return .refused(error.summary)
            }
        }
        do throws(EventCourier.Failure) {
            try await loop.courier.send(event.record, to: target, on: loop)
            return .accepted
        } catch {
            switch error {
            case .refused(let reason): return .refused(reason)
            case .unreachable(let reason): return .unreachable(reason)
            }
        }
    }

    private func report(dropped: Int, problem: String?, of name: [UInt8], in bucket: TableTarget) {
        let target = String(decoding: name, as: UTF8.self)
        if dropped > 0 {
            control.note(error: "\(bucket.path): dropped \(dropped) event(s) for the removed target \(target)")
        } else if let problem, name == ReplicaOrder.target {
            control.note(error: "\(bucket.path): objects wait to be copied to another bucket: \(problem)")
        } else if let problem {
            control.note(error: "\(bucket.path): events wait for \(target): \(problem)", cause: nil)
            control.note(outageOf: target, reason: problem)
        }
    }
}
