import Daemon
import LocalNode
import Synchronization

/// Shows how far an import is: in one line on a terminal, and otherwise every ten seconds on standard error.
package final class ImportProgress: Sendable {
    private struct State {
        var title = ""
        var keys = 0
        var bytes: Int64 = 0
        var total: Int64?
        var start = ContinuousClock.now
    }

    private let state = Mutex(State())
    private let status: StatusLine

    package init(isQuiet: Bool) { status = StatusLine(isShown: !isQuiet) }

    /// Starts to count anew.
    ///
    /// - Parameter total: the bytes that are to be copied, if that is known.
    package func begin(_ title: String, total: Int64? = nil) {
        status.restart()
        state.withLock { $0 = State(title: title.escapedForTerminal, total: total) }
    }

    func advance(keys: Int = 0, bytes: Int = 0) {
        state.withLock { state in
            state.keys += keys
            state.bytes &+= Int64(bytes)
            status.show {
                let line = "\(state.title): \(state.keys) keys"
                guard state.bytes > 0 else { return line }
                let rate = Double(state.bytes) / ((.now - state.start) / .seconds(1))
                let total = state.total.map { " of \(Terminal.size(max($0, state.bytes)))" } ?? ""
                return "\(line), \(Terminal.size(state.bytes))\(total) copied, \(Terminal.size(Int64(rate)))/s"
            }
        }
    }

    /// Removes the line.
    package func end() { status.clear() }

    /// Prints a line on standard error.
    package func say(_ text: String) {
        status.clear()
        status.say(text.escapedForTerminal)
    }
}
