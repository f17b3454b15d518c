package import Daemon
package import Logging
package import NIOCore
import Ring
import S3Protocol
package import StorageWire

/// Applies the lifecycle rules of buckets: expires objects, noncurrent versions and lone delete markers, aborts
/// incomplete multipart uploads, and moves objects to other storage classes.
///
/// A bucket gets a `LifecycleRun` once a day, when its rules have changed, and on request. Each shard is done by a node
/// that has it.
package final class LifecycleWorker: @unchecked Sendable {
    // Unchecked: everything happens on the event loop of `walk`.

    /// The metadata that buckets with rules have.
    package static let item = S3Item.lifecycle

    /// Counts what was deleted or moved.
    package let control = WorkerControl(name: "lifecycle", unit: .objects)
    private let walk: ContainerWalk
    private let storedDocuments: StoredDocumentReports?
    /// The day since 1970 of a bucket's last complete run, and the rules that it applied.
    private var done: [PathHash: (day: Int64, rules: [UInt8])] = [:]
    /// Buckets in which a policy has stopped a rule, and when they are due again with the same rules.
    private var denied: [PathHash: (denial: RuleDenial, rules: [UInt8], until: NIODeadline)] = [:]

    /// Such a bucket rests this many times as long as its run has taken.
    private static let restFactor: Int64 = 99
    private static let maxRemembered = 100_000

    /// - Parameters:
    ///   - interval: from the end of a pass to the next one.
    ///   - timestamps: the clock of this node.
    ///   - logger: gets the stored rules that are ignored.
    package init(
        eventLoop: any EventLoop, workers: WorkerPool, interval: TimeAmount = .seconds(30),
        timestamps: TimestampSource, source: TableSource, logger: Logger? = nil
    ) {
        storedDocuments = logger.map { StoredDocumentReports(logger: $0) }
        walk = ContainerWalk(
            control, eventLoop: eventLoop, workers: workers, interval: interval, timestamps: timestamps,
            source: source)
    }

    package func start() {
        walk.eventLoop.execute { [self] in walk.start(visit) }
    }

    package func stop() {
        walk.eventLoop.execute { [self] in walk.stop() }
    }

    /// Takes what operators have set for the proxies.
    package func use(_ settings: ProxySettings?, subjects: PolicySubjects? = nil) {
        walk.use(settings)
        walk.use(subjects)
    }

    /// Runs a pass now, or once more after the current one.
    package func runPass() -> EventLoopFuture<Void> { walk.run() }

    private func visit(_ bucket: TableTarget, _ state: TableState) async {
        let now = walk.loop.timestamps.trustedSeconds
        let dayLength = walk.loop.settings?.lifecycleDay ?? LifecycleRules.day
        let today = now / dayLength
        guard let head = state.head, let text = head.storedItem(Self.item) else { return }
        if let last = done[bucket.shareHash], last.day == today, last.rules == text, !control.isAwaited { return }
        guard var rules = head.lifecycle else { return }
        let began = walk.eventLoop.now
        if let known = denied[bucket.shareHash], known.rules == text, began < known.until, !control.isAwaited {
            return walk.note(known.denial, bucket)
        }
        storedDocuments?.check(head)
        control.note(activity: "going through \(bucket.path)")
        rules.dayLength = dayLength

        let run = LifecycleRun(walk, control, bucket, head, rules, now: now)
        await run.applyToObjects()
        await run.applyToVersions()
        await run.applyToUploads()

        if let name = run.unknownClass.map({ String(decoding: $0, as: UTF8.self).debugDescription }) {
            control.note(error: "\(bucket.path): objects cannot move to \(name), which is no storage policy")
        }
        remember(run.denial, in: bucket, rules: text, began: began)
        if done.count >= Self.maxRemembered { done.removeAll() }
        if run.isComplete { done[bucket.shareHash] = (today, text) }
    }

    private func remember(_ denial: RuleDenial?, in bucket: TableTarget, rules: [UInt8], began: NIODeadline) {
        let now = walk.eventLoop.now
        let until = now + .nanoseconds((now - began).nanoseconds * Self.restFactor)
        if denied.count >= Self.maxRemembered { denied.removeAll() }
        denied[bucket.shareHash] = denial.map { ($0, rules, until) }
        if let denial { walk.note(denial, bucket) }
    }
}
