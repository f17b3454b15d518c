import TestRun
import Testing

@testable import Simulation

/// The search leaves out most orders, and none that matters.
struct OrderSearchTests {
    private func verdict(_ steps: [Step]) -> Linearizability.Verdict {
        var search = OrderSearch(steps)
        return search.run()
    }

    /// By trying every order.
    private func hasOrder(_ steps: [Step], from register: Register = .absent) -> Bool {
        guard let horizon = steps.map(\.deadline).min(), horizon != .max else { return true }
        return steps.indices.contains { index in
            var rest = steps
            let step = rest.remove(at: index)
            return step.began <= horizon && register.applying(step).map { hasOrder(rest, from: $0) } ?? false
        }
    }

    private func anyStep(using random: inout SeededGenerator) -> Step {
        func number(_ range: ClosedRange<Int>) -> Int { Int.random(in: range, using: &random) }
        let began = UInt64(number(0...12))
        var step = Step(client: 0, action: .read, began: began, ended: began + UInt64(number(0...4)))
        switch number(0...8) {
        case 0, 1: step.action = .put(number(1...3))
        case 2: step.action = .delete
        case 3: step.action = .copy(body: number(1...3), type: number(4...5))
        case 4: step.action = .post(number(4...5))
        case 5: step.action = .create(number(1...3))
        default:
            let body = number(0...2)
            step.found = Register(body: body, type: body != 0 && number(0...2) == 0 ? 4 : 0)
            return step
        }
        switch number(0...4) {
        case 0, 1: step.ended = nil
        case 2: (step.latest, step.ended) = (step.ended, nil)
        case 3 where step.isPost: step.found = .absent
        case 3 where step.isCreate: step.isRefused = true
        default: break
        }
        return step
    }

    @Test func itFindsWhatTryingEveryOrderFinds() {
        let seed = TestRun.seed
        var random = SeededGenerator(seed: seed)
        var explained = 0
        for _ in 0..<10_000 {
            let steps = (0..<Int.random(in: 2...8, using: &random)).map { _ in anyStep(using: &random) }
            let (expected, found) = (hasOrder(steps), verdict(steps))
            #expect(found != .undecided && (found == .explained) == expected, "seed \(seed): \(steps)")
            if expected { explained += 1 }
        }
        #expect(2_000...8_000 ~= explained, "seed \(seed)")
    }

    @Test func aLostWriteIsFoundBehindManyOfUnknownOutcome() {
        let unknown = (0..<60).map { Step(client: 0, action: $0 % 2 == 0 ? .put(100 + $0) : .delete, began: 0) }
        var steps = unknown
        for number in 1...30 {
            let time = UInt64(10 * number)
            steps.append(Step(client: 1, action: .put(number), began: time, ended: time + 1))
            steps.append(Step(client: 1, action: .post(200 + number), began: time + 2, ended: time + 3))
            steps.append(Step(client: 1, action: .read, began: time + 4, ended: time + 5, found: .absent))
        }
        #expect(verdict(steps) == .explained)
        steps.append(Step(client: 1, action: .read, began: 400, ended: 401, found: Register(body: 7)))
        guard case .contradiction = verdict(steps) else {
            Issue.record("body 7 was long gone: \(verdict(steps))")
            return
        }
    }
}
