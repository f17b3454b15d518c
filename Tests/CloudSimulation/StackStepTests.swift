import JSON
import PlatformKit
import TestRun
import Testing

@testable import Orchestration
@testable import SQL

/// One operation on a stack.
struct StackScenario: Sendable, CustomTestStringConvertible {
    let testDescription: String
    /// `nil` for a creation.
    var before: StackDesign? = StackDesign()
    /// `nil` for a deletion.
    let after: StackDesign?
    var rollsBack = true
    /// The state in which it ends unless a fault is injected.
    var state = "UPDATE_COMPLETE"
    /// The resources that have another id then.
    var replaced: Set<String> = []
    /// The checkpoint that `make test` fails. The long form fails each.
    var quickFailure: String?

    private static let replacement = StackDesign(userData: "second", volumeHasImage: true, portIsOnOtherNetwork: true)

    static let all = [
        StackScenario(testDescription: "create", before: nil, after: StackDesign(), state: "CREATE_COMPLETE"),
        StackScenario(testDescription: "in place", after: StackDesign(label: "second", volumeSize: 2, flavor: "2")),
        StackScenario(testDescription: "rebuild", after: StackDesign(userData: "second", rebuilds: true)),
        StackScenario(
            testDescription: "new server", after: StackDesign(userData: "second"), replaced: ["server"],
            quickFailure: "stack UPDATE after POST v2.1/servers #0"),
        StackScenario(
            testDescription: "new volume", before: StackDesign(spareVolumes: 1),
            after: StackDesign(spareVolumes: 1, volumeHasImage: true), replaced: ["volume", "attachment", "0"]),
        StackScenario(testDescription: "new port", after: StackDesign(portIsOnOtherNetwork: true), replaced: ["port"]),
        StackScenario(
            testDescription: "rollback", after: replacement.with { $0.fails = true }, state: "ROLLBACK_COMPLETE"),
        StackScenario(
            testDescription: "no rollback", after: replacement.with { $0.fails = true }, rollsBack: false,
            state: "UPDATE_FAILED", replaced: ["server", "volume", "attachment", "port"]),
        StackScenario(testDescription: "delete", after: nil, state: "DELETE_COMPLETE"),
    ]
}

/// Fails, crashes and repeats every request that a stack's operation makes of another service.
struct StackStepTests {
    private enum Interruption: CaseIterable {
        /// The process is killed, and a new one takes over.
        case crash
        /// The database is unreachable for a moment, so the same process starts again from the records.
        case outage
        /// The response is lost, so the same operation tries again.
        case unavailable
    }

    /// Runs a scenario once, and returns its checkpoints in the order in which they were reached.
    ///
    /// The one at `failing` fails. Each later one, or each if none fails, is interrupted once after it has acted.
    @discardableResult
    private func trial(
        _ scenario: StackScenario, _ owner: StackOwner, _ interruption: Interruption?, failing: String? = nil
    ) throws -> [String] {
        let cloud = owner.cloud
        var original: [String: String] = [:]
        if let before = scenario.before {
            try owner.create(before)
            try #require(try owner.finish().state == "CREATE_COMPLETE")
            original = try owner.physicalIDs()
        }
        var points: [String] = []
        var interrupted: Set<String> = []
        cloud.inject = { point, node in
            guard point.kind.hasPrefix("stack "), let step = point.step else { return }
            try owner.observe()
            let words = step.split(separator: "/").map { UUIDText.isOne(String($0)) ? "ID" : String($0) }
            let name = "\(point.kind) \(point.hasActed ? "after" : "before") \(words.joined(separator: "/")) #"
            points.append("\(name)\(points.count { $0.hasPrefix(name) })")
            if points.last == failing { throw Fault(500, "Injected.") }
            guard let interruption, point.hasActed, failing.map(points.contains) ?? true else { return }
            // The same request counts anew once the stack has made progress.
            let events = try owner.stacks.read { try $0.rows("SELECT 1 FROM event WHERE status = 'IN_PROGRESS'").count }
            guard interrupted.insert("\(point.operation) \(step) \(events)").inserted else { return }
            switch interruption {
            case .outage: throw SQLFailure(kind: .unreachable, message: "injected")
            case .unavailable: throw Fault(503, "Injected.")
            case .crash:
                try node.kill()
                try node.start()
                throw Fault.ending
            }
        }
        switch (scenario.before, scenario.after) {
        case (_, nil): try owner.delete()
        case (nil, let design?): try owner.create(design, rollsBack: scenario.rollsBack)
        case (_?, let design?): try owner.update(to: design, rollsBack: scenario.rollsBack)
        }
        let stack = try owner.finish()
        cloud.inject = { _, _ in }
        let cause = "\(interruption.map { "\($0)" } ?? "undisturbed"), failing \(failing ?? "nothing")"
        let context: Comment = "\(cause): \(stack.state), \(stack.reason)"
        #expect(!stack.reason.hasSuffix("timed out"), context)
        if failing == nil {
            #expect(stack.state == scenario.state, context)
            let replaced = try owner.physicalIDs().filter { original[$0.key] ?? $0.value != $0.value }
            #expect(Set(replaced.keys) == scenario.replaced, context)
        }
        try checkRecovery(from: stack, scenario, owner, original: original, context)
        let leaks = try owner.leaks()
        try #require(leaks == [], context)
        return points
    }

    /// After a failure, the old template brings back the old resources. If the cleanup has begun, the new one finishes it.
    private func checkRecovery(
        from stack: Stack, _ scenario: StackScenario, _ owner: StackOwner, original: [String: String],
        _ context: Comment
    ) throws {
        guard let after = scenario.after, scenario.before != nil || stack.action == .create else { return }
        let returns = scenario.before != nil && stack.cleanup == nil && stack.state != "UPDATE_COMPLETE"
        if stack.status == .failed {
            // Neither a volume nor a server's disk can shrink.
            let before = scenario.before?.with { design in
                design.volumeSize = after.volumeSize
                design.flavor = after.flavor
            }
            try owner.update(to: returns ? before ?? after : after)
            let repaired = try owner.finish()
            #expect(repaired.state == "UPDATE_COMPLETE", "\(context.rawValue); then \(repaired.reason)")
        }
        let ids = try owner.physicalIDs()
        if returns { #expect(ids == original, context) }
        let differences = try owner.differences()
        #expect(differences == [], context)
    }

    @Test(arguments: SimulatedCloud.chosen(StackScenario.all))
    func aStackSurvivesAFaultAtEachStep(_ scenario: StackScenario) throws {
        let owner = try StackOwner(seed: TestRun.seed)
        defer { owner.stacks.close() }
        var failures = scenario.quickFailure.map { [$0] } ?? []
        if TestRun.isFull { failures = try trial(scenario, owner, nil).filter { !$0.contains(" finish ") } }
        for interruption in TestRun.isFull ? Interruption.allCases : [.crash] {
            try trial(scenario, owner, interruption)
        }
        for point in failures {
            // A request that fails after it has acted leaves more to undo, so what follows is interrupted too.
            let interruption: Interruption? = point.contains(" after ") ? (TestRun.isFull ? .crash : .outage) : nil
            let reached = try trial(scenario, owner, interruption, failing: point)
            // How often a request is refused depends on timing, as when a poll repeats a detachment that is still queued.
            let wasAccepted = failures.contains(point.replacing(" before ", with: " after "))
            if wasAccepted { #expect(reached.contains(point), "\(point) was not reached") }
        }
        let objects = try owner.cloud.leakedObjects(deleting: owner.tenant.image)
        #expect(objects == [])
    }
}
