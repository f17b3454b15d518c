import JSON
import SQL

/// Where an operation stands. It has this row until it is over, and the row alone says what comes next.
struct OperationRow: Sendable {
    let id: String
    /// What is done or undone next; `nil` when all steps are undone.
    var step: String?
    /// How often that has begun without returning or throwing. Only a crash or a kill leaves it raised.
    var attempts: Int64
    /// Why the operation is being undone.
    var problem: String?
    var signal: Signal?
    /// When the step runs again even without its signal, in microseconds since 1970. While it runs, when it began.
    var wakeAt: Int64?
    var timers: [String: Int64] = [:]

    static let columns = "id, step, attempts, problem, signal, wake_at, timers"

    init(_ row: SQLRow) {
        id = row.text("id") ?? ""
        step = row.text("step")
        attempts = row.integer("attempts") ?? 0
        problem = row.text("problem")
        signal = row.text("signal").flatMap { Signal(text: $0) }
        wakeAt = row.integer("wake_at")
        let stored = row.text("timers").flatMap { try? JSONValue(parsing: Array($0.utf8)).members }
        for member in stored ?? [] { timers[member.name] = member.value.integer.map { Int64($0) } }
    }

    static func find(_ id: String, in rows: SQLConnection) throws -> OperationRow? {
        try rows.row("SELECT \(columns) FROM workflow WHERE id = ?", [.text(id)]).map { OperationRow($0) }
    }

    static func insert(_ plan: OperationPlan, at step: Step, in rows: SQLConnection) throws {
        try rows.run(
            "INSERT INTO workflow (id, input, step, attempts) VALUES (?, ?, ?, 0)",
            [.text(plan.id), .text(plan.input.text), .text(step.name)])
    }

    func isDue(at now: Int64) -> Bool {
        guard let wakeAt else { return signal == nil }
        // A retry is that far away only if the clock has been set back.
        return wakeAt <= now || signal == nil && wakeAt - now > 2 * Wait.maxPause.microseconds
    }

    /// The row as the first attempt at another step begins.
    func moved(to step: String?, at now: Int64) -> OperationRow {
        var row = self
        row.step = step
        row.attempts = 1
        row.wakeAt = now
        row.timers = [:]
        return row
    }

    /// Puts off a step that has failed and must be retried, by an eighth of the time that it has been failing.
    mutating func backOff(at now: Int64) {
        let since = timers["failing"] ?? now
        timers["failing"] = since
        wakeAt = now + min(max(0, now - since) / 8, Wait.maxPause.microseconds)
    }

    func update(in rows: SQLConnection) throws {
        let members = timers.sorted { $0.key < $1.key }.map { JSONMember($0.key, $0.value.stored) }
        try rows.run(
            "UPDATE workflow SET step = ?, attempts = ?, problem = ?, signal = ?, wake_at = ?, timers = ? WHERE id = ?",
            [
                SQLValue(step), .integer(attempts), SQLValue(problem), SQLValue(signal?.text),
                wakeAt.map { .integer($0) } ?? .null, members.isEmpty ? .null : .text(JSONValue.object(members).text),
                .text(id),
            ])
    }

    func delete(in rows: SQLConnection) throws { try rows.run("DELETE FROM workflow WHERE id = ?", [.text(id)]) }
}
