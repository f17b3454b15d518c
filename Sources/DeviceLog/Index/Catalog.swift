internal import NIOCore
internal import Synchronization

/// What the device holds: the memory layers above the index, their sums and digests.
///
/// Reads come from any thread. Changes come from the commit stream only, after their batch is durable.
final class Catalog: Sendable {
    struct Memory {
        var active = Memory.emptyLayer(firstPending: 1)
        /// On its way to the index.
        var flushing: IndexChanges?
        let digests = Digests()
        var counters = Counters()
        var liveBytes: [UInt32: Int64] = [:]
        var nextPending: UInt64 = 1
        /// Blobs whose records are superseded, to be removed.
        var retiredBlobs: [UInt64] = []
        var gaps = RowGaps()
        var tableChanges = ChangeJournal<TableKey>()
        var linkChanges = ChangeJournal<ObjectKey>()
        var journal = ObjectJournal()
        var evictions = EvictionLedger()
        var rowChanges = RowJournal()

        static func emptyLayer(firstPending: UInt64) -> MemoryLayer {
            MemoryLayer(rows: 1 << 16, firstPending: firstPending)
        }
    }

    let index: any IndexStore
    let memory = Mutex(Memory())
    /// The results of `IndexSelection`s, by their names.
    let selections = Mutex<[String: any Sendable]>([:])

    let classifier: RowClassifier?
    /// Until then, only the tallies that exist are kept up to date.
    let mayBeginTallies = Atomic(false)
    /// Whether the maintenance thread wants to be woken for retired blobs.
    let areRetiredBlobsAwaited = Atomic(false)

    init(index: any IndexStore, classifier: RowClassifier? = nil) {
        self.index = index
        self.classifier = classifier
    }

    /// Takes over what the index stands for.
    func load(_ state: IndexState) throws(DeviceLogError) {
        var pages: [DigestPage] = []
        try index.digestPages { pages.append($0) }
        memory.withLock { memory in
            memory.counters = state.counters
            memory.liveBytes = state.liveBytes
            memory.nextPending = state.nextPending
            memory.active.firstPending = state.nextPending
            for page in pages { memory.digests.load(page) }
        }
    }

    /// Called after recovery, whose replayed changes are not news to other replicas.
    func beginJournals(limit: Int, origin: UInt64) {
        memory.withLock { memory in
            memory.journal = ObjectJournal(limit: limit, origin: origin)
            memory.rowChanges = RowJournal(capacity: limit)
        }
    }

    /// About how much memory the journals take.
    var journalSize: Int {
        memory.withLock {
            $0.journal.byteCount + $0.rowChanges.byteCount + $0.tableChanges.byteCount + $0.linkChanges.byteCount
        }
    }

    // MARK: Lookups. Memory comes first: an entry leaves it only after the index has it.

    func object(_ key: ObjectKey, mayBlock: Bool = true) throws(DeviceLogError) -> ObjectEntry? {
        let entry = memory.withLock { $0.active.objects[key] ?? $0.flushing?.layer.objects[key] }
        return if let entry { entry } else { try index.object(key, mayBlock: mayBlock) }
    }

    func row(_ key: RowKey) throws(DeviceLogError) -> StoredRow? {
        let row = memory.withLock { $0.active.row(key) ?? $0.flushing?.layer.row(key) }
        if let row { return row }
        return try key.name.withBytes { (name) throws(DeviceLogError) in try index.row(key.table, name) }
    }

    func table(_ key: TableKey) throws(DeviceLogError) -> TableState? {
        let state = memory.withLock { $0.active.tables[key] ?? $0.flushing?.layer.tables[key] }
        return if let state { state } else { try index.table(key) }
    }

    func pending(_ id: UInt64) throws(DeviceLogError) -> PendingEntry? {
        if let known = memory.withLock({ $0.active.pending[id] ?? $0.flushing?.layer.pending[id] }) { return known }
        return try index.pending(id)
    }

    func pending(limit: Int) throws(DeviceLogError) -> [(id: UInt64, payload: [UInt8])] {
        let recent = memory.withLock { memory in
            (memory.flushing?.layer.pending ?? [:]).merging(memory.active.pending) { $1 }
        }
        var found: [UInt64: [UInt8]] = [:]
        var first: UInt64 = 0
        while found.count < limit {
            let page = try index.pending(from: first, limit: limit)
            for (id, entry) in page where recent[id] == nil { found[id] = entry.payload }
            guard page.count == limit, let last = page.last else { break }
            first = last.id + 1
        }
        for (id, entry) in recent { if let entry { found[id] = entry.payload } }
        return found.sorted { $0.key < $1.key }.prefix(limit).map { (id: $0.key, payload: $0.value) }
    }

    func hasBlob(_ id: UInt64) throws(DeviceLogError) -> Bool {
        if let known = memory.withLock({ $0.active.blobs[id] ?? $0.flushing?.layer.blobs[id] }) { return known }
        return try index.hasBlob(id)
    }

    func lastBlob(from first: UInt64) throws(DeviceLogError) -> UInt64? {
        let recent = memory.withLock { [$0.active.blobs.keys.max(), $0.flushing?.layer.blobs.keys.max()] }
        return (recent + [try index.lastBlob(from: first)]).compactMap(\.self).filter { $0 >= first }.max()
    }

    // MARK: Changes

    /// Makes a durable batch visible.
    func apply(_ changes: Changes) {
        memory.withLock { memory in
            let active = memory.active
            for change in changes.objects {
                active.objects[change.key] = change.new
                if let old = change.old {
                    memory.counters.add(old.kind, -1)
                    memory.digests.toggle(change.key, old.version)
                }
                memory.counters.add(change.new.kind, 1)
                memory.counters.savedWords += Int64(change.new.savedWords) - Int64(change.old?.savedWords ?? 0)
                memory.digests.toggle(change.key, change.new.version)
                memory.journal.note(change.key, from: change.old?.version ?? .absent, to: change.new.version)
                if change.key.mayBeLink { memory.linkChanges.note(change.key) }
                if change.new.kind == .evicted { active.evictions.add(firstIn: change.new.data.segment) }
            }
            for change in changes.rows {
                let old = change.old?.kind
                active.set(
                    change.key, to: change.new,
                    hides: old == change.new.kind ? [] : old.map { StoredRow.Kinds($0) } ?? [])
                memory.rowChanges.note(change.key, from: change.old, to: change.new)
                if change.old?.kind == .live { memory.counters.rows -= 1 }
                if change.new.kind == .live {
                    memory.counters.rows += 1
                    memory.gaps.noteLive(change.key)
                }
                if change.new.kind == .evicted { active.evictions.add(firstIn: UInt32(clamping: change.new.count)) }
            }
            for change in changes.tables {
                active.tables[change.key] = change.state
                memory.tableChanges.note(change.key)
            }
            for (id, entry) in changes.pending {
                active.set(pending: id, to: entry)
                memory.nextPending = max(memory.nextPending, id + 1)
            }
            for (id, isLive) in changes.blobs {
                active.blobs[id] = isLive
                if !isLive { memory.retiredBlobs.append(id) }
            }
            for (segment, bytes) in changes.liveBytes { memory.liveBytes[segment, default: 0] += bytes }
            memory.counters.unidentifiedLosses += changes.losses
        }
    }

    /// A blob whose record was superseded, or that never got one.
    func nextRetiredBlob(of blobs: BlobFiles) -> UInt64? {
        memory.withLock { $0.retiredBlobs.popLast() } ?? blobs.takeRetired()
    }

    /// True once for each wait. A whole period's worth of replaced bodies would take much space, but one can wait.
    func shouldAnnounceRetiredBlobs() -> Bool {
        guard areRetiredBlobsAwaited.load(ordering: .relaxed), memory.withLock({ $0.retiredBlobs.count > 1 }) else {
            return false
        }
        areRetiredBlobsAwaited.store(false, ordering: .relaxed)
        return true
    }

    /// Objects, rows and so on that wait in memory for the next flush.
    var waiting: Int { memory.withLock { $0.active.count } }
    var isFlushing: Bool { memory.withLock { $0.flushing != nil } }

    /// Sets the active layer aside; nil when there is nothing to flush or a flush is under way. Called between batches.
    func beginFlush(covered: LogPosition, batch: UInt64, unconfirmed: LogPosition) -> IndexChanges? {
        memory.withLock { memory in
            guard memory.flushing == nil else { return nil }
            let state = IndexState(
                covered: covered, batch: batch, unconfirmed: unconfirmed, nextPending: memory.nextPending,
                counters: memory.counters, liveBytes: memory.liveBytes)
            let changes = IndexChanges(layer: memory.active, digests: memory.digests.takeDirty(), state: state)
            memory.flushing = changes
            memory.active = Memory.emptyLayer(firstPending: memory.nextPending)
            return changes
        }
    }

    /// Writes what `beginFlush` set aside; when it fails it stays in memory for another try.
    func finishFlush() throws(DeviceLogError) {
        guard let changes = memory.withLock({ $0.flushing }) else { return }
        try index.apply(changes)
        memory.withLock { memory in
            memory.flushing = nil
            memory.evictions.note(flushed: changes.layer.evictions)
        }
    }
}
