/// Remembers the regions of a disk whose blocks may be spread over many batches, and picks the blocks to gather.
///
/// Gathering writes those blocks again in the order of the disk. It leaves the region's large runs where they are, so it
/// copies little more than the small writes did. A value without I/O.
struct ScatteredRegions: Sendable {
    /// Small writes have changed them. They are examined when the disk is idle.
    private var written: Set<Int64> = []
    /// Sequential reads of them took many requests. They are examined when those reads pause.
    private var read: Set<Int64> = []
    /// Those of `read` that have been read again. They are examined at once.
    private var reread: Set<Int64> = []

    /// Further regions are not remembered; a later read reports them again.
    private static let maximumRegions = 65_536

    var hasReads: Bool { !read.isEmpty }

    mutating func noteWrite(at offset: Int64) {
        if written.count < Self.maximumRegions { written.insert(offset / ExtentMap.regionBytes) }
    }

    mutating func noteRead(of range: Range<Int64>) {
        for region in ExtentMap.regionNumbers(of: range) {
            if read.contains(region) {
                // A pass that takes several reads for a region has only one with its first byte.
                if range.contains(region * ExtentMap.regionBytes) { reread.insert(region) }
            } else if read.count < Self.maximumRegions {
                read.insert(region)
            }
        }
    }

    /// The regions to examine, in order.
    ///
    /// - Parameter isScanning: a scattered read is in flight. Its client may never read those blocks again.
    func candidates(isIdle: Bool, isScanning: Bool) -> [Int64] {
        isScanning ? reread.sorted() : read.sorted() + (isIdle ? written.subtracting(read).sorted() : [])
    }

    mutating func forget(_ regions: some Sequence<Int64>) {
        for region in regions {
            read.remove(region)
            reread.remove(region)
            written.remove(region)
        }
    }

    /// The pieces of a region that lie in batches with little else of it, if there are many such batches.
    static func piecesToGather(
        in region: Int64, of map: ExtentMap, limits: DiskLimits, isMovable: (ObjectID) -> Bool
    ) -> [Piece] {
        guard let extents = map.regions[region], extents.count >= limits.scatteredBatches else { return [] }
        var bytes: [UInt32: Int] = [:]
        for extent in extents { bytes[extent.slot, default: 0] += extent.length }
        let small = bytes.filter { slot, count in
            count < limits.gatheredBytes && map.batches.id(of: slot).map(isMovable) == true
        }
        guard small.count >= limits.scatteredBatches else { return [] }
        return extents.filter { small[$0.slot] != nil }.map { map.piece($0, in: region) }
    }
}
