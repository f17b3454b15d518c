/// How far the file for the next segment is, and how far it should be: whole before it is needed, and not much sooner, since the disk's
/// time belongs to commits.
struct SpareDraft {
    /// Zeros that are written at once, or a multiple.
    static let piece: Int64 = 256 << 10
    /// Bytes per second at least, however little is committed.
    static let slowest: Int64 = 2 << 20
    /// Likewise while commits wait for it.
    static let slowestInHaste: Int64 = 32 << 20

    /// Nanoseconds: who was away for longer begins again from where the head is.
    private static let longestPause: UInt64 = 1_000_000_000

    let size: Int64
    private(set) var made: Int64 = 0
    /// How far the segment before and this one were when it was begun or gone on with.
    private var start: Int64
    private var base: Int64 = 0
    private var lastLook: UInt64
    private let leastPace: Int64

    /// - Parameters:
    ///   - size: bytes of a segment.
    ///   - head: how far the segment before is written.
    ///   - now: nanoseconds of a clock that only goes forward.
    ///   - isInHaste: the segment that is written now is no file of zeros, so that each sync takes longer.
    init(size: Int64, head: Int64, now: UInt64, isInHaste: Bool = false) {
        self.size = size
        leastPace = isInHaste ? Self.slowestInHaste : Self.slowest
        start = head
        lastLook = now
    }

    var isWhole: Bool { made >= size }

    /// The next piece: where it begins and how long it is; nil when enough is there for now. The file is whole when half of what was left of the
    /// segment before is written, and made as evenly as that allows.
    mutating func nextPiece(head: Int64, now: UInt64) -> (offset: Int64, count: Int)? {
        // Another segment than at the beginning has all its way before it.
        if head < start || now - lastLook > Self.longestPause {
            start = head
            base = made
            lastLook = now
        }
        let share = min(1, Double(head - start) / Double(max(1, size - start)) * 2)
        let byHead = base + Int64(share * Double(size - base))
        let byTime = Int64(Double(now - lastLook) / 1e9 * Double(leastPace))
        guard made < size, made < byHead || byTime >= Self.piece else { return nil }
        lastLook = now
        return (made, Int(min(max(1, byTime / Self.piece) * Self.piece, size - made)))
    }

    mutating func wrote(_ count: Int) { made += Int64(count) }
}
