import Daemon
import LocalNode
import Synchronization

/// Reports for many threads: a bar on a terminal, and otherwise a line on standard error every ten seconds.
package final class TransferProgress: Sendable {
    private struct State {
        var total: (count: Int, bytes: Int64) = (0, 0)
        var count = 0
        var bytes: Int64 = 0
        var start = ContinuousClock.now
    }

    private let state = Mutex(State())
    private let status: StatusLine
    private let listsChanges: Bool

    private static let barWidth = 16

    package init(showsProgress: Bool, listsChanges: Bool) {
        status = StatusLine(isShown: showsProgress)
        self.listsChanges = listsChanges
    }

    /// Starts a phase of `count` objects. With no `bytes`, the bar follows the count.
    func begin(count: Int, bytes: Int64 = 0) {
        status.restart()
        state.withLock { $0 = State(total: (count, bytes)) }
    }

    func advance(count: Int = 0, bytes: Int = 0) {
        state.withLock { state in
            state.count += count
            state.bytes &+= Int64(bytes)
            status.show { Self.bar(state) }
        }
    }

    /// Removes the bar.
    func end() { status.clear() }

    /// Prints a line on standard output.
    func list(_ change: @autoclosure () -> String) {
        guard listsChanges else { return }
        let line = change().escapedForTerminal
        status.above { print(line) }
    }

    /// Prints a line on standard error, after everything that has been listed.
    func note(_ message: String) {
        status.above {
            Terminal.flush()
            Terminal.say(message.escapedForTerminal)
        }
    }

    private static func bar(_ state: State) -> String {
        let (done, total) =
            state.total.bytes > 0 ? (state.bytes, state.total.bytes) : (Int64(state.count), Int64(state.total.count))
        let share = min(max(Double(done) / Double(max(total, 1)), 0), 1)
        let filled = String(repeating: "#", count: Int(share * Double(barWidth))).padded(barWidth)
        let line = "[\(filled)] \(Int(share * 100))%  \(state.count)/\(state.total.count)"
        guard state.bytes > 0 else { return line }
        let milliseconds = max(Int64((.now - state.start) / .milliseconds(1)), 1)
        return "\(line)  \(Terminal.size(state.bytes))  \(Terminal.size(state.bytes / milliseconds &* 1000))/s"
    }
}
