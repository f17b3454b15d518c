internal import Glibc
package import Logging
package import NIOCore
package import Ring
internal import Synchronization

/// One disk: a log of records that is the truth, an index that is a cache of it, and one sync for everybody who waits.
///
/// Writes are queued with `submit` and decided, written and synced in batches on the commit stream; an outcome other
/// than `.failed` is durable. Reads come from any thread and see everything whose outcome was delivered. Every byte
/// that is returned was verified.
package final class DeviceLog: Sendable {
    let directory: DeviceDirectory
    let configuration: Configuration
    let logger: Logger
    let catalog: Catalog
    package let indexHome: IndexHome
    let files: SegmentFiles
    let blobs: BlobFiles
    /// See `shareTwin`.
    let recentTwins = Mutex<[ObjectKey: [ObjectKey]]>([:])
    /// Whether `device.json` is known to allow packed bodies, durably.
    let hasPackingFormat = Mutex(false)
    let reader: RecordReader
    let queue: WriteQueue
    let stream: CommitStream
    let space: SpaceGauge
    let unconfirmed: Unconfirmed
    let standing: Standing
    package let fences: Fences
    package var reservationFile: ReservationFile { stream.reservationFile }
    /// For everything that may block.
    package let workers: DeviceWorkers
    package let coldReads: ColdReads
    package var scheduler: DiskScheduler { stream.scheduler }
    package let packer: BodyPacker
    let watched: WatchedFileSystem
    package var isRotational: Bool { scheduler.isRotational }
    package var watch: DiskWatch { watched.watch }
    let maintenance = Signal()
    let compaction = Signal()
    let state: Mutex<State>
    package let lostRecords: LostRecords
    /// Held by whoever writes to the index.
    let flushing = Mutex(())

    struct State {
        var lock: (any File)?
        var threads: [DeviceThread] = []
        var unconfirmedAfterRestart: [ObjectKey]
        /// Until `confirmRestart`, writes from here on count as not confirmed.
        var restartFloor: LogPosition?
        var isClosed = false
        var flushWanted = false
        var corruptRecords: UInt64 = 0
        var indexFlushes: UInt64 = 0
        var indexFailure: DeviceLogError?
        var isIndexDamaged = false
        /// Segments that hold damaged records and cannot be emptied.
        var stuckSegments: Set<UInt32> = []
        var rewrite = EvictionRewrite()
        var onDamage: (@Sendable (ObjectKey) -> Void)?
        /// The log before it is in the index, or on its way there.
        var flushed: LogPosition
        /// The end of the log as `confirmLastBatch` last saw it, and where it last had something written.
        var head = LogPosition.start
        var confirmedHead = LogPosition.start
        var audit: AuditCheckpoint?
        var health = DeviceHealth()
        var samplesSinceProbe = 0
        var isProbing = false
        /// The figures that have to be read from the disk, as last measured.
        var measured = DeviceStatistics()
    }

    /// Opens or creates the device in a directory, and recovers it.
    ///
    /// Throws `.refused` when the directory belongs to another cluster or device, `.unknownFormat` when to another program, `.inUse` when it is open
    /// already.
    ///
    /// - Parameter isNewcomer: if the directory is empty, the device joins others that have data: it is behind everywhere until `place`.
    package static func open(
        directory: String, identity: DeviceIdentity, isNewcomer: Bool = false,
        fileSystem: any FileSystem = POSIXFileSystem(), configuration: Configuration = Configuration(), logger: Logger
    ) throws(DeviceLogError) -> DeviceLog {
        try open(
            directory: directory, identity: identity, isNewcomer: isNewcomer, fileSystem: fileSystem,
            configuration: configuration, logger: logger, index: nil)
    }

    /// As above; `index` replaces the index in the directory.
    static func open(
        directory: String, identity: DeviceIdentity, isNewcomer: Bool = false, fileSystem: any FileSystem,
        configuration: Configuration, logger: Logger, index: (any IndexStore)?
    ) throws(DeviceLogError) -> DeviceLog {
        let fileSystem = WatchedFileSystem(base: fileSystem, watch: DiskWatch(), sentinel: "\(directory)/device.json")
        let directory = DeviceDirectory(path: directory, fileSystem: fileSystem)
        let lock = try directory.prepare()
        try directory.checkFormat()
        let standing = try Standing(directory)
        // Before `device.json`, after which the directory is no longer a new one.
        if isNewcomer, try directory.isNew() { try standing.change { $0.everywhere = true } }
        try directory.check(identity)
        // Some file systems report no size.
        let capacity = (try? fileSystem.space(at: directory.path))?.total ?? 0
        let fitted = capacity > 0 ? configuration.fitted(toCapacity: capacity) : configuration
        let home = IndexHome(directory, fitted, logger)
        func recover(_ store: any IndexStore) throws(DeviceLogError) -> DeviceLog {
            try DeviceLog(directory, fileSystem, standing, fitted, logger, lock, store, home)
        }
        let log = if let index { try recover(index) } else { try home.open(watch: fileSystem.watch, recover: recover) }
        // Spares of an earlier run may have the full size, and would pass it on to new segments.
        if fitted.segmentSize < configuration.segmentSize { log.removeSpares() }
        switch configuration.driver {
        case .threads:
            log.measure(withSegments: log.hasFewSegments)
            log.startThreads()
        case .manual:
            log.sweepOrphans()
            log.removeRetiredBlobs()
        }
        return log
    }

    private init(
        _ directory: DeviceDirectory, _ watched: WatchedFileSystem, _ standing: Standing,
        _ configuration: Configuration, _ logger: Logger, _ lock: any File, _ index: any IndexStore, _ home: IndexHome
    ) throws(DeviceLogError) {
        indexHome = home
        self.watched = watched
        self.directory = directory
        self.standing = standing
        fences = Fences(directory, logger)
        self.configuration = configuration
        self.logger = logger
        files = SegmentFiles(
            directory: directory.log, fileSystem: directory.fileSystem,
            maximumSpares: configuration.maximumSpareSegments)
        let found: Found
        do {
            found = try Found.recover(index, files, directory, configuration, logger)
        } catch {
            guard error == .corrupt else { throw error }
            logger.error("The index is damaged and is rebuilt from the log")
            try index.erase()
            found = try Found.recover(index, files, directory, configuration, logger)
        }
        let recovered = found.recovered
        catalog = found.catalog
        blobs = found.blobs
        let recent = RecentLog(capacity: configuration.recentBytes)
        reader = RecordReader(files: files, recent: recent)
        queue = WriteQueue(
            maximumWrites: configuration.maximumQueuedWrites, maximumBytes: configuration.maximumQueuedBytes)
        unconfirmed = Unconfirmed(limit: configuration.maximumUnconfirmed)
        space = SpaceGauge(
            directory: directory.path, fileSystem: directory.fileSystem, reserve: configuration.reserve)
        let writer = LogWriter(
            files: files, recent: recent, segmentSize: configuration.segmentSize, last: recovered.lastSegment,
            end: recovered.end, nextSegment: recovered.nextSegment, nextBatch: recovered.nextBatch)
        stream = CommitStream(
            configuration: configuration, catalog: catalog, queue: queue, writer: writer, unconfirmed: unconfirmed,
            reader: reader, space: space, reservationFile: ReservationFile(directory, catalog, logger), logger: logger)
        workers = DeviceWorkers(configuration, stream.scheduler)
        coldReads = ColdReads(isEnabled: !configuration.isRotational)
        packer = BodyPacker(configuration, stream, isAllowed: directory.holdsPackedBodies)
        lostRecords = LostRecords(catalog, in: directory)
        state = Mutex(
            State(
                lock: lock, unconfirmedAfterRestart: recovered.unconfirmed,
                restartFloor: recovered.oldestUnconfirmed, flushed: recovered.flushed,
                audit: AuditCheckpoint(in: directory)))
    }

    // MARK: Objects

    /// The object under a key: index lookup, read, verification.
    ///
    /// With `mayBlock` false, `.wouldBlock` says that the record, or the index of it, is not in memory: call again on a thread that may
    /// wait. `.corrupt` says that this read found damage, `.quarantined` that an earlier one did; neither is ever
    /// answered with `.absent`.
    package func object(
        _ key: ObjectKey, body: BodyWanted = .inline, mayBlock: Bool
    ) throws(DeviceLogError) -> ObjectState {
        try object(key, body: body, mayBlock: mayBlock, reader: reader)
    }

    /// - Parameter reader: decides whether memory counts, or only the disk.
    func object(
        _ key: ObjectKey, body: BodyWanted, mayBlock: Bool, reader: RecordReader
    ) throws(DeviceLogError) -> ObjectState {
        // Compaction may move a record between lookup and read: then the index has a newer place.
        var attempts = 0
        while true {
            guard let entry = try catalog.object(key, mayBlock: mayBlock) else { return try absent() }
            switch entry.kind {
            case .removed, .evicted: return try absent()
            case .tombstone: return .tombstone(timestamp: entry.timestamp)
            case .quarantined: throw .quarantined
            case .live: break
            }
            do {
                return .live(try read(key, entry, body, mayBlock, reader))
            } catch {
                guard error == .corrupt else { throw error }
                attempts += 1
                if attempts < 3, try catalog.object(key, mayBlock: mayBlock) != entry { continue }
                reportDamage(key, entry)
                throw error
            }
        }
    }

    /// The metadata of a tombstone; nil when the newest record is none.
    package func tombstoneMetadata(_ key: ObjectKey) throws(DeviceLogError) -> ByteBuffer? {
        guard let entry = try catalog.object(key), entry.kind == .tombstone else { return nil }
        return try reader.metadata(at: entry.record, mayBlock: true).1
    }

    /// What could still be read of a damaged object's metadata; nil when that is nothing, or the newest record is no damaged one.
    package func quarantinedMetadata(_ key: ObjectKey) throws(DeviceLogError) -> ByteBuffer? {
        guard let entry = try catalog.object(key), entry.kind == .quarantined else { return nil }
        let metadata = try reader.metadata(at: entry.record, mayBlock: true).1
        return metadata.readableBytes > 0 ? metadata : nil
    }

    /// What the index knows; reads no record. With `mayBlock` false, `.wouldBlock` says that the index is not in memory there.
    package func version(of key: ObjectKey, mayBlock: Bool = true) throws(DeviceLogError) -> ObjectVersion {
        guard let entry = try catalog.object(key, mayBlock: mayBlock), entry.version.kind != .absent else {
            _ = try absent()
            return .absent
        }
        return entry.version
    }

    /// Nothing is there, unless records were lost whose keys are unknown.
    private func absent() throws(DeviceLogError) -> ObjectState {
        guard !lostRecords.mayLackObjects else { throw .quarantined }
        return .absent
    }

    private func read(
        _ key: ObjectKey, _ entry: ObjectEntry, _ wanted: BodyWanted, _ mayBlock: Bool, _ reader: RecordReader
    ) throws(DeviceLogError) -> StoredObject {
        var metadata: ByteBuffer?
        if entry.data.length != 0 {
            let (header, bytes) = try reader.metadata(at: entry.record, mayBlock: mayBlock)
            guard header.kind == .metadata, header.objectKey == key, header.timestamp == entry.timestamp else {
                throw .corrupt
            }
            metadata = bytes
        }
        let isLong = entry.body.length > configuration.longestInlineRecord && !reader.isDirect
        if entry.blob == 0, wanted == .none || isLong {
            let (header, bytes) = try reader.metadata(at: entry.body, mayBlock: mayBlock)
            try header.check(isPutOf: key, entry)
            if wanted == .none { return StoredObject(entry, metadata ?? bytes, header, .inline(ByteBuffer())) }
            if header.hasPackedBody { return StoredObject(entry, metadata ?? bytes, header, try openPacked(header, entry, mayBlock)) }
        }
        var (header, content) = try reader.record(at: entry.body, mayBlock: mayBlock)
        try header.check(isPutOf: key, entry)
        guard let own = content.readSlice(length: Int(header.metadataLength)),
            let body = content.readSlice(length: Int(header.bodyLength))
        else { throw .corrupt }
        // A direct read has verified a packed body as a whole.
        if header.hasPackedBody, !reader.isDirect { return StoredObject(entry, metadata ?? own, header, try openPacked(header, entry, mayBlock)) }
        let stored: StoredBody =
            entry.blob == 0 ? .inline(try header.originalBody(body)) : .blob(try openBlob(body, header, key, entry))
        return StoredObject(entry, metadata ?? own, header, stored)
    }

    private func openPacked(_ header: RecordHeader, _ entry: ObjectEntry, _ mayBlock: Bool) throws(DeviceLogError) -> StoredBody {
        let body = try reader.openPacked(
            header, mayBlock: mayBlock, isLive: { liveBytes(of: header.segment) > 0 },
            reportDamage: { [weak self] in self?.reportDamage(header.objectKey, entry) })
        return .blob(body)
    }

    private func openBlob(
        _ bytes: ByteBuffer, _ header: RecordHeader, _ key: ObjectKey, _ entry: ObjectEntry
    ) throws(DeviceLogError) -> BlobReader {
        let description = bytes.withUnsafeReadableBytes { BlobDescription($0, length: header.bodyTotal) }
        guard let description, description.id == entry.blob else { throw .corrupt }
        do {
            return BlobReader(
                length: Int64(clamping: header.bodyTotal), file: try blobs.openForReading(description.id),
                description: description, reportDamage: { [weak self] in self?.reportDamage(key, entry) })
        } catch {
            throw error.errno == ENOENT ? .corrupt : DeviceLogError(error)
        }
    }

    /// Notes a damaged record durably, so that later reads need not find out again.
    func reportDamage(_ key: ObjectKey, _ entry: ObjectEntry) {
        // The disk may be bad there.
        if entry.blob != 0 { blobs.distrust(entry.blob) }
        // When the queue is closed the next reader reports it again.
        _ = queue.append(
            QueuedOperation(operation: .quarantine(key, entry.body), completion: nil, size: 0), limited: false)
        tellOfDamage(key)
    }

    /// Has the copy made again from another replica.
    func tellOfDamage(_ key: ObjectKey) {
        state.withLock { $0.corruptRecords += 1 }
        logger.error("A record is damaged", metadata: ["hash": "\(key.hash.hex)", "policy": "\(key.policy)"])
        state.withLock { $0.onDamage }?(key)
    }

    /// Calls from any thread when a read has found a damaged object, whose note is on its way to the log.
    package func whenDamaged(_ body: @escaping @Sendable (ObjectKey) -> Void) {
        state.withLock { $0.onDamage = body }
    }

    // MARK: Writes

    /// Queues one write and returns; the outcome comes through the completion's sink, also when the queue is full.
    /// Writes of different objects or rows may overtake each other; see `HeldWrites`.
    ///
    /// - Parameter isPatient: no client waits for it. While clients write it is written and synced together with what they write, some milliseconds later at most.
    package func submit(
        _ write: consuming Write, isPatient: Bool = false, reserveAccess: ReserveAccess = .none,
        completion: any WriteCompletion
    ) {
        let write = write
        if let error = submitUnlessRefused(write, isPatient, reserveAccess, completion) {
            completion.sink.deliver([FinishedWrite(completion: completion, outcome: .failed(error))])
        }
    }

    private func submitUnlessRefused(
        _ write: Write, _ isPatient: Bool, _ reserveAccess: ReserveAccess, _ completion: any WriteCompletion
    ) -> DeviceLogError? {
        guard let size = configuration.size(of: write) else { return .tooLarge }
        let cold = IndexKeys(write).flatMap { catalog.index.isInMemory($0) ? nil : $0 }
        let error = queue.append(
            QueuedOperation(
                operation: .write(write), completion: completion, size: size, blob: write.blob, isPatient: isPatient,
                reserveAccess: reserveAccess), isCold: cold != nil)
        if let cold, error == nil { coldReads.lookUp(cold, in: self, for: completion.sink, isPatient: isPatient) }
        return error
    }

    /// Reads what a held write needs of the index, and queues it. The commit thread, for which all writes wait, then
    /// finds that in memory. It also meets any error again, and reports it.
    func lookUp(_ keys: IndexKeys) {
        try? catalog.index.load(keys, mayBlock: true)
        queue.release(keys.lane)
    }

    /// The container row of the object write at this position is durable, or was not needed.
    package func confirm(_ position: LogPosition) {
        unconfirmed.confirm(position)
    }

    /// Keys of object writes that were not confirmed when the device went down, each possibly more than once. See to
    /// their rows (or queue pending updates), then call `confirmRestart`.
    package func takeUnconfirmedAfterRestart() -> [ObjectKey] {
        state.withLock { exchange(&$0.unconfirmedAfterRestart, []) }
    }

    /// Whether writes from before the start may still lack their rows.
    package var awaitsRestartRepair: Bool { state.withLock { $0.restartFloor != nil } }

    /// What `takeUnconfirmedAfterRestart` gave is done; until then a start finds it again. Of no effect on a closed device: what fails
    /// because of that is not done.
    package func confirmRestart() {
        state.withLock { if !$0.isClosed { $0.restartFloor = nil } }
    }

    /// Begins a body beyond `Configuration.maximumInlineBody`. `expectedLength` allocates the space at once.
    ///
    /// - Parameter policy: of the key that it will be stored under, which decides whether it is compressed.
    package func stageBlob(
        expectedLength: Int64?, policy: UInt8? = nil, reserveAccess: ReserveAccess = .none
    ) throws(DeviceLogError) -> StagedBlob {
        guard !state.withLock({ $0.isClosed }) else { throw .closed }
        // A body that does not fit must not take the reserve from other deletes on its way to failing.
        let needed = reserveAccess == .none ? 0 : expectedLength ?? 0
        guard space.room(with: reserveAccess, segmentSize: configuration.segmentSize) > needed else { throw .full }
        let compresses = policy.map(stream.compressedSpaces.contains) ?? false
        do {
            return try StagedBlob(
                files: blobs, blockSize: configuration.blockSize(ofBlob: expectedLength, compresses: compresses),
                pieceSize: configuration.blobPiece, expectedLength: expectedLength, compresses: compresses)
        } catch {
            throw DeviceLogError(error)
        }
    }
}

/// What a start finds on a device.
private struct Found {
    let catalog: Catalog
    let blobs: BlobFiles
    let recovered: Recovery.Result

    /// Brings index, log and blobs together; throws `.corrupt` when the index is damaged.
    static func recover(
        _ index: any IndexStore, _ files: SegmentFiles, _ directory: DeviceDirectory, _ configuration: Configuration,
        _ logger: Logger
    ) throws(DeviceLogError) -> Found {
        let catalog = Catalog(index: index, classifier: configuration.rowClassifier)
        var configuration = configuration
        // The search for the end of the log reads as far as the longest record can reach.
        if !directory.holdsPackedBodies { configuration.maximumPackedBody = 0 }
        let recovered = try Recovery(catalog: catalog, files: files, configuration: configuration, logger: logger).run()
        let first = UInt64(recovered.nextSegment) << 32
        catalog.beginJournals(limit: configuration.journalEntries, origin: first)
        let blobs = BlobFiles(
            directory: directory.blobs, fileSystem: directory.fileSystem,
            first: try catalog.lastBlob(from: first).map { $0 + 1 } ?? first, configuration: configuration)
        return Found(catalog: catalog, blobs: blobs, recovered: recovered)
    }
}

extension StoredObject {
    fileprivate init(_ entry: ObjectEntry, _ metadata: ByteBuffer, _ header: RecordHeader, _ body: StoredBody) {
        self.init(
            timestamp: entry.timestamp, dataTimestamp: entry.dataTimestamp, metadata: metadata,
            bodyLength: Int64(clamping: header.bodyTotal), body: body)
    }
}

extension RecordHeader {
    fileprivate func check(isPutOf key: ObjectKey, _ entry: ObjectEntry) throws(DeviceLogError) {
        guard kind == .put, objectKey == key, dataTimestamp == entry.dataTimestamp else { throw .corrupt }
    }
}

private func exchange<Value>(_ place: inout Value, _ new: Value) -> Value {
    let old = place
    place = new
    return old
}

extension Configuration {
    /// Bytes that a write holds while it waits; nil beyond the limits.
    func size(of write: Write) -> Int? {
        switch write {
        case .put(_, _, let metadata, .inline(let body), _):
            guard metadata.readableBytes <= maximumMetadata, body.readableBytes <= maximumInlineBody else { return nil }
            return metadata.readableBytes + body.readableBytes
        case .put(_, _, let metadata, .packed(let body), _), .restore(_, _, _, let metadata, .packed(let body)):
            guard metadata.readableBytes <= maximumMetadata, body.length <= maximumPackedBody else { return nil }
            return metadata.readableBytes + body.stored.readableBytes
        case .put(_, _, let metadata, .blob(let blob), _):
            guard metadata.readableBytes <= maximumMetadata else { return nil }
            return metadata.readableBytes + 16 + (blob.compresses ? 8 : 4) * (Int(blob.length) / blob.blockSize + 1)
        case .restore(_, _, _, let metadata, .inline(let body)):
            guard metadata.readableBytes <= maximumMetadata, body.readableBytes <= maximumInlineBody else { return nil }
            return metadata.readableBytes + body.readableBytes
        case .restore(_, _, _, let metadata, .blob(let blob)):
            guard metadata.readableBytes <= maximumMetadata else { return nil }
            return metadata.readableBytes + 16 + (blob.compresses ? 8 : 4) * (Int(blob.length) / blob.blockSize + 1)
        case .pendingDone, .tableInfo, .evict, .reserve, .persistReservation, .release, .giveUp, .forgetGivenUp:
            return 0
        case .delete(_, _, let metadata), .updateMetadata(_, _, _, let metadata), .renew(_, _, _, let metadata, _):
            return metadata.readableBytes <= maximumMetadata ? metadata.readableBytes : nil
        case .row(_, let row, _):
            return size(of: row)
        case .evictRow(_, let name, _):
            return !name.isEmpty && name.count <= maximumRowName ? name.count + RowContent.fixedSize : nil
        case .listed(let both):
            guard let size = size(of: both.write), let more = self.size(of: both.row) else { return nil }
            // The row has a record of its own.
            return size + more + RecordHeader.recordLength(metadata: 0, body: 0)
        case .pending(let payload):
            return payload.readableBytes <= maximumMetadata ? payload.readableBytes : nil
        }
    }

    private func size(of row: Row) -> Int? {
        guard !row.name.isEmpty, row.name.count <= maximumRowName, row.value.readableBytes <= maximumMetadata else {
            return nil
        }
        return row.name.count + RowContent.fixedSize + row.value.readableBytes
    }
}
