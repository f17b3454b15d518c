internal import NIOCore
internal import Ring
internal import Synchronization

/// What becomes of each write: whether it is newer, what its record says, what it changes.
extension CommitStream {
    /// An upper bound for the record of an operation.
    func maximumRecordLength(_ queued: QueuedOperation) -> Int {
        switch queued.operation {
        case .write(.tableInfo), .restate(.info, _): RecordHeader.recordLength(metadata: 0, body: configuration.maximumTableInfo)
        case .write(.renew(let key, _, _, _, withBody: true)):
            Int((try? changes.object(key))?.body.length ?? 0) + queued.size
        case .write: RecordHeader.size + queued.size + 64
        // With the metadata of a later update, which the copy takes in.
        case .relocate(let header): Int(header.length) + configuration.maximumMetadata
        case .quarantine: RecordHeader.recordLength(metadata: configuration.maximumMetadata, body: 0)
        case .restate:
            RecordHeader.recordLength(
                metadata: configuration.maximumRowName, body: RowContent.fixedSize + configuration.maximumMetadata)
        case .confirmBatch: RecordHeader.size
        case .forget, .forgetRow, .wake, .forgetLosses, .countRows: 0
        }
    }

    func decideOperation(_ operation: Operation) throws(DeviceLogError) -> WriteOutcome {
        switch operation {
        case .write(let write): return try decide(write)
        case .relocate(let header): return try relocate(header)
        case .quarantine(let key, let record): return try quarantine(key, record)
        case .restate(let reference, let record): return try restate(reference, record)
        case .forget(let key, let timestamp, let before): return try forget(key, timestamp, before: before)
        case .forgetRow(let key, let timestamp, let before): return try forgetRow(key, timestamp, before: before)
        case .wake: return .missing
        case .confirmBatch: return confirmBatch()
        case .countRows(let table): return try changes.countRows(of: table)
        case .forgetLosses: return changes.forgetLosses(at: writer.head)
        }
    }

    /// A word that no pending update is done: their numbers begin at 1.
    private func confirmBatch() -> WriteOutcome {
        guard !isFull, confirmed != writer.head else { return .missing }
        isConfirming = true
        return .stored(
            position: buffer.append(
                RecordHeader(kind: .pendingDone), metadata: ByteBuffer(), body: ByteBuffer()
            ).position)
    }

    private func decide(_ write: Write) throws(DeviceLogError) -> WriteOutcome {
        if !reservations.isEmpty, let (key, timestamp) = write.change, reservations.excludes(key, timestamp) {
            return .excluded(ExcludedWrite(write))
        }
        switch write {
        case .put(let key, let timestamp, let metadata, let body, let condition):
            let outcome = try put(key, timestamp, metadata, body, condition)
            // Where it failed it is given up in its time.
            if case .failed = outcome { return outcome }
            reservations.fulfil(key, for: timestamp)
            return outcome
        case .delete(let key, let timestamp, let metadata):
            reservations.fulfil(key, for: timestamp)
            let old = reservations.floor(of: key) > timestamp ? try changes.object(key) : nil
            if old?.timestamp ?? 0 < timestamp, let floor = floor(above: timestamp, of: key, over: old) {
                return .outdated(floor: floor)
            }
            return try delete(key, timestamp, metadata)
        case .updateMetadata(let key, let timestamp, let base, let metadata):
            return try update(key, timestamp, base, metadata)
        case .renew(let key, let old, let timestamp, let metadata, let withBody):
            return try renew(key, old, timestamp, metadata, withBody: withBody)
        case .restore(let key, let timestamp, let dataTimestamp, let metadata, let body):
            return try restore(key, timestamp, dataTimestamp, metadata, body)
        case .reserve(let key, let timestamp):
            let old = try changes.object(key)
            // Later metadata of a body from before a write that was given up would hide that from those who ask for it.
            let isHidden = timestamp == 0 && reservations.floor(of: key) > old?.bodyTimestamp ?? 0
            return reservations.add(key, for: timestamp, newest: isHidden ? 0 : old?.timestamp ?? 0)
        case .persistReservation, .release, .giveUp, .forgetGivenUp:
            return reservations.apply(write)
        case .evict(let key, let timestamp):
            return try evict(key, timestamp)
        case .row(let table, let row, let barrier):
            return try putRow(table, row, passes: barrier)
        case .evictRow(let table, let name, let timestamp):
            return try evictRow(table, name, timestamp)
        case .listed(let both):
            return try decide(both)
        case .tableInfo(let table, let transform):
            return try updateInfo(table, transform)
        case .pending(let payload):
            // Also on a full device: it belongs to an object that is stored, or to a deletion, which is to make room.
            var header = RecordHeader(kind: .pending)
            header.reference = nextPending
            let record = buffer.append(header, metadata: ByteBuffer(), body: payload)
            changes.set(
                pending: nextPending, from: nil,
                to: PendingEntry(record: record, payload: [UInt8](payload.readableBytesView)))
            nextPending += 1
            return .stored(position: record.position)
        case .pendingDone(let id):
            guard let old = try changes.pending(id) else { return .stored(position: writer.head) }
            var header = RecordHeader(kind: .pendingDone)
            header.reference = id
            let record = buffer.append(header, metadata: ByteBuffer(), body: ByteBuffer())
            changes.set(pending: id, from: old, to: nil)
            return .stored(position: record.position)
        }
    }

    /// The object's record comes first: of a torn batch the beginning counts.
    private func decide(_ both: ListedWrite) throws(DeviceLogError) -> WriteOutcome {
        let outcome = try decide(both.write)
        guard case .stored(let position) = outcome else { return outcome }
        switch try? putRow(both.table, both.row) {
        case .stored, .superseded: return .listed(position: position)
        // The object is stored all the same; its row is then an update like that of a container elsewhere.
        default: return outcome
        }
    }

    // MARK: Objects

    private func put(
        _ key: ObjectKey, _ timestamp: UInt64, _ metadata: ByteBuffer, _ body: WriteBody, _ condition: WriteCondition
    ) throws(DeviceLogError) -> WriteOutcome {
        let old = try changes.object(key)
        if let old, old.timestamp >= timestamp, !(old.timestamp == timestamp && old.isReplaceable) {
            let isRepetition = old.kind == .live && old.timestamp == timestamp && old.dataTimestamp == timestamp
            if isRepetition { return .stored(position: old.record.position) }
            if changes.replaced.contains(key, timestamp) { return .replaced }
            return .superseded(newest: old.timestamp)
        }
        // Whoever has read it elsewhere may have brought it here before: that was found above.
        if case .reserved = condition, !reservations.holds(key, for: timestamp) {
            return .conditionFailed(newest: timestamp)
        }
        if let floor = floor(above: timestamp, of: key, over: old) { return .outdated(floor: floor) }
        if let old, try overwrites.refuses(metadata, over: old, reader, buffer) { return .refused(code: 0) }
        return appendPut(objectHeader(.put, key, timestamp, dataTimestamp: timestamp), metadata, body, over: old)
    }

    /// The time of a write that was given up, if it stands against a body or a deletion of this time that is not here yet.
    private func floor(above body: UInt64, of key: ObjectKey, over old: ObjectEntry?) -> UInt64? {
        let floor = reservations.floor(of: key)
        guard body < floor, old?.bodyTimestamp != body else { return nil }
        return floor
    }

    private func restore(
        _ key: ObjectKey, _ timestamp: UInt64, _ dataTimestamp: UInt64, _ metadata: ByteBuffer, _ body: WriteBody
    ) throws(DeviceLogError) -> WriteOutcome {
        let old = try changes.object(key)
        if let old, old.timestamp >= timestamp, !(old.timestamp == timestamp && old.isReplaceable) {
            let isRepetition = old.timestamp == timestamp && old.dataTimestamp == dataTimestamp && old.kind == .live
            return isRepetition ? .stored(position: old.record.position) : .superseded(newest: old.timestamp)
        }
        // Newer metadata of a body that is replaced or deleted here.
        if let old, old.hasNewerBody(than: dataTimestamp) { return .superseded(newest: old.timestamp) }
        // Of two versions the one with the newer body counts.
        if let floor = floor(above: dataTimestamp, of: key, over: old) { return .outdated(floor: floor) }
        var header = objectHeader(.put, key, timestamp, dataTimestamp: dataTimestamp)
        header.flags = RecordHeader.flagRelocated
        return appendPut(header, metadata, body, over: old)
    }

    private func appendPut(
        _ header: RecordHeader, _ metadata: ByteBuffer, _ body: WriteBody, over old: ObjectEntry?
    ) -> WriteOutcome {
        guard !isFull else { return .failed(.full) }
        var header = header
        let record: RecordLocation
        switch body {
        case .inline(let bytes):
            header.bodyTotal = UInt64(bytes.readableBytes)
            record = append(&header, metadata: metadata, inline: bytes)
        case .packed(let body): record = buffer.append(header, metadata: metadata, packed: body)
        case .blob(let blob):
            guard let description = blob.description else { return .failed(.closed) }
            header.bodyTotal = UInt64(blob.length)
            header.flags |= RecordHeader.flagBlob
            header.reference = blob.id
            if let end = description.storedEnds.last { header.noteCompression(storedLength: UInt64(end)) }
            record = buffer.append(header, metadata: metadata, body: ByteBuffer(bytes: description.encode()))
        }
        let entry = ObjectEntry(
            kind: .live, savedWords: header.savedWords, timestamp: header.timestamp,
            dataTimestamp: header.dataTimestamp, record: record, data: .none, blob: header.reference)
        changes.set(header.objectKey, from: old, to: entry)
        // What a replicator brings has its rows elsewhere.
        if header.flags & RecordHeader.flagRelocated == 0 { newPositions.append(record.position) }
        return .stored(position: record.position)
    }

    private func evict(_ key: ObjectKey, _ timestamp: UInt64) throws(DeviceLogError) -> WriteOutcome {
        guard let old = try changes.object(key), old.timestamp == timestamp, old.kind != .evicted else {
            return .missing
        }
        var header = objectHeader(.eviction, key, timestamp, dataTimestamp: 0)
        // What a tombstone hides is older than that; should a rebuild find the tombstone, it does no harm.
        header.reference = UInt64(old.kind == .tombstone ? old.data.segment : writer.segment)
        let record = buffer.append(header, metadata: ByteBuffer(), body: ByteBuffer())
        changes.set(key, from: old, to: .marker(.evicted, header, at: record))
        return .stored(position: record.position)
    }

    private func delete(
        _ key: ObjectKey, _ timestamp: UInt64, _ metadata: ByteBuffer
    ) throws(DeviceLogError) -> WriteOutcome {
        let old = try changes.object(key)
        if let old, old.timestamp >= timestamp {
            if old.timestamp > timestamp { return superseded(key, timestamp, by: old, isDelete: true) }
            // At the same timestamp a delete wins over a put, on every replica and in every order.
            if old.kind == .tombstone { return .stored(position: old.record.position) }
        }
        var header = objectHeader(.tombstone, key, timestamp, dataTimestamp: 0)
        header.reference = UInt64(writer.segment)
        let record = buffer.append(header, metadata: metadata, body: ByteBuffer())
        changes.set(key, from: old, to: .marker(.tombstone, header, at: record))
        newPositions.append(record.position)
        return .stored(position: record.position)
    }

    private func update(
        _ key: ObjectKey, _ timestamp: UInt64, _ base: UInt64, _ metadata: ByteBuffer
    ) throws(DeviceLogError) -> WriteOutcome {
        guard let old = try changes.object(key) else { return .missing }
        if old.timestamp > timestamp { return superseded(key, timestamp, by: old) }
        switch old.kind {
        case .quarantined: return .failed(.quarantined)
        case .tombstone, .removed, .evicted: return .missing
        case .live: break
        }
        guard old.dataTimestamp == base else { return .baseMismatch(newest: old.dataTimestamp) }
        if old.timestamp == timestamp {
            return old.data.length != 0 || old.dataTimestamp != timestamp
                ? .stored(position: old.record.position) : .superseded(newest: timestamp)
        }
        guard !isFull else { return .failed(.full) }
        let header = objectHeader(.metadata, key, timestamp, dataTimestamp: base)
        let record = buffer.append(header, metadata: metadata, body: ByteBuffer())
        var entry = old
        entry.timestamp = timestamp
        entry.record = record
        entry.data = old.body
        changes.set(key, from: old, to: entry)
        newPositions.append(record.position)
        return .stored(position: record.position)
    }

    private func superseded(
        _ key: ObjectKey, _ timestamp: UInt64, by newer: ObjectEntry, isDelete: Bool = false
    ) -> WriteOutcome {
        changes.replaced.contains(key, timestamp, isDelete: isDelete)
            ? .replaced : .superseded(newest: newer.timestamp)
    }

    private func renew(
        _ key: ObjectKey, _ written: UInt64, _ timestamp: UInt64, _ metadata: ByteBuffer, withBody: Bool
    ) throws(DeviceLogError) -> WriteOutcome {
        guard let old = try changes.object(key), old.timestamp == written else { return .missing }
        if old.kind == .tombstone { return try delete(key, timestamp, metadata) }
        guard withBody, old.kind == .live else { return try update(key, timestamp, old.dataTimestamp, metadata) }
        guard timestamp > written else { return .superseded(newest: written) }
        guard !isFull else { return .failed(.full) }
        guard let (data, content) = try content(of: old, key) else { return .failed(.busy) }
        var header = objectHeader(.put, key, timestamp, dataTimestamp: timestamp)
        header.flags = data.flags & RecordHeader.bodyFlags
        header.savedWords = data.savedWords
        header.bodyTotal = data.bodyTotal
        header.reference = data.reference
        let record = buffer.append(header, metadata: metadata, body: content.body)
        var entry = old
        (entry.timestamp, entry.dataTimestamp, entry.record, entry.data) = (timestamp, timestamp, record, .none)
        changes.set(key, from: old, to: entry)
        newPositions.append(record.position)
        return .stored(position: record.position)
    }

    func objectHeader(
        _ kind: RecordKind, _ key: ObjectKey, _ timestamp: UInt64, dataTimestamp: UInt64
    ) -> RecordHeader {
        var header = RecordHeader(kind: kind)
        header.space = key.policy
        header.hash = key.hash
        header.timestamp = timestamp
        header.dataTimestamp = dataTimestamp
        return header
    }

    // MARK: Tables

    private func putRow(_ table: TableKey, _ row: Row, passes barrier: RowBarrier? = nil) throws(DeviceLogError) -> WriteOutcome {
        if barrier != .fence, try changes.isFenced(table, name: row.name) { return .fenced }
        let key = RowKey(table, row.name)
        let old = try changes.row(key)
        var timestamp = row.timestamp
        if let old {
            if barrier == .eviction, old.kind == .evicted, !row.deleted { timestamp = max(timestamp, old.timestamp) }
            if old.timestamp > timestamp { return .superseded(newest: old.timestamp) }
            if old.timestamp == row.timestamp, old.kind != .evicted {
                if old.hasContent(of: row) { return .stored(position: old.record.position) }
                // Two reports of one moment: the later one counts, except that nothing comes back from the dead.
                if old.kind == .deleted, !row.deleted { return .superseded(newest: old.timestamp) }
            }
        }
        guard !isFull || row.deleted else { return .failed(.full) }
        let stored = StoredRow(
            timestamp: timestamp, kind: row.deleted ? .deleted : .live, bucket: row.bucket, bytes: row.bytes,
            count: row.count, record: .none, value: row.value.withUnsafeReadableBytes { [UInt8]($0) })
        return try append(stored, key, over: old)
    }

    /// - Parameter flags: beside those that tell the kind.
    func append(
        _ row: consuming StoredRow, _ key: RowKey, over old: StoredRow?, flags: UInt8 = 0
    ) throws(DeviceLogError) -> WriteOutcome {
        var header = RecordHeader(kind: .row)
        header.space = key.table.kind.rawValue
        header.hash = key.table.hash
        header.flags = flags
        RowContent.note(row, in: &header)
        row.record = RowContent.withEncoded(row) { body in
            key.name.withUnsafeBytes { buffer.append(header, metadata: $0, body: body) }
        }
        let position = row.record.position
        try changes.set(key, from: old, to: row)
        return .stored(position: position)
    }

    private func evictRow(
        _ table: TableKey, _ name: [UInt8], _ timestamp: UInt64
    ) throws(DeviceLogError) -> WriteOutcome {
        let key = RowKey(table, name)
        guard let old = try changes.row(key), old.timestamp == timestamp, old.kind != .evicted else { return .missing }
        return try append(.eviction(at: timestamp, firstIn: writer.segment), key, over: old)
    }

    private func updateInfo(
        _ table: TableKey, _ transform: (ByteBuffer?, TableStats) -> TableDecision
    ) throws(DeviceLogError) -> WriteOutcome {
        guard !isFull else { return .failed(.full) }
        let state = try changes.table(table)
        switch transform(state.info.map { ByteBuffer(bytes: $0) }, state.stats) {
        case .refuse(let code):
            return .refused(code: code)
        case .replace(let info):
            guard info.readableBytes <= configuration.maximumTableInfo else { return .failed(.tooLarge) }
            var header = RecordHeader(kind: .tableInfo)
            header.space = table.kind.rawValue
            header.hash = table.hash
            let record = buffer.append(header, metadata: ByteBuffer(), body: info)
            try changes.set(table, info: [UInt8](info.readableBytesView), record: record)
            return .stored(position: record.position)
        }
    }

    // MARK: Damage and forgetting

    private func quarantine(_ key: ObjectKey, _ damaged: RecordLocation) throws(DeviceLogError) -> WriteOutcome {
        guard let old = try changes.object(key), old.kind == .live, old.record == damaged || old.data == damaged else {
            return .missing
        }
        let header = objectHeader(.quarantine, key, old.timestamp, dataTimestamp: old.dataTimestamp)
        // Should nobody else have it, this may tell in which listing it is.
        let metadata = (try? reader.metadata(at: old.record, mayBlock: true).1) ?? ByteBuffer()
        let record = buffer.append(header, metadata: metadata, body: ByteBuffer())
        var entry = old
        entry.kind = .quarantined
        entry.savedWords = 0
        entry.record = record
        entry.data = .none
        changes.set(key, from: old, to: entry)
        return .stored(position: record.position)
    }

    /// The walk that found it is a while ago: meanwhile the object may have come back, and been evicted again, with the same time.
    private func forget(
        _ key: ObjectKey, _ timestamp: UInt64, before oldest: UInt32
    ) throws(DeviceLogError) -> WriteOutcome {
        guard let old = try changes.object(key), old.kind == .evicted, old.timestamp == timestamp,
            old.data.segment < oldest
        else { return .missing }
        var entry = old
        entry.kind = .removed
        changes.set(key, from: old, to: entry)
        return .stored(position: old.record.position)
    }

    private func forgetRow(
        _ key: RowKey, _ timestamp: UInt64, before oldest: UInt32
    ) throws(DeviceLogError) -> WriteOutcome {
        guard let old = try changes.row(key), old.kind == .evicted, old.timestamp == timestamp, old.count < oldest
        else { return .missing }
        var row = old
        row.kind = .removed
        row.record = .none
        try changes.set(key, from: old, to: row)
        return .stored(position: old.record.position)
    }
}

extension ObjectEntry {
    /// Whether a put of the same time takes its place.
    fileprivate var isReplaceable: Bool { kind == .quarantined || kind == .evicted }
    /// Whether a body of this time was replaced or deleted.
    fileprivate func hasNewerBody(than dataTimestamp: UInt64) -> Bool {
        switch kind {
        case .live, .quarantined: self.dataTimestamp > dataTimestamp
        case .tombstone: timestamp >= dataTimestamp
        case .removed, .evicted: false
        }
    }

    /// Of the body, or of the deletion.
    var bodyTimestamp: UInt64 { kind == .live || kind == .quarantined ? dataTimestamp : timestamp }

    /// A tombstone or an eviction.
    static func marker(_ kind: Kind, _ header: RecordHeader, at record: RecordLocation) -> ObjectEntry {
        ObjectEntry(
            kind: kind, timestamp: header.timestamp, dataTimestamp: 0, record: record,
            data: RecordLocation(segment: UInt32(truncatingIfNeeded: header.reference), offset: 0, length: 0), blob: 0)
    }
}

extension StoredRow {
    fileprivate func hasContent(of row: Row) -> Bool {
        (kind == .deleted) == row.deleted && bytes == row.bytes && count == row.count && bucket == row.bucket
            && row.value.readableBytesView.elementsEqual(value)
    }
}
