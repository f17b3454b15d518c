/// Decides when an open disk writes a checkpoint, and what compaction rewrites.
struct MaintenancePolicy {
    let limits: DiskLimits
    /// A busy disk puts off what it can: more of its batches will be overwritten without any copying.
    let isIdle: Bool

    /// A checkpoint shortens recovery and lets unreferenced batches be deleted, at the cost of writing the whole map.
    ///
    /// - Parameters:
    ///   - batches: in the log since the last checkpoint.
    ///   - bytes: in those batches.
    func needsCheckpoint(_ map: ExtentMap, batches: Int, bytes: Int) -> Bool {
        let cost = map.encodedBytes
        let patience = isIdle ? 32 : 1
        if batches >= max(limits.checkpointBatches, cost / 1024) { return true }
        if bytes >= max(limits.checkpointBytes, 16 * cost) { return true }
        if map.batches.releasedBytes > max(limits.checkpointGarbage / patience, 4 * cost) { return true }
        return map.batches.released.count > max(limits.checkpointBatches / patience, cost / 1024)
    }

    /// The pieces to rewrite in one round, in the order in which they are best read.
    ///
    /// - Parameter isMovable: false for a batch that is shared, so that rewriting it would only take more space.
    func piecesToRewrite(_ map: ExtentMap, isMovable: (BatchTable.Batch) -> Bool) -> [Piece] {
        let fragmented = map.regions.filter { $0.value.count > limits.extentsPerRegion }.keys.sorted()
        let regionCount = max(1, limits.compactionBytes / 8 / Int(ExtentMap.regionBytes))
        let whole = Set(fragmented.prefix(regionCount))
        // Holes between extents are filled, or scattered tiny writes would keep one extent each.
        var pieces = whole.sorted().flatMap { region -> [Piece] in
            guard let first = map.regions[region]?.first, let last = map.regions[region]?.last else { return [] }
            let start = map.piece(first, in: region).range.lowerBound
            return map.pieces(in: start..<map.piece(last, in: region).range.upperBound)
        }
        let victims = victims(
            among: map.batches.all.filter { $0.batch.isSealed && isMovable($0.batch) }, extentCount: map.extentCount)
        guard !victims.isEmpty else { return pieces }
        var found = [[Piece]?](repeating: nil, count: map.batches.slotCount)
        for slot in victims { found[Int(slot)] = [] }
        for (region, extents) in map.regions where !whole.contains(region) {
            for extent in extents { found[Int(extent.slot)]?.append(map.piece(extent, in: region)) }
        }
        for slot in victims { pieces += (found[Int(slot)] ?? []).sorted { $0.offset < $1.offset } }
        return pieces
    }

    /// The emptiest batches while there is too much garbage, and the small ones when there are too many.
    private func victims(among batches: [(slot: UInt32, batch: BatchTable.Batch)], extentCount: Int) -> [UInt32] {
        let live = batches.reduce(0) { $0 + $1.batch.liveBytes }
        let allowed = limits.garbageAllowance + live / 5 * (isIdle ? 1 : 2)
        let stored = batches.reduce(0) { $0 + $1.batch.size }
        var excess = stored - live - allowed
        let smallCount = batches.count { $0.batch.size <= limits.smallBatchBytes }
        // Batches that are small because their index is full would be merged for ever.
        let unavoidable: Int = 2 + 2 * extentCount / BatchIndex.maximumEntries
        let mergesSmall = smallCount > unavoidable + limits.smallBatches / (isIdle ? 128 : 1)
        guard excess > 0 || mergesSmall else { return [] }
        let emptiestFirst = batches.sorted { first, second in
            let (left, right) = (first.batch.liveBytes * second.batch.size, second.batch.liveBytes * first.batch.size)
            return left == right ? first.batch.id < second.batch.id : left < right
        }
        var budget = limits.compactionBytes
        var victims: [UInt32] = []
        for (slot, batch) in emptiestFirst where budget > 0 {
            guard excess > 0 || (mergesSmall && batch.size <= limits.smallBatchBytes) else { continue }
            victims.append(slot)
            excess -= batch.size - batch.liveBytes
            budget -= batch.liveBytes
        }
        return victims
    }
}
