import Daemon
import JSON
import Monitoring
import Synchronization

/// A check that is costly or may hang. It runs on a thread of its own, and only while somebody asks for its result.
final class BackgroundCheck: Sendable {
    /// What a run has found.
    struct Result: StoredValue {
        let findings: [Finding]
        let isComplete: Bool
    }

    private struct State {
        var result: Result?
        var startedAt: ContinuousClock.Instant?
        var isRunning = false
    }

    private let name: String
    private let interval: Duration
    private let examine: @Sendable () throws -> [Finding]
    private let state = Mutex(State())

    private static let timeout = Duration.seconds(300)

    init(_ name: String, every interval: Duration, examine: @escaping @Sendable () throws -> [Finding]) {
        self.name = name
        self.interval = interval
        self.examine = examine
    }

    /// Starts a run if one is due, and never blocks. `nil` while there is no recent result.
    func latest() -> Result? {
        state.withLock { state in
            let age = state.startedAt?.duration(to: .now) ?? interval
            if state.isRunning { return age > Self.timeout ? failure("it does not end") : state.result }
            guard age >= interval else { return state.result }
            if age > interval + Self.timeout { state.result = nil }
            do { try ServiceThread(named: "alert check") { [self] in run() }.detach() } catch {
                return failure("\(error)")
            }
            state.startedAt = .now
            state.isRunning = true
            return state.result
        }
    }

    private func run() {
        let result: Result
        do { result = Result(findings: try examine(), isComplete: true) } catch { result = failure("\(error)") }
        state.withLock { state in
            state.result = result
            state.isRunning = false
        }
    }

    private func failure(_ reason: String) -> Result {
        let finding = Finding.problem(
            "check-failed", "The health check \(name) has failed", fix: "Run `ringfort doctor`.")
        return Result(findings: [finding.because(reason).about([name])], isComplete: false)
    }
}
