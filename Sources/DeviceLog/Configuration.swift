package import Daemon

/// Whose device a directory is; `device.json` holds it and `DeviceLog.open` compares.
package struct DeviceIdentity: Equatable, Sendable {
    package var clusterID: String
    package var deviceID: Int

    package init(clusterID: String, deviceID: Int) {
        self.clusterID = clusterID
        self.deviceID = deviceID
    }
}

/// How whoever runs a device watches and slows down its compaction. Called on the thread that compacts.
package struct CompactionSteering: Sendable {
    package enum Urgency: Sendable {
        /// Clients use the disk, and there is room.
        case routine
        /// No client would notice.
        case idle
        /// The log is mostly garbage. Compaction keeps to its share of the disk, but takes long strides.
        case behind
        case shortOfSpace
    }

    /// A segment is about to be emptied; so many bytes of it still count.
    package var begin: @Sendable (_ bytes: Int64) -> Void
    /// So many bytes are about to be copied. It may block, which it should not do for the sake of clients while the device is short of space; false
    /// ends compaction, for a device that is about to be closed.
    package var advance: @Sendable (_ bytes: Int64, Urgency) -> Bool
    package var end: @Sendable () -> Void

    package init(
        begin: @escaping @Sendable (Int64) -> Void, advance: @escaping @Sendable (Int64, Urgency) -> Bool,
        end: @escaping @Sendable () -> Void
    ) {
        self.begin = begin
        self.advance = advance
        self.end = end
    }
}

/// Sizes and limits of one device. All sizes in bytes.
package struct Configuration: Sendable {
    /// Who runs the commit stream and the background work.
    package enum Driver: Sendable {
        /// One commit thread and one maintenance thread.
        case threads
        /// The caller, by `commitOnce`, `flushIndex`, `compact`; for tests and simulation.
        case manual
    }

    package var driver = Driver.threads
    /// Runs the blocking work instead of threads of the device's own.
    package var workers: WorkerPool?
    /// Without one, the device keeps no `RowTally`.
    package var rowClassifier: RowClassifier?
    /// The node's budget for background work; `nil`: no limit.
    package var processor: ProcessorShare?
    /// Whether the disk has to seek.
    package var isRotational = false
    /// Where the index is to be; nil: in the device's directory.
    package var externalIndex: ExternalIndex?
    /// Of an index outside the device's directory, also one from an earlier start.
    package var externalFileSystem: any FileSystem = POSIXFileSystem()
    /// A segment is rolled when a batch does not fit any more. At most 2 GiB; less on a small device (`fitted`).
    package var segmentSize = 256 << 20
    /// How far ahead of the write position a segment is filled with zeros in the background; 0 switches it off.
    package var zeroAhead = 16 << 20
    /// Limits of one batch. An object and its row count as one record here.
    package var maximumBatchBytes = 4 << 20
    package var maximumBatchRecords = 4096
    /// A batch of more records than this shows load: the next one is then given time to grow.
    package var gatherAbove = 16
    /// The upper limit of that time, including the last sync.
    package var gatherMicroseconds = 1500
    /// Memory for the last records, which are written past the page cache; 0 switches it off.
    package var recentBytes = 4 << 20
    /// Writes waiting for the commit stream; beyond this they fail with `.busy`.
    package var maximumQueuedWrites = 16384
    /// Bytes of metadata and bodies waiting for the commit stream.
    package var maximumQueuedBytes = 64 << 20
    /// Objects and rows held in memory before they move to the index.
    package var memoryEntries = 32_768
    /// Changes of objects that the journal keeps, 40 bytes each, while a reader needs them. A reader that is further behind walks the index.
    package var journalEntries = 262_144
    /// Runs of the index below this are merged with each other; beyond, with those of about their size.
    package var indexRunSize: Int64 = 4 << 20
    /// Memory for blocks of the index in which something was found or leapt to; 0 switches it off. Only what is used is taken.
    package var indexMemory = 26 << 20
    /// Log behind the last flush of the index, at most about this much: the next start reads it. Small objects reach `memoryEntries` before.
    package var maximumReplayBytes: Int64 = 80 << 20
    /// Evictions that older segments hold back, at least, before those are rewritten for that.
    package var evictionBacklog = 10_000
    /// The time between two walks over the index for evictions that can be forgotten.
    package var evictionPeriod = Duration.seconds(3600)
    /// Time between two looks for a segment to compact, with the threaded driver.
    package var compactionPeriod = Duration.seconds(10)
    /// Bodies beyond this have to be blobs.
    package var maximumInlineBody = 256 << 10
    /// A streamed body up to this may be packed into its record instead; see `longestPackedBody`.
    package var maximumPackedBody = 2 << 20
    package var maximumMetadata = 128 << 10
    /// Bytes of a row's name: the longest key, and what a hidden name adds. A receipt of replication adds the most, up to 345.
    package var maximumRowName = 1400
    /// Size of the checksummed blocks of a blob.
    package var blobBlock = 256 << 10
    /// The same for uncompressed blobs of up to 512 such blocks. A virtual disk reads 4 KiB at a time from its batches.
    package var shortBlobBlock = 16 << 10
    /// Bytes of a blob that are gathered and written at once, past the page cache; a multiple of 4096. A shorter blob goes through it.
    package var blobPiece = 512 << 10
    /// Bytes of blobs that the disk is given before a sync is due beside those that still come.
    package var unsyncedBlobBytes = 16 << 20
    /// Bytes of files that are kept for blobs to come when nobody needs what is in them; nil: 1 % of the device, at most 1 GiB.
    package var maximumSpareBlobs: Int64?
    /// Shorter files are removed.
    package var shortestSpareBlob: Int64 = 4 << 20
    /// Space that only deletes and compaction may use; nil: 2 % of the device, at least 1 GiB, at most 10 %.
    package var reserve: Int64?
    /// Share of garbage above which a segment is compacted.
    package var compactionGarbage = 0.5
    package var compactionSteering: CompactionSteering?
    /// Free segments kept for reuse.
    package var maximumSpareSegments = 2
    /// Object writes without `confirm` that are remembered one by one.
    package var maximumUnconfirmed = 262_144

    package init() {}

    func blockSize(ofBlob expectedLength: Int64?, compresses: Bool) -> Int {
        guard !compresses, let expectedLength, expectedLength <= 512 * shortBlobBlock else { return blobBlock }
        return min(shortBlobBlock, blobBlock)
    }

    /// Bytes of a table's info: all of a bucket's settings at their limits. Only tests have segments that are too small.
    var maximumTableInfo: Int { segmentSize >= Self.minimumFittedSegmentSize ? 1 << 20 : maximumMetadata }

    /// A longer record has a packed body, or describes a very large blob.
    var longestInlineRecord: Int { maximumInlineBody + maximumMetadata + RecordHeader.size }

    func longestRecord(packing length: Int) -> Int {
        let blocks = length / min(shortBlobBlock, blobBlock) + 1
        return RecordHeader.recordLength(metadata: maximumMetadata, body: PackedBody.tableLength(blocks: blocks) + length)
    }

    /// The first record of a batch may be larger than all that others may have together.
    var longest: SegmentScanner.Longest {
        let record = max(longestInlineRecord, longestRecord(packing: maximumPackedBody), RecordHeader.recordLength(metadata: 0, body: maximumTableInfo))
        return SegmentScanner.Longest(record: record, batch: max(maximumBatchBytes, 2 * record))
    }
}
