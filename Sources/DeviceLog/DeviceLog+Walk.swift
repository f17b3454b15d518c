internal import Glibc
package import Ring
internal import Synchronization

/// Lists objects in the order of the log, so that a hard disk can hand them over without seeking.
extension DeviceLog {
    /// What a hard disk reads in the time of one seek.
    private static let bytesPerSeek: Int64 = 1_600_000
    /// One page of a walk ends after so many bytes of log, which the page cache still has when the objects are fetched.
    private static let pageBytes: UInt32 = 8 << 20

    /// Whether reading the whole log is quicker than seeking each object of so many of the device's partitions.
    package func isWorthWalking(policy: UInt8, partitions: Int) -> Bool {
        guard configuration.isRotational else { return false }
        let (objects, bytes) = catalog.memory.withLock { ($0.counters.objects, $0.liveBytes.values.reduce(0, +)) }
        let share = Double(partitions) / Double(max(partitions, standing.memberCount(.objects(policy)), 1))
        return Double(objects) * share * Double(Self.bytesPerSeek) > Double(bytes)
    }

    /// The next current puts from a position on, and where to continue; `nil` at the end. Compaction may move some out
    /// of the way, so this only speeds up a comparison. Blocks.
    package func walk(
        policy: UInt8, from start: LogPosition, limit: Int, isWanted: (PathHash) -> Bool
    ) throws(DeviceLogError) -> (found: [(hash: PathHash, timestamp: UInt64)], next: LogPosition?) {
        let segments = catalog.memory.withLock { $0.liveBytes.filter { $0.value > 0 }.keys }
        guard let segment = segments.filter({ $0 >= start.segment }).min() else { return ([], nil) }
        let first =
            segment == start.segment
            ? max(start.offset, UInt32(SegmentHeader.reserved)) : UInt32(SegmentHeader.reserved)
        let following = LogPosition(segment: segment &+ 1, offset: 0)
        var found: [(hash: PathHash, timestamp: UInt64)] = []
        do throws(FileError) {
            let file = try files.openAnew(segment)
            let head = stream.writer.headForOthers
            let end =
                segment == head.segment ? UInt32(clamping: head.offset) : try SegmentSeal.read(segment, from: file)?.end
            guard let end, first < end else { return ([], following) }
            let scanner = try SegmentScanner(segment: segment, file: file, from: first, end: end, minimumBatch: 0)
            while found.count < limit, scanner.offset - first < Self.pageBytes {
                guard case .record(let header) = try scanner.next() else { return (found, following) }
                if header.kind == .put, header.objectKey.policy == policy, isWanted(header.hash),
                    (try? catalog.object(header.objectKey))?.body == header.location
                {
                    found.append((header.hash, header.timestamp))
                    // Its fetch would otherwise take the disk's head back to where the scanner skipped.
                    _ = try scanner.content(of: header)
                }
            }
            return (found, LogPosition(segment: segment, offset: scanner.offset))
        } catch {
            guard error.errno == ENOENT else { throw DeviceLogError(error) }
            return (found, following)
        }
    }
}
