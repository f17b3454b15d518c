/// The sizes that bound an open disk's memory and pace its background work. Tests shrink them.
package struct DiskLimits: Sendable {
    /// Data bytes in one batch: a multiple of 4,096, at most 16 MiB.
    package var batchBytes = 4 << 20
    /// Batches being uploaded before writes wait.
    package var batchesInFlight = 2
    /// Batches in the log that trigger a checkpoint. Large maps raise this and the next two.
    package var checkpointBatches = 4096
    /// Bytes in the log that trigger a checkpoint.
    package var checkpointBytes = 512 << 20
    /// Bytes of unreferenced batches that trigger a checkpoint on a busy disk; an idle one needs 1/32 of it.
    package var checkpointGarbage = 32 << 20
    /// Overwritten bytes that are tolerated however small the disk is.
    package var garbageAllowance = 1 << 20
    /// Live bytes that one round of compaction moves.
    package var compactionBytes = 64 << 20
    /// Pieces that a busy disk moves in one batch, once that is not small. The client's flushes wait behind each batch.
    package var busyMovedPieces = 64
    /// The most that a busy disk merges from small batches into one. The store may pause uploads above 768 KiB.
    package var mergedBytes = 640 << 10
    /// The store sends an object up to this size whole, even for a small range.
    package var smallBatchBytes = 256 << 10
    /// Small batches that a busy disk keeps before it merges them; an idle one keeps 1/128 of it.
    package var smallBatches = 8192
    /// Extents in one MiB of the disk before it is rewritten. Aligned 4 KiB writes make at most 256.
    package var extentsPerRegion = 288
    /// A batch with fewer bytes of one MiB of the disk holds a scattered part of it.
    package var gatheredBytes = 128 << 10
    /// So many such batches have their parts gathered into one.
    package var scatteredBatches = 8
    /// What is fetched at once ahead of a sequential reader. A disk keeps up to 12 such windows.
    package var readAheadBytes = 1 << 20
    /// Bytes that a disk's owner may write into the reserve of a full store: enough to boot and to delete files.
    package var reserveBytes = 64 << 20

    package static let maximumDiskSize: Int64 = 1 << 50
    /// Snapshots of one disk, counting deleted ones that clones still use.
    package static let maximumSnapshots = 4096
    /// Clones of all snapshots of one disk.
    package static let maximumClones = 65_536
    /// Bytes of one read.
    package static let maximumRead = 32 << 20

    package init() {}
}
