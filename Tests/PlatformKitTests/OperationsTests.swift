import JSON
import Logging
import Synchronization
import TestDatabases
import TestWorld
import Testing

@testable import PlatformKit
@testable import SQL

/// An input such as `abc` has the steps `a`, `b` and `c`. Each action leaves a row: `a`, `-a` when that is undone, and
/// the problem at the end. Step `s` is skipped if it fails, and `r` retried.
final class OperationsTests: Sendable {
    private let place = TestDatabase()
    private let time = SimulatedTime()
    private let database: Database
    /// What actions throw instead of completing.
    private let errors = Mutex<[String: any Error]>([:])
    /// How often the process is still to die in an action.
    private let crashes = Mutex<[String: Int]>([:])
    private let attempts = Mutex<[String: Int]>([:])
    private let hasHappened = Mutex(false)

    private static let outage = SQLFailure(kind: .unreachable, message: "unreachable")
    private static let signal = Signal(.port, "p")
    private static let wait = Wait(for: "the port", until: signal).limited(to: .seconds(300), else: .conflict("late"))

    init() throws {
        database = try Database(
            path: place.path,
            migrations: [
                Operations.migration, Operations.waitsMigration, Leases.migration,
                "CREATE TABLE done (number INTEGER, name TEXT)",
            ])
    }

    deinit { time.clear() }

    /// The engine of a new process. It runs work on the calling thread.
    private func open(_ node: String = "a", _ work: @escaping LongWork = { $1 { true } }) throws -> Operations {
        let world = SimulatedProcess(time).makeWorld()
        return Operations(
            database: database, leases: try Leases(database: database, node: node, world: world), world: world,
            work: work, logger: Logger(label: "test") { _ in SwiftLogNoOpLogHandler() })
    }

    private func action(_ name: String) -> Step.Action {
        { [unowned self] attempt in
            attempts.withLock { $0[name, default: 0] += 1 }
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
        }
    }

    private func make(_ input: JSONValue) -> OperationPlan {
        let steps = (input.string ?? "").map { name in
            var step = Step("\(name)", act: action("\(name)"), undo: action("-\(name)"))
            step.onFailure = name == "s" ? .skip : name == "r" ? .retry : .undo
            return step
        }
        var plan = OperationPlan(id: input.text, queue: "p", input: input, steps: steps) { [unowned self] in
            try action($0)($1)
        }
        plan.hasHappened = { [unowned self] _ in hasHappened.withLock { $0 } }
        return plan
    }

    private func done() throws -> String {
        try database.read { try $0.rows("SELECT name FROM done ORDER BY number") }
            .compactMap { $0.text("name") }.joined(separator: " ")
    }

    private func isOver() throws -> Bool {
        try database.read { try $0.rows("SELECT id FROM workflow UNION SELECT name FROM lease WHERE name <> ''") }
            .isEmpty
    }

    private func fail(_ failures: [String: any Error]) { errors.withLock { $0 = failures } }

    /// Lets time pass while a node resumes operations.
    private func pass(seconds: Int, every interval: Int = 10, on engine: Operations) throws {
        for _ in 0..<seconds / interval {
            time.run(upTo: .seconds(interval))
            try engine.resume(make)
        }
    }

    @Test(arguments: ["a", "b", "c"], [Fault.ending, outage] as [any Error])
    func eachStepCountsOnceWhereverItIsInterrupted(place: String, error: any Error) throws {
        fail([place: error])
        try open().begin { _ in make("abc") }
        for _ in 0..<5 { try open().resume(make) }
        #expect(try !isOver())
        fail([:])
        try open().resume(make)
        #expect(try done() == "a b c")
        #expect(try isOver())
    }

    @Test(arguments: ["nowhere", "-c", "-b", "-a", "full"])
    func whatFailsIsUndoneWhereverThatIsInterrupted(place: String) throws {
        fail(["c": Fault(413, "full"), place: Fault(500, "not now")])
        let engine = try open()
        try engine.begin { _ in make("abc") }
        fail([:])
        try engine.resume(make)
        #expect(try done() == "a b -c -b -a full")
        #expect(try isOver())
    }

    @Test func afterThePointOfNoReturnAFailureUndoesNothing() throws {
        fail(["s": Fault(500, "no"), "r": Fault(500, "no")])
        let engine = try open()
        try engine.begin { _ in make("asr") }
        #expect(try done() == "a")
        fail([:])
        try engine.resume(make)
        #expect(try done() == "a r")
    }

    @Test func aStepThatKeepsFailingIsRetriedLessAndLessOften() throws {
        fail(["r": Fault(500, "no")])
        let engine = try open()
        try engine.begin { _ in make("ar") }
        try pass(seconds: 600, every: 1, on: engine)
        #expect((40...80).contains(attempts.withLock { $0["r"] } ?? 0))
        fail([:])
        try pass(seconds: 17, every: 1, on: engine)
        #expect(try done() == "a r")
    }

    @Test func aCancellationUndoesEvenAnOptionalStep() throws {
        fail(["s": Fault.cancelled])
        try open().begin { _ in make("as") }
        #expect(try done() == "a -s -a The operation was cancelled.")
    }

    @Test(arguments: [
        (["b": 2], "a b s"), (["a": 2, "b": 2], "a b s"), (["b": 99], "a -b -a The server crashed"),
        (["b": 99, "-b": 99], "a -a The server crashed"), (["s": 99], "a b"),
    ])
    func anActionThatKeepsCrashingIsGivenUp(crashesOfActions: [String: Int], result: String) throws {
        crashes.withLock { $0 = crashesOfActions }
        try open().begin { _ in make("abs") }
        #expect(try done().hasPrefix(result) && done().contains("-") == result.contains("-"))
        #expect(try isOver())
        let left = crashes.withLock { $0 }
        #expect(left == crashesOfActions.mapValues { max(0, $0 - 3) })
    }

    @Test func lastAttemptsAreMadeOneAtATime() throws {
        for input: JSONValue in ["a", "b"] { try open("a") { _, _ in }.begin { _ in make(input) } }
        try database.write { try $0.run("UPDATE workflow SET attempts = ?", [.integer(OperationRun.maxAttempts - 1)]) }
        let engine = try open()
        // The first step lets the other operation try to start while it is running itself.
        let step = Step("a") { [self] attempt in
            try engine.resume(make)
            try action("first")(attempt)
        }
        try engine.resume { input in
            input == "a"
                ? OperationPlan(id: input.text, queue: "p", input: input, steps: [step]) { _, _ in } : make(input)
        }
        #expect(try done() == "first b")
    }

    @Test func aWaitingOperationWritesNothingAndASignalOnAnyNodeContinuesIt() throws {
        fail(["b": Self.wait])
        let (first, second) = (try open("a"), try open("b"))
        second.listen(to: [.port]) { [unowned self] in make($0) }
        defer { second.close() }
        try first.begin { _ in make("abc") }
        let revision = database.revision
        try pass(seconds: 100, on: first)
        try pass(seconds: 100, on: second)
        #expect(attempts.withLock { $0["b"] } == 1)
        // On PostgreSQL the notices of earlier writes can still be arriving.
        #expect(database.revision == revision || TestDatabase.server != nil)
        fail([:])
        second.world.signals.raise(Signal(.port, "other"))
        #expect(try done() == "a")
        second.world.signals.raise(Self.signal)
        #expect(try done() == "a b c")
    }

    @Test func theSweepFindsALostSignal() throws {
        fail(["a": Self.wait])
        try open("a").begin { _ in make("a") }
        fail([:])
        hasHappened.withLock { $0 = true }
        try open("b").resume(make)
        #expect(try done() == "a")
    }

    @Test func aDeadlineSurvivesARestartAndFailsTheStepWithItsCause() throws {
        fail(["a": Self.wait])
        try open().begin { _ in make("a") }
        try pass(seconds: 290, on: open())
        #expect(try !isOver())
        try pass(seconds: 10, on: open())
        #expect(try done() == "-a late")
    }

    @Test func timeWithoutAnyNodeCountsAgainstNoDeadline() throws {
        fail(["a": Self.wait])
        try open().begin { _ in make("a") }
        try pass(seconds: 3600, every: 3600, on: open())
        #expect(try !isOver())
        try pass(seconds: 300, on: open())
        #expect(try done() == "-a late")
    }

    @Test(arguments: [(200, "a b"), (310, "a -b -a down")])
    func anOutageIsWaitedOutForFiveMinutes(seconds: Int, result: String) throws {
        fail(["b": Fault(503, "down")])
        let engine = try open()
        try engine.begin { _ in make("ab") }
        try pass(seconds: seconds, on: engine)
        #expect(attempts.withLock { $0["b", default: 0] } < 30)
        fail([:])
        try pass(seconds: 20, on: engine)
        #expect(try done() == result)
    }

    /// A host reports an outage only when its command has ended.
    @Test func anOutageCountsOnBetweenWaitsForASignal() throws {
        hasHappened.withLock { $0 = true }
        let step = Step("a") { [self] _ in
            let count = attempts.withLock { attempts in
                attempts["a", default: 0] += 1
                return attempts["a", default: 0]
            }
            throw count % 2 == 0 ? Fault(503, "down") as any Error : Wait(for: "the host", until: Self.signal)
        }
        try open().begin { _ in
            OperationPlan(id: "1", queue: "p", input: .null, steps: [step]) { [self] in try action($0)($1) }
        }
        time.run(upTo: .seconds(320))
        #expect(try done() == "down")
    }

    @Test func theWaitForAThreadCountsAgainstADeadline() throws {
        fail(["a": Wait(for: "a guest").limited(to: .seconds(100), else: .conflict("late"))])
        let engine = try open("a") { [time] _, work in time.schedule(after: .seconds(40)) { work { true } } }
        try engine.begin { _ in make("a") }
        time.run(upTo: .seconds(300))
        #expect(try done() == "-a late")
    }

    @Test func aClockThatIsSetBackHoldsUpNoRetry() throws {
        fail(["a": Wait(for: "a guest")])
        try open().begin { _ in make("a") }
        try database.write { try $0.run("UPDATE workflow SET wake_at = wake_at + 3600000000") }
        fail([:])
        try open().resume(make)
        #expect(try done() == "a")
    }

    @Test func aNodeThatHasLostItsLeaseRecordsNothing() throws {
        let second = try open("b")
        let step = Step("a") { [self] attempt in
            try database.write { try $0.run("UPDATE lease SET expires_at = 0") }
            try second.resume(make)
            try action("stale")(attempt)
        }
        try open("a").begin { _ in OperationPlan(id: "\"a\"", queue: "p", input: "a", steps: [step]) { _, _ in } }
        #expect(try done() == "a")
    }

    @Test func clientsAreNotToldOfWhatIsInside() throws {
        fail(["a": SQLFailure(kind: .other, message: "secret")])
        try open().begin { _ in make("a") }
        #expect(try done() == "-a An unexpected error has ended the work.")
    }

    @Test func whatWaitsForItsTurnIsNotBegunTwice() throws {
        let count = Mutex(0)
        let engine = try open("a") { _, _ in count.withLock { $0 += 1 } }
        try engine.begin { _ in make("abc") }
        try engine.resume(make)
        #expect(count.withLock { $0 } == 1)
    }

    @Test func whatIsNotUnderstoodStaysAndHoldsUpNothing() throws {
        for input: JSONValue in ["x", "a"] { try open("a") { _, _ in }.begin { _ in make(input) } }
        #expect(throws: Fault.self) {
            try open().resume { if $0 == "x" { throw Fault(500, "unknown") } else { make($0) } }
        }
        try open().resume(make)
        #expect(try done() == "a x")
    }

    @Test func anInputIsOneFlatObjectWithAVersion() throws {
        struct Header: StoredValue { let serverID: String }
        struct Example: Operation {
            static let kind = "example"
            let header: Header
            let size: Int
        }
        let input = Example(header: Header(serverID: "s"), size: 2).input
        #expect(input == ["version": 2, "kind": "example", "server_id": "s", "size": 2])
        let released: JSONValue = ["kind": "example", "server_id": "s", "size": 2, "rotation": 0]
        #expect(try Example.read(released).input == input)
        #expect(try OperationInput.type(of: released, among: ["other", "example"]) { $0 } == "example")
        #expect(throws: Fault.self) {
            try OperationInput.type(of: ["version": 3, "kind": "example"], among: ["example"]) { $0 }
        }
        let size = #expect(throws: InvalidValue.self) { try Example.read(["server_id": "s", "size": "2"]) }
        #expect(size?.description == "'example.size' is not of type 'integer'")
        let version = #expect(throws: InvalidValue.self) {
            try OperationInput.type(of: ["version": "3", "kind": "example"], among: ["example"]) { $0 }
        }
        #expect(version?.description == "'version' is not of type 'integer'")
    }
}
