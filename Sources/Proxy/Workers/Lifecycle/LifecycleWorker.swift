package import Daemon
package import Logging
package import NIOCore
import Ring
import S3Protocol
package import StorageWire

/// Applies the lifecycle rules of buckets: expires objects, noncurrent versions and lone delete markers, aborts
/// incomplete multipart uploads, and moves objects to other storage classes.
///
/// A bucket gets a `LifecycleRun` when its rules have changed, and on request. Otherwise it gets at most one a day, if
/// its rows have changed or one is due. Each shard is done by a node that has it.
package final class LifecycleWorker: @unchecked Sendable {
    // Unchecked: everything happens on the event loop of `walk`.

    /// The metadata that buckets with rules have.
    package static let item = S3Item.lifecycle

    /// Counts what was deleted or moved.
    package let control = WorkerControl(name: "lifecycle", unit: .objects)
    private let walk: ContainerWalk
    private let storedDocuments: StoredDocumentReports?
    private var done: [PathHash: CompleteRun] = [:]
    /// By bucket, the day's `contents` of all its shards. An older value only postpones a run to the next day.
    private var surveys: [PathHash: (day: Int64, contents: UInt64?)] = [:]
    /// In seconds, when the last pass began.
    private var dayLength = LifecycleRules.day
    /// Buckets in which a policy has stopped a rule, and when they are due again with the same rules.
    private var denied: [PathHash: (denial: RuleDenial, rules: [UInt8], until: NIODeadline)] = [:]

    /// Large buckets whose last run has failed in part, and the passes that they leave out with the same rules.
    private var delayed: [PathHash: (rules: [UInt8], passes: Int)] = [:]

    /// What a bucket's last complete run has gone by, and found.
    private struct CompleteRun {
        /// Since 1970.
        let day: Int64
        let rules: [UInt8]
        /// `nil` if the replicas disagreed.
        let contents: UInt64?
        /// In seconds since 1970.
        let nextDate: Int64
        /// The last day that is known to need no further run.
        var checkedDay: Int64
    }

    /// Buckets or shards at once.
    private static let width = 4
    /// An unchanged bucket is read after so many days too, because `contents` is no digest of every row.
    private static let maxIdleDays: Int64 = 30
    /// A run that has to be repeated waits one pass for so many rows that it has listed.
    private static let rowsPerDelay = 10_000
    /// A denied bucket rests this many times as long as its run has taken.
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
            control, width: Self.width, eventLoop: eventLoop, workers: workers, interval: interval,
            timestamps: timestamps, source: source)
    }

    package func start() {
        walk.eventLoop.execute { [self] in walk.start(if: beginPass, visit) }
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

    private func beginPass() -> Bool {
        let current = walk.loop.settings?.lifecycleDay ?? LifecycleRules.day
        if current != dayLength {
            dayLength = current
            done = [:]
            surveys = [:]
            walk.wakeAll()
        }
        return true
    }

    private func visit(_ bucket: TableTarget, _ state: TableState) async throws(OperationError) {
        let now = walk.loop.timestamps.trustedSeconds
        let today = now / dayLength
        let text = [Self.item, S3Item.siteExpiry].flatMap { state.head?.storedItem($0) ?? [] }
        guard let head = state.head, !text.isEmpty else { return walk.rest(bucket) }
        let last = done[bucket.shareHash].flatMap { $0.rules == text && !control.isAwaited ? $0 : nil }
        // A write to any shard wakes all of them, but each reads its own table only once a day.
        if bucket.share != nil, last?.checkedDay == today { return walk.rest(bucket, until: (today + 1) * dayLength) }
        let contents = try await readContents(of: bucket, head, state, today: today)
        if let last, last.day <= today, now < dueTime(after: last, contents) {
            if last.nextDate >= (today + 1) * dayLength { done[bucket.shareHash]?.checkedDay = today }
            return rest(bucket, until: dueTime(after: last, contents), today: today)
        }
        guard var rules = LinkedVersioning(head).lifecycle else { return walk.rest(bucket) }
        let began = walk.eventLoop.now
        if let known = denied[bucket.shareHash], known.rules == text, began < known.until, !control.isAwaited {
            return walk.note(known.denial, bucket)
        }
        if let delay = delayed.removeValue(forKey: bucket.shareHash), delay.rules == text, !control.isAwaited {
            if delay.passes > 1 { delayed[bucket.shareHash] = (text, delay.passes - 1) }
            return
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
        let nextDate = min(run.nextDate, (today + Self.maxIdleDays) * dayLength)
        let result = CompleteRun(day: today, rules: text, contents: contents, nextDate: nextDate, checkedDay: today)
        done[bucket.shareHash] = run.isComplete ? result : nil
        if run.isComplete {
            rest(bucket, until: dueTime(after: result, contents), today: today)
        } else if run.denial == nil, run.listedRows >= Self.rowsPerDelay, delayed.count < Self.maxRemembered {
            delayed[bucket.shareHash] = (text, run.listedRows / Self.rowsPerDelay)
        }
    }

    private func readContents(of bucket: TableTarget, _ head: TableHead, _ state: TableState, today: Int64)
        async throws(OperationError) -> UInt64?
    {
        if bucket.share == nil || Self.isSelfContained(bucket, head) {
            return try await walk.contents(of: bucket, state)
        }
        if let known = surveys[bucket.hash], known.day == today { return known.contents }
        let contents = await walk.contentsOfAllShards(of: bucket, state)
        if surveys.count >= Self.maxRemembered { surveys.removeAll() }
        surveys[bucket.hash] = (today, contents)
        return contents
    }

    /// A shard is checked every day, because only the sharder would tell it of a change in another table.
    private func rest(_ bucket: TableTarget, until time: Int64, today: Int64) {
        walk.rest(bucket, until: bucket.share == nil ? time : min(time, (today + 1) * dayLength))
    }

    private func dueTime(after run: CompleteRun, _ contents: UInt64?) -> Int64 {
        let nextDay = (run.day + 1) * dayLength
        return contents != nil && contents == run.contents ? max(nextDay, run.nextDate) : nextDay
    }

    /// A key's versions can reach into the next shard, and with suspended versioning its newest is in any.
    private static func isSelfContained(_ shard: TableTarget, _ head: TableHead) -> Bool {
        head.value(of: "X-Versions-Enabled") == nil
            || Versioning(head) == .kept && LifecycleRun.range(of: shard) == shard.shareRange
    }

    private func remember(_ denial: RuleDenial?, in bucket: TableTarget, rules: [UInt8], began: NIODeadline) {
        let now = walk.eventLoop.now
        let until = now + .nanoseconds((now - began).nanoseconds * Self.restFactor)
        if denied.count >= Self.maxRemembered { denied.removeAll() }
        denied[bucket.shareHash] = denial.map { ($0, rules, until) }
        if let denial { walk.note(denial, bucket) }
    }
}
