import Glibc
import LocalNode
import Synchronization

/// Reports for many threads: a bar on a terminal, and otherwise a line on standard error every ten seconds.
package final class TransferProgress: Sendable {
    private struct State {
        var total: (count: Int, bytes: Int64) = (0, 0)
        var count = 0
        var bytes: Int64 = 0
        var start = ContinuousClock.now
        var lastShown = ContinuousClock.now
        var visibleBar: String?
    }

    private let state = Mutex(State())
    private let isTerminal = isatty(STDERR_FILENO) == 1
    private let showsProgress: Bool
    private let listsChanges: Bool

    private static let eraseLine = "\r\u{1B}[K"
    private static let barWidth = 16

    package init(showsProgress: Bool, listsChanges: Bool) {
        self.showsProgress = showsProgress
        self.listsChanges = listsChanges
    }

    /// Starts a phase of `count` objects. With no `bytes`, the bar follows the count.
    func begin(count: Int, bytes: Int64 = 0) {
        end()
        state.withLock { $0 = State(total: (count, bytes)) }
    }

    func advance(count: Int = 0, bytes: Int = 0) {
        guard showsProgress else { return }
        state.withLock { state in
            state.count += count
            state.bytes &+= Int64(bytes)
            guard ContinuousClock.now - state.lastShown >= (isTerminal ? .milliseconds(200) : .seconds(10)) else {
                return
            }
            state.lastShown = .now
            let bar = Self.bar(state)
            guard isTerminal else { return Terminal.say(bar) }
            state.visibleBar = bar
            Terminal.say(Self.eraseLine + bar, terminator: "")
        }
    }

    /// Removes the bar.
    func end() {
        state.withLock { if $0.visibleBar.take() != nil { Terminal.say(Self.eraseLine, terminator: "") } }
    }

    /// Prints a line on standard output.
    func list(_ change: @autoclosure () -> String) {
        guard listsChanges else { return }
        let line = change().escapedForTerminal
        aboveBar { print(line) }
    }

    /// Prints a line on standard error, after everything that has been listed.
    func note(_ message: String) {
        aboveBar {
            Terminal.flush()
            Terminal.say(message.escapedForTerminal)
        }
    }

    private func aboveBar(_ write: () -> Void) {
        state.withLock { state in
            guard let bar = state.visibleBar else { return write() }
            Terminal.say(Self.eraseLine, terminator: "")
            write()
            Terminal.say(bar, terminator: "")
        }
    }

    private static func bar(_ state: State) -> String {
        let (done, total) =
            state.total.bytes > 0 ? (state.bytes, state.total.bytes) : (Int64(state.count), Int64(state.total.count))
        let share = min(max(Double(done) / Double(max(total, 1)), 0), 1)
        let filled = String(repeating: "#", count: Int(share * Double(barWidth))).padded(barWidth)
        let line = "[\(filled)] \(Int(share * 100))%  \(state.count)/\(state.total.count)"
        guard state.bytes > 0 else { return line }
        let milliseconds = max(Int64((state.lastShown - state.start) / .milliseconds(1)), 1)
        return "\(line)  \(Terminal.size(state.bytes))  \(Terminal.size(state.bytes / milliseconds &* 1000))/s"
    }
}
