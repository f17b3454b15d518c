import NIOCore

/// Which chunks of a large body are answered: those that are written, and some that wait for the disk, so that a device which is busy with a
/// sync does not hold up the body.
///
/// A value without I/O.
struct ChunkAnswers {
    /// Bytes that may wait for the disks of a node: all its uploads share them.
    private static let memory = 36 << 20
    /// On hard disks, where what waits is written without a seek.
    private static let memoryForRuns = 96 << 20
    /// Those of one upload: what comes while a disk makes some megabytes durable.
    private static let most = 12 << 20
    /// When there are so many uploads that each would have less than this, none has any: they keep the disks busy anyway.
    private static let least = 1 << 20

    /// Sizes of the chunks that have had no answer, the oldest first.
    private var owed = CircularBuffer<Int>()
    private var answered = 0
    private var written = 0

    /// Bytes that an upload may have waiting and answered, where there are so many uploads, and all others have so much of it.
    static func ahead(uploads: Int, others: Int, isRotational: Bool = false) -> Int {
        let memory = isRotational ? memoryForRuns : memory
        let share = memory / max(1, uploads)
        return share < least ? 0 : max(0, min(share, most, memory - others))
    }

    /// Bytes that are answered and wait for the disk.
    var early: Int { max(0, answered - written) }

    mutating func receive(_ bytes: Int) { owed.append(bytes) }

    mutating func noteWritten(_ bytes: Int) { written += bytes }

    /// The size of the next chunk that is to be answered now.
    mutating func next(ahead: Int) -> Int? {
        guard let first = owed.first, answered + first <= written + ahead else { return nil }
        answered += first
        return owed.removeFirst()
    }

    /// How many have had no answer and get none from here.
    mutating func giveUp() -> Int {
        defer { owed.removeAll() }
        return owed.count
    }
}
