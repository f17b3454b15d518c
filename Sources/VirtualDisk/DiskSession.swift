import NIOCore

/// An open disk together with its background work: checkpoints, compaction and deleting what was overwritten.
///
/// Its methods block and belong to one thread. `disk` may be used from other threads meanwhile.
package final class DiskSession {
    package let disk: OpenDisk
    /// Called between windows of background requests while the client writes. It should block for as long as the window
    /// took: a client that waits for each flush has one request in flight, and background work has 32.
    package var giveWay: (() -> Void)?

    private let catalog: Catalog
    private let limits: DiskLimits
    /// As last read or written by this session.
    private var record: DiskRecord
    private var tables: MapTables
    /// Unreferenced objects. They can be deleted once a checkpoint that was begun after their release is recorded.
    private var garbage: [(id: ObjectID, kind: ObjectID.Kind)] = []
    private var bytesAtCheckpoint = 0
    private var changesAtLastRound = 0
    private var changesAtLastWindow = 0
    /// The last round found the disk idle and had nothing to do.
    private var isSettled = false

    init(_ record: DiskRecord, map: ExtentMap, keyring: Keyring, isReadOnly: Bool, catalog: Catalog, limits: DiskLimits)
    {
        self.record = record
        self.catalog = catalog
        self.limits = limits
        tables = MapTables(store: catalog.store)
        let log = WriteLog(disk: record.key, map: map, next: record.head.position, limits: limits)
        disk = OpenDisk(log, size: record.size, isReadOnly: isReadOnly, store: catalog.store, keyring: keyring)
    }

    /// Makes every completed write durable.
    package func flush() throws { try waitFor { disk.flush(then: $0) } }

    /// Blocks until the bytes have been read.
    package func read(_ count: Int, at offset: Int64) throws -> [UInt8] {
        let parts: [ByteBuffer] = try waitFor { disk.read(offset..<offset + Int64(count), then: $0) }
        return parts.reduce(into: []) { bytes, part in part.withUnsafeReadableBytes { bytes += $0 } }
    }

    /// Blocks until reads see the bytes. They are durable after the next flush.
    package func write(_ bytes: [UInt8], at offset: Int64) throws {
        try waitFor { disk.write(ByteBuffer(bytes: bytes), at: offset, then: $0) }
    }

    /// Does one round of background work. Call it about once a second, and again at once when it returns true.
    ///
    /// - Throws: `fenced` when the disk has another owner, even if nothing was written. Other errors are temporary.
    package func maintain() throws -> Bool {
        let snapshots = record.snapshots
        try checkOwnership()
        disk.dropUnusedReadAhead()
        guard !disk.isReadOnly else { return false }
        let changes = disk.update { $0.changeCount }
        let isScanning = disk.isScanning
        let policy = MaintenancePolicy(limits: limits, isIdle: changes == changesAtLastRound && !isScanning)
        changesAtLastRound = changes
        if policy.isIdle, isSettled, record.snapshots == snapshots, !disk.update({ $0.scattered.hasReads }) {
            return false
        }
        isSettled = false
        try flush()
        let hasMoved = try compact(policy, isScanning: isScanning)
        let isDue = disk.update { log in
            policy.needsCheckpoint(
                log.map, batches: Int(log.next.sequence - record.head.position.sequence),
                bytes: log.sealedBytes - bytesAtCheckpoint)
        }
        if isDue { try checkpoint() }
        isSettled = policy.isIdle && !hasMoved
        return hasMoved
    }

    /// Flushes and ends all further requests. After a failed flush the disk stays open, so the call can be repeated.
    package func close() throws {
        try flush()
        defer { disk.update { $0.end(.invalid("the disk is closed")) } }
        guard !disk.isReadOnly else { return }
        // The writes are durable in the log. Without this checkpoint the next owner only has more to replay.
        do { try checkpoint() } catch DiskError.noSpace, DiskError.unavailable {}
    }

    private func checkOwnership() throws {
        if let ending = disk.update({ $0.ending }) { throw ending }
        // A reader pins nothing, so its map is only good until the head moves.
        guard let current = try catalog.record(record.key), !current.isDeleted, current.claim == record.claim,
            !disk.isReadOnly || current.head == record.head
        else {
            disk.update { $0.end(.fenced) }
            throw DiskError.fenced
        }
        record = current
        disk.grow(to: current.size)
    }

    /// Returns whether anything was rewritten.
    private func compact(_ usual: MaintenancePolicy, isScanning: Bool) throws -> Bool {
        guard let pinned = try tables.batches(of: record.snapshots.map(\.head), on: record.key) else { return false }
        let (key, isStoreFull) = (record.key, disk.update { $0.reserve.isInUse })
        let scattered = piecesToGather(isIdle: usual.isIdle, isScanning: isScanning) { batch in
            !isStoreFull && batch.disk == key && !pinned.contains(batch.position)
        }
        try move(scattered, isOptional: true, isIdle: usual.isIdle)
        // Further rounds of gathering will empty the batches that compaction would choose now, so it waits as long as
        // on a busy disk.
        let policy = scattered.isEmpty ? usual : MaintenancePolicy(limits: limits, isIdle: false)
        let pieces = policy.piecesToRewrite(disk.update { $0.map }) { batch in
            // A little data must not keep a whole batch of a deleted ancestor alive.
            guard batch.id.disk == key else { return !isStoreFull && 4 * batch.liveBytes < batch.size }
            return !pinned.contains(batch.id.position)
        }
        try move(pieces, isOptional: false, isIdle: usual.isIdle)
        return !pieces.isEmpty || !scattered.isEmpty
    }

    private func piecesToGather(isIdle: Bool, isScanning: Bool, isMovable: (ObjectID) -> Bool) -> [Piece] {
        // In a rewind window the copies take space, so only what is read is worth it.
        let includesWritten = isIdle && record.history == nil
        let (map, regions) = disk.update { ($0.map, $0.scattered) }
        var (pieces, bytes, examined): ([Piece], Int, [Int64]) = ([], 0, [])
        let candidates = regions.candidates(isIdle: includesWritten, isScanning: isScanning)
        for region in candidates where bytes < limits.compactionBytes {
            let found = ScatteredRegions.piecesToGather(in: region, of: map, limits: limits, isMovable: isMovable)
            pieces += found
            bytes += found.reduce(0) { $0 + $1.range.count }
            examined.append(region)
        }
        disk.update { $0.scattered.forget(examined) }
        return pieces
    }

    /// - Parameter isOptional: whether to stop when the store turns out to be full.
    private func move(_ pieces: [Piece], isOptional: Bool, isIdle: Bool) throws {
        var pieces = pieces[...]
        let batches = isIdle || pieces.isEmpty ? [] : disk.update { $0.map }.batches.all.map(\.batch)
        let small = Set(batches.filter { $0.size <= limits.smallBatchBytes }.map(\.id))
        while let first = pieces.popFirst() {
            // The disk is no longer idle. A later round finds these pieces again.
            if isIdle, disk.isScanning {
                let rest = isOptional ? [first] + pieces : []
                return disk.update { log in for piece in rest { log.scattered.noteWrite(at: piece.range.lowerBound) } }
            }
            var group = [first]
            var bytes = first.range.count
            // Small batches come from a client that flushes often.
            let isMerge = first.batch.map(small.contains) == true
            let limit = isMerge ? min(limits.mergedBytes, limits.batchBytes) : limits.batchBytes
            while let piece = pieces.first, bytes + piece.range.count <= limit,
                isIdle || group.count < limits.busyMovedPieces || bytes < 2 * limits.smallBatchBytes
            {
                group.append(pieces.removeFirst())
                bytes += piece.range.count
            }
            var moves: [(piece: Piece, bytes: ByteBuffer)] = []
            // Pieces of one batch share requests only within a window, so an idle disk takes larger ones.
            try inTurns(Self.windows(of: group, batches: isIdle ? 8 * requestWindow : requestWindow)) {
                moves += try fetch($0.sorted { $0.range.lowerBound < $1.range.lowerBound })
            }
            moves.sort { $0.piece.range.lowerBound < $1.piece.range.lowerBound }
            disk.update { $0.relocate(moves) }
            try flush()
            // On a full store, what was moved is freed before more is written.
            guard disk.update({ $0.reserve.isInUse }) else {
                if isMerge, disk.update({ $0.changeCount }) != changesAtLastWindow { giveWay?() }
                continue
            }
            try checkpoint()
            if isOptional { return }
        }
    }

    /// Divides pieces into runs that each need at most so many batches.
    private static func windows(of pieces: [Piece], batches limit: Int) -> [[Piece]] {
        var (windows, batches): ([[Piece]], Set<ObjectID?>) = ([[]], [])
        for piece in pieces {
            if batches.insert(piece.batch).inserted, batches.count > limit {
                windows.append([])
                batches = [piece.batch]
            }
            windows[windows.count - 1].append(piece)
        }
        return windows
    }

    private func inTurns<Window>(_ windows: [Window], _ body: (Window) throws -> Void) rethrows {
        for (number, window) in windows.enumerated() {
            let changes = disk.update { $0.changeCount }
            if number > 0, changes != changesAtLastWindow { giveWay?() }
            changesAtLastWindow = changes
            try body(window)
        }
    }

    private func fetch(_ pieces: [Piece]) throws -> [(piece: Piece, bytes: ByteBuffer)] {
        var parts = try waitFor { disk.read(pieces: pieces, then: $0) }[...]
        var moves: [(piece: Piece, bytes: ByteBuffer)] = []
        for piece in pieces {
            // A piece may come in several parts, but no part spans two pieces.
            var done = 0
            while done < piece.range.count, let part = parts.popFirst() {
                let start = piece.range.lowerBound + Int64(done)
                let range = start..<start + Int64(part.readableBytes)
                moves.append((Piece(range: range, batch: piece.batch, offset: piece.offset + done), part))
                done += part.readableBytes
            }
        }
        return moves
    }

    private func checkpoint() throws {
        let (released, map, position, bytes) = disk.update { log in
            let released = log.beginCheckpoint()
            return (released, log.map, log.next, log.sealedBytes)
        }
        garbage += released.map { (id: $0, kind: ObjectID.Kind.batch) }
        try flush()
        if position != record.head.position {
            let head = DiskRecord.Head(map: try catalog.save(map, of: record.key, before: position), position: position)
            if let previous = record.head.map { garbage.append((previous, .map)) }
            do {
                record = try catalog.moveHead(of: record.key, to: head)
            } catch DiskError.fenced {
                disk.update { $0.end(.fenced) }
                throw DiskError.fenced
            }
        }
        bytesAtCheckpoint = bytes
        try deleteGarbage()
    }

    private func deleteGarbage() throws {
        // The collector finds it by listing, once it has left the rewind window.
        if record.history != nil { garbage = [] }
        guard !garbage.isEmpty, let pinned = try tables.batches(of: record.snapshots.map(\.head), on: record.key)
        else { return }
        let retention = Retention(record, batchesInUse: pinned)
        let unused = garbage.filter { !retention.keeps($0.id, $0.kind, isFence: false) }
        let windows = stride(from: 0, to: unused.count, by: requestWindow).map { unused[$0...].prefix(requestWindow) }
        try inTurns(windows) { try catalog.store.delete($0.map { $0.id.name($0.kind) }) }
        // What a snapshot keeps is found by listing when the snapshot is deleted.
        garbage = []
    }
}
