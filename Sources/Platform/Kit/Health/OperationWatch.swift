import JSON
import SQL
import Synchronization

extension Operations {
    /// Reports operations that are stuck. `service` is its name in messages and metrics, such as `compute`.
    package func healthCheck(of service: String) -> HealthCheck {
        HealthCheck("\(service)-operations", every: .seconds(10)) { [self] outcome in
            let rows = try database.read { try $0.rows("SELECT id, step, problem FROM workflow") }
            let positions = rows.compactMap { row -> OperationWatch.Position? in
                guard let id = row.text("id") else { return nil }
                return OperationWatch.Position(id: id, step: row.text("step"), isUndoing: row.text("problem") != nil)
            }
            outcome.gauges[.operations] = Double(positions.count)
            outcome.findings = try watch.findings(for: positions, of: service, now: .now, subject: subject)
        }
    }

    /// The resource that an operation is about, such as `server ID`. An input can be large, so few are read.
    private func subject(of id: String) throws -> String? {
        let row = try database.read { try $0.row("SELECT input FROM workflow WHERE id = ?", [.text(id)]) }
        guard let text = row?.text("input"), let input = try? JSONValue(parsing: Array(text.utf8)) else { return nil }
        for kind in ["server", "instance", "resource", "image"] {
            if let id = input[kind]?.string ?? input["\(kind)_id"]?.string { return "\(kind) \(id)" }
        }
        return nil
    }
}

/// Remembers for how long each operation has been at its step, as far as this process has seen.
final class OperationWatch: Sendable {
    typealias Instant = ContinuousClock.Instant

    struct Position: Equatable {
        let id: String
        /// `nil` when all steps are undone.
        let step: String?
        let isUndoing: Bool
    }

    /// Why the last attempt on this node did not end its step.
    enum Obstacle {
        case waiting(String)
        case failing(String)
    }

    private struct Entry {
        var position: Position?
        var since: Instant
        var obstacle: Obstacle?
        var failingSince: Instant?
    }

    private static let maxFailureTime = Duration.seconds(60)
    /// Copying a large image or volume is one step, so time alone says little at first.
    private static let slowTime = Duration.seconds(15 * 60)
    private static let stuckTime = Duration.seconds(6 * 3600)
    private static let maxFindings = 10

    private let entries = Mutex<[String: Entry]>([:])

    /// - Parameter obstacle: `nil` when a step has ended.
    func note(_ obstacle: Obstacle?, of id: String, now: Instant = .now) {
        entries.withLock { entries in
            guard let obstacle else { return entries[id] = nil }
            var entry = entries[id] ?? Entry(since: now)
            entry.obstacle = obstacle
            if case .failing = obstacle {
                entry.failingSince = entry.failingSince ?? now
            } else {
                entry.failingSince = nil
            }
            entries[id] = entry
        }
    }

    /// `positions` are those of all operations; others are forgotten. Problems come first, and then the oldest.
    func findings(
        for positions: [Position], of service: String, now: Instant, subject: (_ id: String) throws -> String?
    ) rethrows -> [Finding] {
        let current = entries.withLock { entries in
            let current = positions.map { position in
                let known = entries[position.id].flatMap { $0.position ?? position == position ? $0 : nil }
                var entry = known ?? Entry(since: now)
                entry.position = position
                return (position: position, entry: entry)
            }
            entries = Dictionary(current.map { ($0.position.id, $0.entry) }) { first, _ in first }
            return current
        }.sorted { $0.entry.since < $1.entry.since }
        func isStuck(_ entry: Entry) -> Bool {
            now - entry.since > Self.stuckTime || now - (entry.failingSince ?? now) > Self.maxFailureTime
        }
        let slow = current.filter { !isStuck($0.entry) && now - $0.entry.since > Self.slowTime }
        return try (current.filter { isStuck($0.entry) } + slow).prefix(Self.maxFindings).map { position, entry in
            let owner = try subject(position.id).map { " on \($0)" } ?? ""
            let place = position.step.map { "\(position.isUndoing ? "undoing" : "at") its step \($0)" } ?? "cleaning up"
            let minutes = (now - entry.since).components.seconds / 60
            let message = "The \(service) operation \(position.id)\(owner) has been \(place) for \(minutes) min"
            let fix = "Fix the other findings, and search the log for \(position.id). The operation goes on by itself."
            let finding: Finding =
                isStuck(entry)
                ? .problem("operation-stuck", message, fix: fix).about([position.id])
                : .note("operation-slow", message, fix: fix)
            switch entry.obstacle {
            case .waiting(let reason): return finding.because("it waits for \(reason)")
            case .failing(let reason): return finding.because(reason)
            case nil: return finding.because("the step has not ended")
            }
        }
    }
}
