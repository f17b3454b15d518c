import Access
package import Daemon
package import NIOCore
import S3Protocol
package import StorageWire

/// Looks at every bucket that has a rule, also while the rule has nothing to do. It does so again when the bucket or the
/// users have changed.
package final class RuleWorker: @unchecked Sendable {
    // Unchecked: everything happens on the event loop of `walk`.

    /// A bucket with a rule has one of these among its metadata.
    package static let items = [S3Item.replication, S3Item.lifecycle, InventoryWorker.item, S3Item.logging]

    /// Its outages are the buckets whose access logs are dropped.
    package let control = WorkerControl(name: "bucket-rules", unit: .objects)
    private let walk: ContainerWalk
    /// Of the users, when the last pass began.
    private var revision: UInt64?
    /// Between two checks of the bucket that takes access logs, whose changes the walk does not see.
    private let logCheckSeconds: Int64

    /// - Parameter interval: from the end of a pass to the next one.
    package init(
        eventLoop: any EventLoop, workers: WorkerPool, interval: TimeAmount, timestamps: TimestampSource,
        source: TableSource
    ) {
        logCheckSeconds = 10 * interval.nanoseconds / 1_000_000_000
        walk = ContainerWalk(
            control, eventLoop: eventLoop, workers: workers, interval: interval, timestamps: timestamps,
            source: source)
    }

    package func start() {
        walk.eventLoop.execute { [self] in walk.start(if: beginPass, visit) }
    }

    package func stop() { walk.eventLoop.execute { [self] in walk.stop() } }

    package func use(_ subjects: PolicySubjects?) { walk.use(subjects) }

    private var now: UInt64 { walk.loop.timestamps.wallTicks() / SwiftTimestamp.ticksPerSecond }

    private func beginPass() -> Bool {
        let current = walk.loop.policySubjects?.directory.fileRevision(now: now)
        if current != revision { walk.wakeAll() }
        revision = current
        return true
    }

    private func visit(_ bucket: TableTarget, _ state: TableState) async {
        guard let head = state.head else { return }
        let (loop, now) = (walk.loop, now)
        let updates = RuleKind.allCases.map { kind in
            loop.executor.start {
                await Self.updateAuthors(kind, of: head, loop) { loop.policySubjects?.subject(ofAuthor: $0, now: now) }
            }
        }
        let check = loop.executor.start { [self] in await checkLog(of: bucket, head) }
        for job in updates {
            if let error = await job.value { walk.note(error, bucket) }
        }
        await check.value
        walk.rest(bucket, until: head.logging == nil ? .max : Int64(clamping: now) + logCheckSeconds)
    }

    /// Proxies deliver access logs, and have no worker that could report those that they drop.
    private func checkLog(of bucket: TableTarget, _ head: TableHead) async {
        guard let logging = head.logging else { return }
        let loop = walk.loop
        if let denial = RuleDenials.denial(toLog: head, loop) { walk.note(denial, bucket) }
        let target = TableTarget(cluster: loop.cluster, account: logging.account, container: logging.bucket)
        guard let state = try? await loop.replicas.read(target) else { return }
        let verdict = state.head?.verdict(onLog: logging, ofBucket: head.container, account: head.account)
        if state.isLive, verdict == .denied {
            let text = "s3:PutObject in \(target.path) to logging.s3.amazonaws.com, which delivers access logs"
            walk.note(RuleDenial(action: "PutObject", text: RuleDenial.prefix + text), bucket)
        } else if !state.isLive || verdict != .allowed {
            let reason = state.isLive ? "does not admit them" : "does not exist"
            control.note(outageOf: bucket.path, reason: "\(target.path) \(reason)")
            walk.rest(bucket, until: 0)
        }
    }

    /// Records the authors' new denials and paths, which have to outlive them. Returns the error, if it fails.
    @discardableResult
    static func updateAuthors(
        _ kind: RuleKind, of head: TableHead, _ loop: ProxyLoop, findUser: (RuleAuthor) -> PolicySubject?
    ) async -> OperationError? {
        let known = RuleAuthors(kind, of: head)
        var authors = known
        for (id, author) in known.byID {
            guard let subject = findUser(author) else { continue }
            if subject.hasPolicies { authors.byID[id]?.hadDenials = true }
            if let user = subject.user { authors.byID[id]?.storeUser = RuleAuthor.StoreUser(user) }
        }
        guard authors != known, let value = CompressedItem.stored(authors.stored),
            let item = head.metadata.first(where: { $0.name == kind.authorsItem })
        else { return nil }
        do {
            // Dated just after the item, so that a configuration that is put meanwhile keeps its own author.
            _ = try await loop.replicas.update(
                TableTarget(cluster: loop.cluster, account: head.account, container: head.container),
                metadata: [ObjectHead.Header(name: item.name, value: value)], at: item.timestamp.next)
            return nil
        } catch {
            return error
        }
    }
}
