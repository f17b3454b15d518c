/// The qcow2 file that holds a sparse disk, computed from where the disk has data. `qemu-img` can only write whole files.
///
/// In order: the header, the L1 table, the refcount table, the refcount blocks, the L2 tables and the data.
/// The sizes of stored images depend on this layout, so it must not change.
package struct Qcow2Layout: Sendable {
    /// Consecutive clusters of the disk that have data, and how many such clusters come before them.
    private struct Run {
        var clusters: Range<Int64>
        let before: Int64
    }

    private static let clusterBits: Int64 = 16
    private static let clusterSize: Int64 = 1 << clusterBits
    private static let entriesPerTable = clusterSize / 8
    private static let refcountsPerBlock = clusterSize / 2
    /// Marks a table entry whose cluster has a refcount of 1.
    private static let copiedFlag: UInt64 = 1 << 63

    private let diskSize: Int64
    private var runs: [Run] = []
    /// The L1 entries that have an L2 table.
    private var tables: [Int64] = []
    private let l1Entries: Int64
    /// Where each part begins, and the file ends, in clusters.
    private let refcountTable, refcountBlocks, l2Tables, data, end: Int64

    /// In bytes.
    package var fileSize: Int64 { end * Self.clusterSize }

    /// - Parameter allocated: in ascending order.
    package init(diskSize: Int64, allocated: [Range<Int64>]) {
        func count(_ items: Int64, per: Int64) -> Int64 { (items + per - 1) / per }
        var total: Int64 = 0
        for range in allocated {
            let first = max(range.lowerBound / Self.clusterSize, runs.last?.clusters.upperBound ?? 0)
            let last = count(range.upperBound, per: Self.clusterSize)
            guard first < last else { continue }
            if let previous = runs.last?.clusters, previous.upperBound == first {
                runs[runs.count - 1].clusters = previous.lowerBound..<last
            } else {
                runs.append(Run(clusters: first..<last, before: total))
            }
            total += last - first
            for table in first / Self.entriesPerTable...(last - 1) / Self.entriesPerTable where tables.last != table {
                tables.append(table)
            }
        }
        self.diskSize = diskSize
        l1Entries = count(diskSize, per: Self.clusterSize * Self.entriesPerTable)
        refcountTable = 1 + count(l1Entries, per: Self.entriesPerTable)
        // The refcounts count their own clusters too.
        let others = refcountTable + Int64(tables.count) + total
        var blocks = count(others, per: Self.refcountsPerBlock)
        while blocks * Self.refcountsPerBlock < others + blocks + count(blocks, per: Self.entriesPerTable) {
            blocks += 1
        }
        refcountBlocks = refcountTable + count(blocks, per: Self.entriesPerTable)
        l2Tables = refcountBlocks + blocks
        data = l2Tables + Int64(tables.count)
        end = data + total
    }

    /// Fills the buffer with the file's bytes from `offset` on, which must all lie within the file.
    package func read(
        into buffer: UnsafeMutableRawBufferPointer, at offset: Int64,
        disk readDisk: (UnsafeMutableRawBufferPointer, Int64) throws -> Void
    ) rethrows {
        var done = 0
        while done < buffer.count {
            let (cluster, skipped) = (offset + Int64(done)).quotientAndRemainder(dividingBy: Self.clusterSize)
            let rest = UnsafeMutableRawBufferPointer(rebasing: buffer[done...])
            guard cluster >= data else {
                let bytes = metadata(cluster).dropFirst(Int(skipped)).prefix(rest.count)
                rest.copyBytes(from: bytes)
                done += bytes.count
                continue
            }
            let run = runs[Self.firstIndex(in: runs) { $0.before > cluster - data } - 1]
            let start = (run.clusters.lowerBound + cluster - data - run.before) * Self.clusterSize + skipped
            let count = Int(min(Int64(rest.count), run.clusters.upperBound * Self.clusterSize - start))
            // The last cluster can reach beyond the disk.
            let inside = Int(max(0, min(Int64(count), diskSize - start)))
            if inside > 0 { try readDisk(UnsafeMutableRawBufferPointer(rebasing: rest[..<inside]), start) }
            for index in inside..<count { rest[index] = 0 }
            done += count
        }
    }

    private func metadata(_ cluster: Int64) -> [UInt8] {
        func table(_ number: Int64, flags: UInt64 = Self.copiedFlag, _ target: (Int64) -> Int64?) -> [UInt8] {
            (number * Self.entriesPerTable..<(number + 1) * Self.entriesPerTable).flatMap { entry in
                Self.bytes(target(entry).map { UInt64($0 * Self.clusterSize) | flags } ?? 0)
            }
        }
        switch cluster {
        case 0: return header + [UInt8](repeating: 0, count: Int(Self.clusterSize) - header.count)
        case ..<refcountTable:
            return table(cluster - 1) { entry in
                let index = Self.firstIndex(in: tables) { $0 >= entry }
                return tables.dropFirst(index).first == entry ? l2Tables + Int64(index) : nil
            }
        case ..<refcountBlocks:
            return table(cluster - refcountTable, flags: 0) {
                refcountBlocks + $0 < l2Tables ? refcountBlocks + $0 : nil
            }
        case ..<l2Tables:
            let first = (cluster - refcountBlocks) * Self.refcountsPerBlock
            return (first..<first + Self.refcountsPerBlock).flatMap { Self.bytes(UInt16($0 < end ? 1 : 0)) }
        default: return table(tables[Int(cluster - l2Tables)], place)
        }
    }

    /// The cluster of the file that holds one of the disk.
    private func place(of cluster: Int64) -> Int64? {
        let index = Self.firstIndex(in: runs) { $0.clusters.upperBound > cluster }
        guard index < runs.count, runs[index].clusters.contains(cluster) else { return nil }
        return data + runs[index].before + cluster - runs[index].clusters.lowerBound
    }

    /// Version 3, without a backing file, encryption, snapshots or optional features.
    private var header: [UInt8] {
        func zeros(_ count: Int) -> [UInt8] { [UInt8](repeating: 0, count: count) }
        let (version, refcountOrder, headerLength): (UInt32, UInt32, UInt32) = (3, 4, 104)
        let fields: [[UInt8]] = [
            [0x51, 0x46, 0x49, 0xFB], Self.bytes(version), zeros(12), Self.bytes(UInt32(Self.clusterBits)),
            Self.bytes(diskSize), zeros(4), Self.bytes(UInt32(l1Entries)), Self.bytes(Self.clusterSize),
            Self.bytes(refcountTable * Self.clusterSize), Self.bytes(UInt32(refcountBlocks - refcountTable)), zeros(36),
            Self.bytes(refcountOrder), Self.bytes(headerLength),
        ]
        return Array(fields.joined())
    }

    private static func bytes(_ number: some FixedWidthInteger) -> [UInt8] {
        withUnsafeBytes(of: number.bigEndian) { Array($0) }
    }

    /// A binary search; `isReached` must hold from some index on.
    private static func firstIndex<Item>(in items: [Item], where isReached: (Item) -> Bool) -> Int {
        var (low, high) = (0, items.count)
        while low < high {
            let middle = (low + high) / 2
            if isReached(items[middle]) { high = middle } else { low = middle + 1 }
        }
        return low
    }
}
