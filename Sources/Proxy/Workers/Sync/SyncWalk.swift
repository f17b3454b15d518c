import StorageWire

/// One walk through the rows of a container that is synced: which of them are to be sent, and up to when everything was sent at its end.
///
/// Rows are found by their time, and some come with an old one: what was written elsewhere before it came here. So rows of the last minutes are gone
/// through each time, and from time to time all of them.
struct SyncWalk: Sendable {
    /// Up to then everything was sent before.
    let since: Timestamp
    /// When it began.
    let began: Timestamp
    /// Where it goes on.
    var marker: [UInt8] = []
    /// Rows above `since` that were sent by earlier walks.
    private let known: Set<Int>
    /// Those that the next one will meet again.
    private(set) var sent: Set<Int> = []
    private var oldestFailure: Timestamp?
    private(set) var hasFailures = false

    /// How late a row may come.
    static let margin: Int64 = 600
    /// For how long each walk retries an object.
    static let retrySeconds: Int64 = 7 * 86_400
    /// Rows that are remembered. The others are asked for again, which costs a HEAD each.
    static let maximumSent = 2_000

    init(since: Timestamp, began: Timestamp, known: Set<Int> = []) {
        self.since = since
        self.began = began
        self.known = known
    }

    private static func key(_ row: TableRow) -> Int {
        var hasher = Hasher()
        hasher.combine(row.name)
        hasher.combine(row.timestamp)
        return hasher.finalize()
    }

    /// Whether a row is to be sent.
    mutating func wants(_ row: TableRow) -> Bool {
        // Versions are not the container's objects.
        guard row.timestamp > since, row.name.first != 0 else { return false }
        guard known.contains(Self.key(row)) else { return true }
        note(sent: row)
        return false
    }

    mutating func note(sent row: TableRow) {
        guard row.timestamp > settled, sent.count < Self.maximumSent else { return }
        sent.insert(Self.key(row))
    }

    /// The daily walk retries an old object. If it held the sync point back, no deleted row would ever be purged.
    mutating func note(failed row: TableRow) {
        hasFailures = true
        guard row.deleted || began.seconds - row.timestamp.seconds < Self.retrySeconds else { return }
        oldestFailure = min(oldestFailure ?? row.timestamp, row.timestamp)
    }

    /// Up to when everything was sent, once all rows were met.
    var end: Timestamp {
        guard let oldestFailure else { return settled }
        return min(settled, Timestamp(rawValue: oldestFailure.rawValue - 1))
    }

    private var settled: Timestamp {
        let margin = Timestamp(ticks: UInt64(Self.margin) * SwiftTimestamp.ticksPerSecond)
        return max(since, Timestamp(rawValue: began.rawValue - min(began.rawValue, margin.rawValue)))
    }
}

/// What the worker remembers of a container between two walks. It may be forgotten: then more is asked of the other store.
struct SyncMemory: Sendable {
    /// How a container was when a walk began.
    struct Standing: Equatable, Sendable {
        var lastChange: Timestamp
        var rows: Int64
        var bytes: Int64
    }

    /// One that is not at its end.
    var walk: SyncWalk?
    private var standing: Standing?
    private var next: Standing?
    private var sent: Set<Int> = []
    private var isComplete = false
    private let destination: UInt64

    /// Seconds from one look at everything to the next.
    static let lookInterval: Int64 = 86_400

    init(destination: UInt64) { self.destination = destination }

    func isOf(destination: UInt64) -> Bool { self.destination == destination }

    /// The walk that is to be made now, if any.
    ///
    /// - Parameter point: what the container says of itself, for this destination.
    mutating func begin(_ standing: Standing, _ point: TableHead.SyncPoint?, now: Timestamp) -> SyncWalk? {
        if let walk { return walk }
        defer { next = standing }
        guard let point, now.seconds < point.lastLook + Self.lookInterval else {
            return SyncWalk(since: .never, began: now)
        }
        let isSame = self.standing == standing
        if standing.lastChange <= point.time {
            if self.standing == nil { self.standing = standing }
            // If it has changed all the same, something has come that is older.
            return self.standing == standing ? nil : SyncWalk(since: .never, began: now)
        }
        // Nothing new, and not yet so old that it could be settled.
        if isSame, isComplete, now.seconds <= standing.lastChange.seconds + SyncWalk.margin { return nil }
        return SyncWalk(since: point.time, began: now, known: sent)
    }

    /// All rows were met.
    mutating func end(_ walk: SyncWalk) {
        self.walk = nil
        standing = next
        sent = walk.sent
        isComplete = !walk.hasFailures
    }
}
