import Ring

/// Decides which containers of one device a `ContainerWalk` visits: those that have changed, and those that are due.
struct WalkSchedule {
    /// In seconds since 1970. A container without an entry waits for a change.
    private var due: [PathHash: Int64] = [:]
    /// No entry is earlier.
    private var earliest = Int64.max
    /// The changes of the last pass are visited again, because a majority may not have had them yet.
    private var lastChanges: [PathHash] = []
    /// Until the next pass that visits all containers.
    private var passesLeft = 0

    /// So often all containers are visited, for the sake of a write that reached a majority much later than this device.
    static let fullPassPeriod = 120
    /// With more due dates, each pass visits all containers.
    static let maxEntries = 100_000

    /// Makes the next pass visit all containers.
    mutating func reset() { passesLeft = 0 }

    /// Returns the tables that a pass has to visit, in ascending order; `nil` for all. They then wait for a change,
    /// unless `set` says otherwise.
    ///
    /// - Parameter changes: since the last pass; `nil` if they are unknown.
    mutating func beginPass(changes: [PathHash]?, now: Int64) -> [PathHash]? {
        defer { lastChanges = changes ?? [] }
        guard let changes, passesLeft > 0 else {
            due = [:]
            earliest = .max
            passesLeft = Self.fullPassPeriod
            return nil
        }
        passesLeft -= 1
        var wanted = Set(changes).union(lastChanges)
        if earliest <= now {
            wanted.formUnion(due.filter { $0.value <= now }.keys)
            earliest = due.values.filter { $0 > now }.min() ?? .max
        }
        for table in wanted { due[table] = nil }
        return wanted.sorted()
    }

    /// - Parameter time: in seconds since 1970; `.max` for never.
    mutating func set(_ table: PathHash, dueAt time: Int64) {
        guard time < .max else { return }
        guard due.count < Self.maxEntries else { return reset() }
        due[table] = min(time, due[table] ?? time)
        earliest = min(earliest, time)
    }
}
