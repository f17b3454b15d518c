/// Says where each byte of a disk is stored.
///
/// The disk is divided into regions of 1 MiB, each with a sorted array of extents. An update therefore moves little
/// memory, and a copy of the map shares the regions that have not changed since.
struct ExtentMap: Sendable {
    static let regionBytes: Int64 = 1 << 20

    /// By region number. Empty regions have no entry.
    private(set) var regions: [Int64: [Extent]] = [:]
    private(set) var batches = BatchTable()
    private(set) var extentCount = 0

    // MARK: Changes

    /// Adds a batch that extents can refer to, and returns its slot.
    mutating func open(_ id: ObjectID) -> UInt32 { batches.open(id) }

    /// Notes that no more extents will refer to the batch.
    mutating func seal(_ slot: UInt32, size: Int) { batches.seal(slot, size: size) }

    /// The batches that became unreferenced since the last call.
    mutating func takeReleased() -> [ObjectID] { batches.takeReleased() }

    /// Applies a batch that was read from the log.
    mutating func apply(_ index: BatchIndex, of id: ObjectID) {
        let slot = open(id)
        var offset = 0
        for entry in index.entries {
            if entry.isZero {
                clear(entry.range)
            } else {
                set(entry.range, slot: slot, offset: offset)
                offset += entry.range.count
            }
        }
        seal(slot, size: offset)
    }

    mutating func set(_ range: Range<Int64>, slot: UInt32, offset: Int) {
        batches.addLiveBytes(range.count, to: slot)
        var offset = offset
        for region in Self.regionNumbers(of: range) {
            let part = Self.part(of: range, in: region)
            replace(part, in: region, with: Extent(part, slot: slot, offset: offset))
            offset += part.count
        }
    }

    mutating func clear(_ range: Range<Int64>) {
        for region in usedRegions(in: range) { replace(Self.part(of: range, in: region), in: region, with: nil) }
    }

    mutating func insert(_ extents: [Extent], inEmptyRegion region: Int64) {
        for extent in extents { batches.addLiveBytes(extent.length, to: extent.slot) }
        regions[region] = extents
        extentCount += extents.count
    }

    private mutating func replace(_ range: Range<Int>, in region: Int64, with new: Extent?) {
        var extents = regions.removeValue(forKey: region) ?? []
        var first = Self.firstIndex(in: extents, endingAfter: range.lowerBound)
        var end = first
        while end < extents.count, extents[end].start < range.upperBound {
            let overlap = range.clamped(to: extents[end].start..<extents[end].end)
            batches.addLiveBytes(-overlap.count, to: extents[end].slot)
            end += 1
        }
        var replacement: [Extent] = []
        if first < end, extents[first].start < range.lowerBound {
            replacement.append(extents[first].part(extents[first].start..<range.lowerBound))
        }
        if let new, first > 0, case let left = extents[first - 1], left.slot == new.slot, left.end == new.start,
            left.offset + left.length == new.offset
        {
            first -= 1
            replacement.append(Extent(left.start..<new.end, slot: left.slot, offset: left.offset))
        } else if let new {
            replacement.append(new)
        }
        if first < end, extents[end - 1].end > range.upperBound {
            replacement.append(extents[end - 1].part(range.upperBound..<extents[end - 1].end))
        }
        let count = extents.count + replacement.count - (end - first)
        extentCount += count - extents.count
        guard count > 0 else { return }
        // Array would double its capacity and never give any back.
        if count > extents.capacity { extents.reserveCapacity(count + count / 8) }
        extents.replaceSubrange(first..<end, with: replacement)
        regions[region] = extents.capacity > 2 * count + 8 ? extents.map { $0 } : extents
    }

    // MARK: Lookups

    /// The pieces that cover a range, holes included, in order. Pieces that continue each other are merged.
    func pieces(in range: Range<Int64>) -> [Piece] {
        var pieces: [Piece] = []
        var covered = range.lowerBound
        for region in usedRegions(in: range) {
            let extents = regions[region] ?? []
            let wanted = Self.part(of: range, in: region)
            for extent in extents[Self.firstIndex(in: extents, endingAfter: wanted.lowerBound)...] {
                guard extent.start < wanted.upperBound else { break }
                let next = piece(extent.part(wanted.clamped(to: extent.start..<extent.end)), in: region)
                if covered < next.range.lowerBound { pieces.append(Piece(range: covered..<next.range.lowerBound)) }
                covered = next.range.upperBound
                if let last = pieces.last, last.agrees(with: next) {
                    pieces[pieces.count - 1].range = last.range.lowerBound..<covered
                } else {
                    pieces.append(next)
                }
            }
        }
        if covered < range.upperBound { pieces.append(Piece(range: covered..<range.upperBound)) }
        return pieces
    }

    /// The parts of a range that are not holes, in order and merged. Stops after `limit` of them.
    func allocatedRanges(in range: Range<Int64>, limit: Int = .max) -> [Range<Int64>] {
        var ranges: [Range<Int64>] = []
        for region in usedRegions(in: range) {
            let extents = regions[region] ?? []
            let first = Self.firstIndex(in: extents, endingAfter: Self.part(of: range, in: region).lowerBound)
            for extent in extents[first...] {
                let next = Self.range(of: extent, in: region).clamped(to: range)
                guard !next.isEmpty else { break }
                if let last = ranges.last, last.upperBound == next.lowerBound {
                    ranges[ranges.count - 1] = last.lowerBound..<next.upperBound
                } else {
                    guard ranges.count < limit else { return ranges }
                    ranges.append(next)
                }
            }
        }
        return ranges
    }

    func piece(_ extent: Extent, in region: Int64) -> Piece {
        Piece(range: Self.range(of: extent, in: region), batch: batches.id(of: extent.slot), offset: extent.offset)
    }

    private static func range(of extent: Extent, in region: Int64) -> Range<Int64> {
        let start = region * regionBytes + Int64(extent.start)
        return start..<start + Int64(extent.length)
    }

    /// Takes time for the size of the range or of the map, whichever is smaller.
    private func usedRegions(in range: Range<Int64>) -> [Int64] {
        let numbers = Self.regionNumbers(of: range)
        guard numbers.count > regions.count else { return numbers.filter { regions[$0] != nil } }
        return regions.keys.filter { numbers.contains($0) }.sorted()
    }

    static func regionNumbers(of range: Range<Int64>) -> Range<Int64> {
        guard !range.isEmpty else { return 0..<0 }
        let last = (range.upperBound - 1) / regionBytes
        return range.lowerBound / regionBytes..<last + 1
    }

    /// Relative to the beginning of the region.
    private static func part(of range: Range<Int64>, in region: Int64) -> Range<Int> {
        let base = region * regionBytes
        let part = range.clamped(to: base..<base + regionBytes)
        return Int(part.lowerBound - base)..<Int(part.upperBound - base)
    }

    private static func firstIndex(in extents: [Extent], endingAfter offset: Int) -> Int {
        var (low, high) = (0, extents.count)
        while low < high {
            let middle = (low + high) / 2
            if extents[middle].end > offset { high = middle } else { low = middle + 1 }
        }
        return low
    }
}
