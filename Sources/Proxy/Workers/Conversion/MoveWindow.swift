import NIOCore

/// Limits the moves that a conversion has under way, because each stores its body twice and delays clients. No I/O.
///
/// Bytes are those of the new copies on all disks.
struct MoveWindow {
    /// Bodies are hashed several at a time at almost the cost of one, and some moves are always waiting for a sync.
    static let width = 16

    private let maxBytes: Int64
    /// Starts lower, because the first moves have no freed space to draw on.
    private var allowedBytes: Int64
    private var bytes: Int64 = 0
    private var moves = 0

    private static let (spacePause, clientsPause) = (TimeAmount.milliseconds(5), TimeAmount.milliseconds(50))

    init(bucketBytes: Int64) {
        maxBytes = bucketBytes / ConversionPlan.shareUnderWay
        allowedBytes = maxBytes / 4
    }

    /// When to ask again; `nil` if the move may begin. One move always may.
    ///
    /// - Parameter portion: how much of the node its clients leave to background work, from 0 to 1.
    func wait(toBegin size: Int64, portion: Double) -> TimeAmount? {
        guard moves > 0 else { return nil }
        guard Double(moves) < Double(Self.width) * portion else { return Self.clientsPause }
        return bytes + size > allowedBytes ? Self.spacePause : nil
    }

    mutating func begin(_ size: Int64) {
        bytes += size
        moves += 1
    }

    mutating func end(_ size: Int64) {
        bytes -= size
        moves -= 1
    }

    /// After a move that has succeeded.
    mutating func widen(after size: Int64) { allowedBytes = min(allowedBytes + size / 2, maxBytes) }
}
