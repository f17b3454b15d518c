import Ring

/// When it is whose turn: a token bucket for each account and container, kept as the moment at which its next request is due.
///
/// Who has been idle for a second may send what is allowed in a second at once.
struct TurnTable {
    enum Kind: Sendable { case containers, objects, listing }

    struct Key: Hashable, Sendable {
        var kind: Kind
        var hash: PathHash
    }

    private var due: [Key: Double] = [:]

    /// Beyond it those who are not waiting are forgotten, and if that is not enough, all: it takes so many that send at once.
    static let maximumEntries = 1 << 16
    private static let saved = 1.0

    /// Takes the next turn and says how many seconds it is until then; `nil`, and no turn is taken, when it is longer than `longestWait`.
    ///
    /// - Parameter now: seconds on a clock that never goes back.
    mutating func take(_ key: Key, perSecond rate: Double, now: Double, longestWait: Double) -> Double? {
        let interval = 1 / rate
        let next = max(due[key] ?? 0, now - max(0, Self.saved - interval))
        let wait = max(0, next - now)
        guard wait <= longestWait else { return nil }
        if due.count >= Self.maximumEntries, due[key] == nil {
            due = due.filter { $0.value > now }
            if due.count >= Self.maximumEntries { due = [:] }
        }
        due[key] = next + interval
        return wait
    }

    var count: Int { due.count }
}
