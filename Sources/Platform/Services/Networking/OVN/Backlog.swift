/// The owners that the reconciler has yet to write, in an order in which projects take turns.
///
/// A project's owners are handled in sweeps, each in the order of units. What is added during a sweep waits for the next
/// one, so that a stream of changes to an early unit cannot hold back the later ones.
struct Backlog {
    private struct Queue {
        var sweep: ArraySlice<Owner> = []
        var waiting: [Owner] = []
    }

    /// Stands for the project of owners that have none: the defaults, the service's own ports and deleted resources.
    static let noProject = ""

    /// None is empty, and `turns` has the same projects.
    private var queues: [String: Queue] = [:]
    private var turns: ArraySlice<String> = []
    private var owners: Set<Owner> = []

    func contains(_ owner: Owner) -> Bool { owners.contains(owner) }

    mutating func add(_ owner: Owner, of project: String) {
        guard owners.insert(owner).inserted else { return }
        if queues[project] == nil { turns.append(project) }
        queues[project, default: Queue()].waiting.append(owner)
    }

    /// What is left of the sweep of the project whose turn it is; `nil` if the backlog is empty.
    mutating func beginTurn() -> ArraySlice<Owner>? {
        guard let project = turns.first, let queue = queues[project] else { return nil }
        guard queue.sweep.isEmpty else { return queue.sweep }
        let sweep = Unit.allCases.flatMap { unit in queue.waiting.filter { $0.unit == unit } }[...]
        queues[project] = Queue(sweep: sweep)
        return sweep
    }

    /// Removes the first owners that `beginTurn` has returned, and passes the turn on.
    mutating func endTurn(handled count: Int) {
        guard let project = turns.popFirst(), var queue = queues.removeValue(forKey: project) else { return }
        owners.subtract(queue.sweep.prefix(count))
        queue.sweep = queue.sweep.dropFirst(count)
        guard !queue.sweep.isEmpty || !queue.waiting.isEmpty else { return }
        queues[project] = queue
        turns.append(project)
    }
}
