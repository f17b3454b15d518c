import PlatformKit
import TestRun
import Testing

@testable import SQL

/// Interrupts each step and undo once after it has acted. The one at `failing` fails instead.
final class StepFaults {
    enum Interruption: CaseIterable {
        /// The process is killed, and a new one takes over.
        case crash
        /// The database is unreachable for a moment, so the same process repeats the step.
        case outage
        /// A crash, after which the operations are stored as release 0.9 would have left them.
        case upgrade
    }

    private let interruption: Interruption
    private let failing: String?
    private var seen: Set<String> = []
    private var points: [String] = []
    private var undone: [String] = []

    init(_ interruption: Interruption, failing: String? = nil) {
        self.interruption = interruption
        self.failing = failing
    }

    var comment: Comment { "\(interruption), failing \(failing ?? "nothing")" }

    /// Runs a trial without a failure, and then one with a failure at each of the steps that it has reached.
    static func everywhere(in kind: String, _ trial: (StepFaults) throws -> Void) throws {
        @discardableResult
        func run(_ faults: StepFaults) throws -> [String] {
            try trial(faults)
            #expect(faults.failing.map(faults.points.contains) ?? faults.undone.isEmpty, faults.comment)
            return faults.points
        }
        let points = try run(StepFaults(TestRun.isFull ? .crash : .upgrade))
        #expect(points.contains { $0.hasPrefix("\(kind) ") })
        if TestRun.isFull { try run(StepFaults(.upgrade)) }
        // A step that fails after it has acted leaves more to undo than one that fails before.
        let afterActing = points.filter { $0.contains(" after ") }
        // `make test` has time for every third one, counted from the last, which has the most to undo.
        let some = stride(from: afterActing.count - 1, through: 0, by: -3).map { afterActing[$0] }
        for point in TestRun.isFull ? points : some {
            for interruption in TestRun.isFull ? Interruption.allCases : [.outage] {
                try run(StepFaults(interruption, failing: point))
            }
        }
    }

    func inject(_ point: Checkpoint, _ node: SimulatedNode) throws {
        let name = "\(point.kind) \(point.hasActed ? "after" : "before") \(point.step ?? "fail")"
        guard seen.insert("\(point.operation) \(name) \(point.isUndoing)").inserted else { return }
        if point.isUndoing { undone.append(name) } else if !points.contains(name) { points.append(name) }
        if name == failing, !point.isUndoing { throw Fault(500, "Injected.") }
        guard point.hasActed else { return }
        guard interruption != .outage else { throw SQLFailure(kind: .unreachable, message: "injected") }
        if interruption == .upgrade { try node.storeOperationsAsReleased() }
        try node.kill()
        try node.start()
        throw Fault.ending
    }
}
