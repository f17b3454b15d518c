internal import Glibc
internal import NIOCore
package import Ring
internal import Synchronization

/// Lists objects in the order of the log, so that a hard disk can hand them over without seeking.
package struct LogWalk {
    private let log: DeviceLog
    private let policy: UInt8

    /// What a hard disk reads in the time of one seek.
    private static let bytesPerSeek: Int64 = 1_600_000
    /// A page ends after so many bytes of log.
    private static let pageBytes: UInt32 = 32 << 20
    /// After a longer record only one page is read, since the next one is probably long too, and may not be wanted.
    private static let longRecord: UInt32 = 16 << 10
    /// So many bytes are read at once instead while clients move the disk's head away between any two reads, or while
    /// other walks can take the rest from the page cache.
    private static let sharedRead = 2 << 20
    private static let shortRecordsRead = 256 << 10
    private static let seekTime = TimeAmount.milliseconds(6)

    package init(_ log: DeviceLog, policy: UInt8) { (self.log, self.policy) = (log, policy) }

    /// Whether passing over the whole log is quicker than seeking each object of so many of the device's partitions.
    package func isWorthwhile(partitions: Int) -> Bool {
        guard log.isRotational else { return false }
        let (objects, bytes) = log.catalog.memory.withLock { ($0.counters.objects, $0.liveBytes.values.reduce(0, +)) }
        let share = Double(partitions) / Double(max(partitions, log.standing.memberCount(.objects(policy)), 1))
        return Double(objects) * share * Double(Self.bytesPerSeek) > Double(bytes)
    }

    /// The next current puts from a position on, and where to continue; `nil` at the end. Compaction may move some out
    /// of the way, so this only speeds up a comparison. Blocks.
    ///
    /// - Parameters:
    ///   - maxBytes: of wanted records, which the page cache must still have when they are fetched.
    ///   - walker: tells this walk from others.
    package func page(
        from start: LogPosition, limit: Int, maxBytes: UInt32 = 4 << 20, walker: Int = 0,
        isWanted: (PathHash) -> Bool
    ) throws(DeviceLogError) -> (found: [(hash: PathHash, timestamp: UInt64)], next: LogPosition?) {
        let segments = log.catalog.memory.withLock { $0.liveBytes.filter { $0.value > 0 }.keys }
        guard let segment = segments.filter({ $0 >= start.segment }).min() else { return ([], nil) }
        let first = max(segment == start.segment ? start.offset : 0, UInt32(SegmentHeader.reserved))
        let following = LogPosition(segment: segment &+ 1, offset: 0)
        var found: [(hash: PathHash, timestamp: UInt64)] = []
        do throws(FileError) {
            let file = try log.files.openAnew(segment)
            let head = log.stream.writer.headForOthers
            let end =
                segment == head.segment ? UInt32(clamping: head.offset) : try SegmentSeal.read(segment, from: file)?.end
            guard let end, first < end else { return ([], following) }
            file.readNothingAhead()
            var isShared = log.scheduler.hasOtherWalkers(besides: walker) || log.scheduler.isShared(.repair)
            var (wantedBytes, shortBytes): (UInt32, UInt32) = (0, 0)
            let scanner = try SegmentScanner(
                segment: segment, file: file, from: first, end: end, minimumBatch: 0,
                mostAtOnce: {
                    isShared ? .max : shortBytes < Self.longRecord ? directAlignment : Self.shortRecordsRead
                },
                windowSize: Self.sharedRead)
            while found.count < limit, wantedBytes < maxBytes,
                scanner.offset - first < Self.pageBytes
            {
                let hasSought = log.scheduler.timer(Self.seekTime)
                guard case .record(let header) = try scanner.next() else { return (found, following) }
                // Something else moves the head, whatever it is. The first read of a page seeks anyway.
                if header.offset != first, hasSought() { isShared = true }
                shortBytes = header.length < Self.longRecord ? shortBytes + header.length : 0
                guard header.kind == .put, header.objectKey.policy == policy, isWanted(header.hash),
                    (try? log.catalog.object(header.objectKey))?.body == header.location
                else { continue }
                found.append((header.hash, header.timestamp))
                wantedBytes += header.length
                // Its fetch would otherwise take the disk's head back to where the scanner skipped.
                try scanner.prefetch(header)
            }
            return (found, LogPosition(segment: segment, offset: scanner.offset))
        } catch {
            guard error.errno == ENOENT else { throw DeviceLogError(error) }
            return (found, following)
        }
    }
}
