/// Looks for an order of steps, each between its beginning and its deadline, that explains all answers: Wing and Gong's search with the memory of Lowe
/// ("Testing for linearizability", 2017).
///
/// Each write without a deadline would double the orders to be tried. So those are left out that are no better than another one:
/// - What changes nothing and fits now is taken now.
/// - Of steps that do the same, the one with the earliest deadline is taken. Values that nobody has read are all the same.
/// - A write without a deadline is taken only right before a step that would come out differently without it.
/// - A state is not entered again with fewer such writes left than before.
struct OrderSearch {
    /// A state, and the ways on from it that have not been tried.
    private struct Fork {
        var register: Register
        /// The first of `steps` that has to come and has not.
        var first: Int
        var ways: [Int]
        /// The way that is being tried.
        var taken: Int?
    }

    private struct State: Hashable {
        var done: UInt64
        var register: Register
    }

    /// States after which the search is given up.
    private static let patience = 300_000
    /// Stands for every body and type that nobody has read.
    private static let unread = -1

    /// By their beginnings: first those with a deadline, then the others.
    private let steps: [Step]
    /// How many have a deadline.
    private let required: Int
    /// Those of all required steps that are done are put together by XOR: for one of 300,000 states to pass for another is a chance in 10^8.
    private let marks: [UInt64]
    private var done: UInt64 = 0
    private var isTaken: [Bool]
    /// The steps without a deadline that are taken.
    private var spent: Set<Int> = []
    /// What was spent each time that a state was entered.
    private var seen: [State: [Set<Int>]] = [:]

    init(_ history: [Step]) {
        let found = history.compactMap(\.found)
        let (bodies, types) = (Set(found.map(\.body)), Set(found.map(\.type)))
        func body(_ number: Int) -> Int { bodies.contains(number) ? number : Self.unread }
        func type(_ number: Int) -> Int { types.contains(number) ? number : Self.unread }
        let steps = history.sorted { $0.began < $1.began }.map { step in
            var step = step
            step.action =
                switch step.action {
                case .put(let number): .put(body(number))
                case .create(let number): .create(body(number))
                case .copy(let source, let number): .copy(body: body(source), type: type(number))
                case .post(let number): .post(type(number))
                case .delete, .read: step.action
                }
            return step
        }
        self.steps = steps.filter { $0.deadline != .max } + steps.filter { $0.deadline == .max }
        required = steps.count { $0.deadline != .max }
        var random = SeededGenerator(seed: 0)
        marks = steps.map { _ in random.next() }
        isTaken = steps.map { _ in false }
    }

    /// To be called once.
    mutating func run() -> Linearizability.Verdict {
        guard required > 0 else { return .explained }
        var path = [Fork(register: .absent, first: 0, ways: ways(from: .absent, first: 0, otherwise: nil))]
        var (states, longest) = (0, 0)
        while var fork = path.popLast() {
            if let taken = fork.taken { toggle(taken) }
            guard let way = fork.ways.popLast(), let register = fork.register.applying(steps[way]) else { continue }
            fork.taken = way
            path.append(fork)
            toggle(way)
            longest = max(longest, path.count)
            guard let first = (fork.first..<required).first(where: { !isTaken[$0] }) else { return .explained }
            guard way >= required || enter(register) else { continue }
            states += 1
            guard states < Self.patience else { return .undecided }
            let ways = ways(from: register, first: first, otherwise: way < required ? nil : fork.register)
            path.append(Fork(register: register, first: first, ways: ways))
        }
        return .contradiction(longest)
    }

    /// Takes a step, or takes it back.
    private mutating func toggle(_ index: Int) {
        isTaken[index].toggle()
        if index < required { done ^= marks[index] } else { spent.formSymmetricDifference([index]) }
    }

    /// Whether something may be found from here that was not looked for yet.
    private mutating func enter(_ register: Register) -> Bool {
        let state = State(done: done, register: register)
        guard !seen[state, default: []].contains(where: { $0.isSubset(of: spent) }) else { return false }
        seen[state, default: []].append(spent)
        return true
    }

    /// The steps that are worth trying next, the most urgent one last.
    ///
    /// - Parameter otherwise: what the object would be without the last step, if that had no deadline.
    private func ways(from register: Register, first: Int, otherwise: Register?) -> [Int] {
        var ways: [Int] = []
        for index in begun(first: first) {
            let step = steps[index]
            guard let after = register.applying(step) else { continue }
            if index < required, step.changesNothing { return [index] }
            if index >= required, after == register { continue }
            if let otherwise, otherwise.applying(step) == after { continue }
            if !ways.contains(where: { steps[$0].doesTheSame(as: step) }) { ways.append(index) }
        }
        return ways.reversed()
    }

    /// The steps that are not taken and began before any other of those had ended, by their deadlines.
    private func begun(first: Int) -> [Int] {
        var (open, horizon): ([Int], UInt64) = ([], .max)
        for index in first..<required where !isTaken[index] {
            guard steps[index].began <= horizon else { break }
            horizon = min(horizon, steps[index].deadline)
            open.append(index)
        }
        open.sort { steps[$0].deadline < steps[$1].deadline }
        return (open + (required..<steps.count)).filter { !isTaken[$0] && steps[$0].began <= horizon }
    }
}

extension Step {
    fileprivate var changesNothing: Bool { action == .read || isRefused || isPost && found == .absent }

    /// Whether both make the same of every object.
    fileprivate func doesTheSame(as other: Step) -> Bool {
        guard action == other.action else { return false }
        switch action {
        case .put, .copy, .delete: return true
        case .create, .post, .read:
            return (found, isRefused, isUnknown) == (other.found, other.isRefused, other.isUnknown)
        }
    }
}
