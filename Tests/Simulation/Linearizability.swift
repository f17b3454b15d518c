/// Whether the answers for one object can all be true: what the store may do with each request, and the search for an order of that (`OrderSearch`).
struct Linearizability {
    private let steps: [Step]

    init(_ steps: [Step]) {
        // What a read has found was written before its end, whatever the writer heard.
        var seen: [Int: UInt64] = [:]
        var bodies: [Int: Set<Int>] = [:]
        for step in steps {
            guard let found = step.found, let ended = step.ended else { continue }
            for number in [found.body, found.type] { seen[number] = min(seen[number] ?? .max, ended) }
            bodies[found.type, default: []].insert(found.body)
        }
        // A write that nobody can tell from one that never was.
        let isNoticed = steps.contains { $0.isPost || $0.isRefused }
        // A write that meets something newer is made again above it, so that what was seen of it may be replaced and come back while it runs; a POST is also made for
        // each body that comes.
        func isRead(_ step: Step) -> Bool {
            step.action.mark.flatMap { seen[$0] }.map { $0 < step.ended ?? .max } ?? false
        }
        let copies = steps.compactMap { if case .copy(let body, _) = $0.action { body } else { nil } }
        let again = steps.flatMap { step -> [Step] in
            var more = step
            more.latest = step.ended ?? .max
            more.ended = nil
            more.found = nil
            switch step.action {
            case .post(let number):
                // What ends with "not found" may have been made before the object went.
                let own = step.found == .absent ? 0 : 1
                // A body may have come more than once.
                let times = (bodies[number] ?? []).reduce(0) { $0 + 1 + copies.count(of: $1) }
                return Array(repeating: more, count: max(isRead(step) ? 1 : 0, times - own))
            case .put, .copy:
                // A POST reads it too, and so does who wants there to be none.
                let isChanged = steps.contains {
                    ($0.isPost && $0.found != .absent || $0.isRefused) && $0.runs(beside: step)
                }
                return isRead(step) || isChanged ? [more] : []
            case .delete:
                let isReplaced = steps.contains {
                    $0.began > step.began && ($0.ended ?? .max) < more.latest ?? 0 && $0.found == nil
                        || $0.isCreate && $0.runs(beside: step)
                }
                // Made again above each of several that want there to be none, it may go between all of them.
                let creates = steps.count { $0.isCreate && !$0.isRefused && $0.runs(beside: step) }
                return Array(repeating: more, count: max(isReplaced ? 1 : 0, creates))
            case .create, .read: return []
            }
        }
        self.steps = (steps + again).compactMap { step in
            guard step.isUnknown else { return step }
            var step = step
            switch step.action {
            case .read: return nil
            case .delete: return step
            case .post, .put, .create, .copy:
                if step.latest == nil { step.latest = step.action.mark.flatMap { seen[$0] } }
                return step.latest == nil && (step.isPost || !isNoticed) ? nil : step
            }
        }
    }

    enum Verdict: Equatable {
        case explained
        /// So many steps at most could be put in order.
        case contradiction(Int)
        /// The search was given up.
        case undecided
    }

    func verdict() -> Verdict {
        var search = OrderSearch(steps)
        return search.run()
    }
}

extension Linearizability {
    /// What had happened when the first answer was given that can't be true. Who had no answer by then is one that never had any.
    private static func beginning(of steps: [Step]) -> [Step] {
        func upTo(_ time: UInt64) -> [Step] {
            steps.filter { $0.began <= time }.compactMap { step in
                guard step.ended ?? .max > time else { return step }
                return step.action == .read
                    ? nil : Step(client: step.client, node: step.node, action: step.action, began: step.began)
            }
        }
        let ends = steps.compactMap(\.ended).sorted()
        var (known, wrong) = (0, ends.count - 1)
        while known < wrong {
            let middle = (known + wrong) / 2
            if case .contradiction = Linearizability(upTo(ends[middle])).verdict() {
                wrong = middle
            } else {
                known = middle + 1
            }
        }
        let found = upTo(ends[wrong])
        if case .contradiction = Linearizability(found).verdict() { return found }
        return steps
    }

    /// Few steps that contradict each other already, for people: others are left out one after the other, reads first, for as long as the rest still does.
    ///
    /// What a read has found is never left out while the read is there, so that nothing is a contradiction that was none.
    static func shortest(of steps: [Step]) -> [Step] {
        var left = beginning(of: steps)
        func leaveOut(_ isPart: (Step) -> Bool) {
            let rest = left.filter { !isPart($0) }
            if rest.count < left.count, case .contradiction = Linearizability(rest).verdict() { left = rest }
        }
        for step in steps where step.action == .read || step.isRefused {
            leaveOut { $0.began == step.began && $0.client == step.client }
        }
        for step in steps where !step.isRefused {
            switch step.action {
            case .post(let number) where !left.contains { $0.found?.type == number }:
                leaveOut { $0.action == step.action }
            case .put(let number), .create(let number), .copy(_, let number):
                let isNoticed = left.contains {
                    $0.found?.body == number || $0.found?.type == number || $0.isPost || $0.isRefused
                }
                guard !isNoticed else { break }
                leaveOut { $0.action == step.action }
            case .delete where !left.contains { $0.found == .absent }:
                leaveOut { $0.began == step.began && $0.client == step.client }
            default: break
            }
        }
        return left
    }
}

extension Array where Element: Equatable {
    fileprivate func count(of element: Element) -> Int { count { $0 == element } }
}
