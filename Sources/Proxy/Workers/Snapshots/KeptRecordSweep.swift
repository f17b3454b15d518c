import Daemon
import NIOCore
import StorageWire

/// Deletes a bucket's kept records that no snapshot sees, and counts the others.
///
/// Only a catalog that a majority has accepted proves that none does. It stays a proof for the records that were kept
/// by its epoch, because no later snapshot has a lower number.
final class KeptRecordSweep {
    private let walk: ContainerWalk
    private let control: WorkerControl
    private let bucket: TableTarget
    private var head: TableHead
    private var catalog: SnapshotCatalog
    private var isDecided = false
    private(set) var listingTime = TimeAmount.zero

    private static let pageSize = 1_000
    private static let width = 8

    private var loop: ProxyLoop { walk.loop }

    init(_ walk: ContainerWalk, _ control: WorkerControl, _ bucket: TableTarget, _ head: TableHead) {
        self.walk = walk
        self.control = control
        self.bucket = bucket
        self.head = head
        catalog = head.snapshots
    }

    /// `nil` if something is left for another sweep.
    func run() async throws(OperationError) -> SnapshotSpace? {
        var query = ListTable(table: bucket.address(0), limit: Self.pageSize, prefix: KeptName.prefix)
        var space = SnapshotSpace()
        var isClean = true
        while !walk.isStopped {
            walk.refreshCluster()
            let began = loop.eventLoop.now
            let page = try await loop.replicas.page(bucket, query)
            listingTime += loop.eventLoop.now - began
            guard page.state.isLive, page.state.head?.generation == head.generation else { return nil }
            if !isDecided, page.rows.contains(where: { catalog.isGarbage($0) }) {
                guard try await decide() else { return nil }
            }
            for row in page.rows where !catalog.isGarbage(row) { space.add(kept: row, catalog) }
            if await !delete(page.rows.filter { catalog.isGarbage($0) }) { isClean = false }
            guard let next = page.next else { return isClean ? space : nil }
            query.marker = next
            await loop.yield()
        }
        return nil
    }

    /// Then waits for the readers of the snapshots that are gone. Returns false if nothing may be deleted.
    private func decide() async throws(OperationError) -> Bool {
        var current = head
        catalog = try await BucketSnapshots(loop, bucket).amend { _, head in current = head }
        guard current.generation == head.generation else { return false }
        current.merge(
            TableHead.Item(
                name: SnapshotCatalog.item, value: catalog.header.value,
                timestamp: loop.timestamps.next(after: current.floor)))
        head = current
        guard try await walk.copyCatalog(of: head, bucket) else { return false }
        await loop.outlastLeases()
        isDecided = true
        return true
    }

    /// Returns whether all are gone. One that fails does not hold up the others.
    private func delete(_ rows: [TableRow]) async -> Bool {
        let facts = ContainerFacts(of: bucket.hash, head: head)
        var deleted = 0
        await loop.runSteps(rows.count, width: Self.width, pacedBy: control) { [self] index in
            guard let target = facts.target(rows[index].name, in: loop.cluster), !walk.isStopped else { return }
            do throws(OperationError) {
                try await loop.records.discard(target, at: rows[index].timestamp.next)
                deleted += 1
                _ = control.step(1)
            } catch {
                walk.note(error, bucket)
            }
        }
        return deleted == rows.count
    }
}

extension SnapshotCatalog {
    /// Whether a row is that of a kept record which no snapshot sees, and no later one can.
    func isGarbage(_ row: TableRow) -> Bool {
        guard let until = KeptName.split(row.name)?.until, row.label.kept != nil else { return false }
        return until <= epoch && !sees(label: row.label.epoch, until: until)
    }
}

extension SnapshotSpace {
    mutating func add(kept row: TableRow, _ catalog: SnapshotCatalog) {
        // A moved object has its size, and the part with its bytes has none.
        guard let until = KeptName.split(row.name)?.until else { return }
        let label = row.label
        let viewers = catalog.snapshots.lazy.map(\.number).filter { label.epoch <= $0 && $0 < until }
        let first = Array(viewers.prefix(2))
        add(label.kept?.size ?? 0, seenOnlyBy: first.count == 1 ? first[0] : nil)
    }
}
