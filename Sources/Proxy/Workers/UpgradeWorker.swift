import Access
package import Daemon
package import NIOCore
import Ring
package import StorageWire

/// Once an upgrade is finished, brings the heads that release 1.0 has written to today's form: it encrypts link keys,
/// and completes MinIO's dialect where that hides no key.
package final class UpgradeWorker: @unchecked Sendable {
    // Unchecked: everything happens on the event loop of `walk`.

    /// Begins the problem of a bucket that keeps its spelling of keys, and is followed by its path.
    package static let slashKeysProblem = "keys begin with a slash in "

    package let control = WorkerControl(name: "bucket-upgrade", unit: .objects)
    private let walk: ContainerWalk

    /// - Parameter interval: from the end of a pass to the next one.
    package init(
        eventLoop: any EventLoop, workers: WorkerPool, interval: TimeAmount, timestamps: TimestampSource,
        source: TableSource
    ) {
        walk = ContainerWalk(
            control, eventLoop: eventLoop, workers: workers, interval: interval, timestamps: timestamps, source: source)
    }

    /// Whether the worker has something to do for an account or a container.
    package static func concerns(_ head: TableHead, isInMinIOsPlace: Bool) -> Bool {
        guard head.put > head.deleted, head.sharding?.isShard != true else { return false }
        let isImplied = isInMinIOsPlace && head.storedItem(S3Item.dialect) == nil
        return LinkKeySlot.all.contains { $0.plainItem(in: head) != nil }
            || isBucket(head) && (isImplied || head.dialect == .minioWithExactKeys)
    }

    private static func isBucket(_ head: TableHead) -> Bool {
        !head.container.isEmpty && head.account.starts(with: StorageAccount.resellerPrefix)
    }

    package func start() { walk.eventLoop.execute { [self] in walk.start(visit) } }

    package func stop() { walk.eventLoop.execute { [self] in walk.stop() } }

    package func use(_ subjects: PolicySubjects?) { walk.use(subjects) }

    private func visit(_ table: TableTarget, _ state: TableState) async throws(OperationError) {
        guard let head = state.head, !head.isBeingRecovered, walk.loop.cluster.formats >= .release1Point1 else {
            return
        }
        for slot in LinkKeySlot.all { try await encrypt(slot, in: head, table) }
        guard Self.isBucket(head), head.dialect == .minioWithExactKeys else { return }
        guard !head.hasRulesForLeadingSlash, try await !walk.loop.hasKeysWithLeadingSlash(in: table) else {
            return walk.note(lasting: Self.slashKeysProblem + table.path)
        }
        try await walk.loop.replicas.update(table, metadata: [BucketDialect.minio.item])
    }

    private func encrypt(_ slot: LinkKeySlot, in head: TableHead, _ table: TableTarget) async throws(OperationError) {
        guard let item = slot.plainItem(in: head), let users = walk.loop.policySubjects?.directory,
            let key = slot.read(in: head, users)
        else { return }
        let now = walk.loop.timestamps.wallTicks() / SwiftTimestamp.ticksPerSecond
        guard let stored = try? users.encrypted(key) else {
            throw OperationError(StorageFailure(.io, "a link key cannot be encrypted"))
        }
        let note = (users.renewedNote(of: key, namesMaker: true, now: now) ?? users.finalNote(of: key, now: now)).map {
            ObjectHead.Header(name: slot.noteName, value: $0)
        }
        let items = [ObjectHead.Header(name: slot.name, value: stored), note].compactMap { $0 }
        // Dated just after the item that it replaces, so that a client's change wins.
        try await walk.loop.replicas.update(table, metadata: items, at: item.timestamp.next)
    }
}
