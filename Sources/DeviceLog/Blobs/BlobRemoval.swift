/// Gives back the space of blobs that nobody needs any more, from the maintenance thread, but for what is kept for blobs to come.
///
/// A disk that is told to forget a large file answers nobody else until it has: a sync of the log then took half a second instead of half a
/// millisecond (decision 0023). So it is told a piece at a time, and rests for as long as that took.
struct BlobRemoval {
    private static let piece: Int64 = 4 << 20
    /// Nanoseconds between two rests, at least.
    private static let turn: UInt64 = 5_000_000
    /// Nanoseconds after the start of a device in which the disk is needed for more urgent things.
    private static let delay: UInt64 = 5_000_000_000
    /// Milliseconds between two turns that each find a few blobs.
    private static let followUp = 20

    /// Files beyond this that are still read are left to their last readers.
    private static let maximumRead = 256

    /// Without a name already.
    private var file: (any File)?
    /// Others that someone still reads. Whoever closes a large file last waits for the disk, and that should not be an event loop.
    private var read: [any File] = []
    private var nextTurn: UInt64
    /// Whether there was more than one turn could do.
    private(set) var isUnderWay = false
    private var hasFoundBlobs = false

    init(now: UInt64) {
        nextTurn = now + Self.delay
    }

    /// Milliseconds to the next turn.
    func rest(now: UInt64) -> Int { nextTurn > now ? Int((nextTurn - now) / 1_000_000) + 1 : 0 }

    /// Milliseconds until it wants a turn; `nil` if it has to be told of new blobs.
    func pause(now: UInt64) -> Int? {
        isUnderWay || now < nextTurn ? rest(now: now) : hasFoundBlobs ? Self.followUp : nil
    }

    /// Goes on where the last turn ended, if its time has come.
    ///
    /// - Parameters:
    ///   - isUrgent: the space is needed; there is no rest.
    ///   - mayKeep: whether there is room for files that wait for blobs to come.
    ///   - next: gives the number of another blob, nil when there is none.
    mutating func takeTurn(_ blobs: BlobFiles, isUrgent: Bool, mayKeep: Bool, clock: () -> UInt64, next: () -> UInt64?)
    {
        let start = clock()
        guard isUrgent || start >= nextTurn else { return }
        var now = start
        hasFoundBlobs = isUnderWay
        repeat {
            if file == nil {
                if let id = next() {
                    hasFoundBlobs = true
                    // A file that stays is swept at the next start.
                    if !mayKeep || !blobs.keep(id) { file = try? blobs.detach(id) }
                } else if !mayKeep, let id = blobs.takeSpare() {
                    file = try? blobs.detach(id)
                } else if let index = read.firstIndex(where: { $0.giveBack(atMost: Self.piece) != nil }) {
                    file = read.remove(at: index)
                } else {
                    isUnderWay = false
                    return
                }
            }
            if let file { goOn(with: file) }
            now = clock()
        } while now - start < Self.turn
        isUnderWay = true
        nextTurn = isUrgent ? now : now + (now - start)
    }

    private mutating func goOn(with file: any File) {
        let hasMore = file.giveBack(atMost: Self.piece)
        if hasMore == nil, read.count < Self.maximumRead { read.append(file) }
        // The last reference gives back what is left.
        if hasMore != true { self.file = nil }
    }
}
