import Logging
import Ring
import Synchronization
import TestDatabases
import Testing

@testable import PlatformKit
@testable import SQL

/// Three steps, `a`, `b` and `c`. Each action leaves a row: `a`, `-a` when that is undone, and the problem at the end.
final class WorkflowsTests: Sendable {
    private let place = TestDatabase()
    private let database: Database
    /// What actions throw before they complete, and after it as `a!`.
    private let errors = Mutex<[String: any Error]>([:])

    /// How often the process is still to die in an action.
    private let crashes = Mutex<[String: Int]>([:])

    private static let away = SQLFailure(kind: .unreachable, message: "away")

    init() throws {
        database = try Database(
            path: place.path, migrations: [Workflows.migration, "CREATE TABLE done (number INTEGER, name TEXT)"])
    }

    /// Those of a new process.
    private func open(_ work: @escaping LongWork = { $1 { true } }) -> Workflows {
        Workflows(database: database, work: work, logger: Logger(label: "test") { _ in SwiftLogNoOpLogHandler() })
    }

    private func action(_ name: String) -> Workflow.Action {
        { [self] attempt in
            if crashes.withLock({ $0[name, default: 0] > 0 }) {
                crashes.withLock { $0[name, default: 0] -= 1 }
                // The next process takes over while this one has recorded nothing, as after a crash.
                try open().resume(make)
                throw Fault.ending
            }
            try attempt.complete { rows in
                try rows.run("INSERT INTO done VALUES ((SELECT count(*) FROM done), ?)", [.text(name)])
                if let error = errors.withLock({ $0[name] }) { throw error }
            }
            if let error = errors.withLock({ $0["\(name)!"] }) { throw error }
        }
    }

    private func make(_ input: JSONValue) -> Workflow {
        let steps = (input.string ?? "").map { Workflow.Step("\($0)", act: action("\($0)"), undo: action("-\($0)")) }
        return Workflow(id: input.text, project: "p", input: input, steps: steps) { try self.action($0)($1) }
    }

    private func done() throws -> String {
        try database.read { try $0.rows("SELECT name FROM done ORDER BY number") }
            .compactMap { $0.text("name") }.joined(separator: " ")
    }

    private func isOver() throws -> Bool { try database.read { try $0.rows("SELECT id FROM workflow") }.isEmpty }

    @Test(arguments: ["a", "a!", "b", "b!", "c", "c!"], [Fault.ending, away] as [any Error])
    func eachStepCountsOnceWhereverItIsInterrupted(place: String, error: any Error) throws {
        errors.withLock { $0 = [place: error] }
        try open().begin { _ in make("abc") }
        #expect(try isOver() == (place == "c!"))
        errors.withLock { $0 = [:] }
        try open().resume(make)
        #expect(try done() == "a b c")
        #expect(try isOver())
    }

    @Test(arguments: ["nowhere", "-c", "-c!", "-b", "-b!", "-a", "-a!", "full", "full!"])
    func whatFailsIsUndoneWhereverThatIsInterrupted(place: String) throws {
        errors.withLock { $0 = ["c": Fault(413, "full"), place: Fault(500, "not now")] }
        let workflows = open()
        try workflows.begin { _ in make("abc") }
        errors.withLock { $0 = [:] }
        try workflows.resume(make)
        #expect(try done() == "a b -c -b -a full")
        #expect(try isOver())
    }

    @Test(arguments: [Fault.ending, away] as [any Error])
    func orderlyInterruptionsAreNotCounted(error: any Error) throws {
        errors.withLock { $0 = ["b": error] }
        try open().begin { _ in make("abc") }
        for _ in 0..<20 { try open().resume(make) }
        errors.withLock { $0 = [:] }
        try open().resume(make)
        #expect(try done() == "a b c")
    }

    @Test(arguments: [
        (["b": 2], "a b c"), (["a": 2, "b": 2], "a b c"), (["b": 99], "a -b -a The server crashed"),
        (["b": 99, "-b": 99], "a -a The server crashed"),
    ])
    func anActionThatKeepsCrashingIsGivenUp(crashesOfActions: [String: Int], result: String) throws {
        crashes.withLock { $0 = crashesOfActions }
        try open().begin { _ in make("abc") }
        #expect(try done().hasPrefix(result))
        #expect(try isOver())
        let left = crashes.withLock { $0 }
        #expect(left == crashesOfActions.mapValues { max(0, $0 - 3) })
    }

    @Test func lastAttemptsAreMadeOneAtATime() throws {
        for input: JSONValue in ["a", "b"] { try open { _, _ in }.begin { _ in make(input) } }
        try database.write { try $0.run("UPDATE workflow SET attempts = ?", [.integer(Workflows.mostAttempts - 1)]) }
        let workflows = open()
        // The first step lets the other workflow try to start while it is running itself.
        let act: Workflow.Action = { [self] attempt in
            try workflows.resume(make)
            try action("first")(attempt)
        }
        try workflows.resume { input in
            let step = Workflow.Step(input.string ?? "", act: act)
            guard try done() == "" else { return make(input) }
            return Workflow(id: input.text, project: "p", input: input, steps: [step]) { _, _ in }
        }
        #expect(try done().hasPrefix("first "))
        #expect(try isOver())
    }

    @Test func clientsAreNotToldOfWhatIsInside() throws {
        errors.withLock { $0 = ["a": SQLFailure(kind: .other, message: "secret")] }
        try open().begin { _ in make("a") }
        #expect(try done() == "-a An unexpected error has ended the work.")
    }

    @Test func whatWaitsForItsTurnIsNotBegunTwice() throws {
        let count = Mutex(0)
        let workflows = open { _, _ in count.withLock { $0 += 1 } }
        try workflows.begin { _ in make("abc") }
        try workflows.resume(make)
        #expect(count.withLock { $0 } == 1)
    }

    @Test func whatIsNotUnderstoodStaysAndHoldsUpNothing() throws {
        for input: JSONValue in ["x", "a"] { try open { _, _ in }.begin { _ in make(input) } }
        #expect(throws: Fault.self) {
            try open().resume { if $0 == "x" { throw Fault(500, "unknown") } else { make($0) } }
        }
        try open().resume(make)
        #expect(try done() == "a x")
    }
}
