import NIOCore

/// A map object: a table of the batches in use, then the extents. The collector reads only the table.
extension ExtentMap {
    static let headerBytes = 12
    private static let batchRowBytes = 36

    /// About the size of `encoded()`.
    var encodedBytes: Int { batches.count * Self.batchRowBytes + (regions.count + extentCount) * 12 }

    /// Every batch must have been sealed.
    func encoded() -> ByteBuffer {
        var bytes = ByteBuffer()
        bytes.reserveCapacity(encodedBytes + Self.headerBytes + 4)
        bytes.write(magic: .map)
        // Slots depend on the map's history. Sorting makes equal maps encode equally.
        let rows = batches.all.sorted { $0.batch.id < $1.batch.id }
        var rowOfSlot = [UInt32](repeating: 0, count: batches.slotCount)
        bytes.write(count: rows.count)
        for (row, entry) in rows.enumerated() {
            rowOfSlot[Int(entry.slot)] = UInt32(row)
            bytes.write(id: entry.batch.id)
            bytes.write(count: entry.batch.size)
        }
        bytes.write(count: regions.count)
        for (region, extents) in regions.sorted(by: { $0.key < $1.key }) {
            bytes.writeMultipleIntegers(region, UInt32(extents.count))
            for extent in extents { bytes.writeMultipleIntegers(rowOfSlot[Int(extent.slot)], extent.packed) }
        }
        return bytes
    }

    init(decoding bytes: ByteBuffer, name: String) throws {
        self.init()
        var reader = try FieldReader(bytes, .map, name: name)
        let rows = try Self.readTable(&reader)
        let slots = rows.map { open($0.id) }
        var previous: Int64 = -1
        for _ in 0..<(try reader.count()) {
            let region = try reader.size()
            try reader.require(region > previous && region < DiskLimits.maximumDiskSize / Self.regionBytes)
            previous = region
            let count = try reader.count()
            try reader.require(count > 0 && count <= Int(Self.regionBytes))
            var extents: [Extent] = []
            extents.reserveCapacity(count)
            for _ in 0..<count {
                let row = try reader.count()
                try reader.require(row < rows.count)
                let extent = Extent(slot: slots[row], packed: try reader.integer(UInt64.self))
                try reader.require(extent.start >= (extents.last?.end ?? 0) && extent.end <= Int(Self.regionBytes))
                try reader.require(extent.offset + extent.length <= rows[row].size)
                extents.append(extent)
            }
            insert(extents, inEmptyRegion: region)
        }
        try reader.finish()
        for (slot, row) in zip(slots, rows) { seal(slot, size: row.size) }
    }

    /// How many bytes from the start of a map object hold its table.
    static func tableBytes(header: ByteBuffer, name: String) throws -> Int {
        var reader = try FieldReader(header, .map, name: name)
        return headerBytes + (try reader.count()) * batchRowBytes
    }

    /// The batches that a map object uses, from its first `tableBytes`.
    static func batchIDs(table: ByteBuffer, name: String) throws -> [ObjectID] {
        var reader = try FieldReader(table, .map, name: name)
        return try readTable(&reader).map(\.id)
    }

    private static func readTable(_ reader: inout FieldReader) throws -> [(id: ObjectID, size: Int)] {
        var rows: [(id: ObjectID, size: Int)] = []
        for _ in 0..<(try reader.count()) { rows.append((try reader.objectID(), try reader.count())) }
        return rows
    }
}
