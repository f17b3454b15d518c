import Glibc
import Synchronization

/// A command's progress on standard error. A terminal shows it in place; a file or pipe gets a line now and then.
package final class StatusLine: Sendable {
    private struct State {
        var due: ContinuousClock.Instant
        /// What the terminal shows now.
        var visible: String?
    }

    private let isShown: Bool
    private let isTerminal: Bool
    private let interval: Duration
    private let delay: Duration
    private let descriptor: Int32
    private let state: Mutex<State>

    private static let eraseLine = "\r\u{1B}[K"

    /// - Parameters:
    ///   - isShown: if false, only messages are printed.
    ///   - logInterval: the time between two lines where there is no terminal.
    ///   - startsAtOnce: whether even short work shows a line.
    package init(
        isShown: Bool = true, logInterval: Duration = .seconds(10), startsAtOnce: Bool = false,
        descriptor: Int32 = STDERR_FILENO
    ) {
        self.isShown = isShown
        self.descriptor = descriptor
        isTerminal = isatty(descriptor) == 1
        interval = isTerminal ? .milliseconds(200) : logInterval
        delay = startsAtOnce ? .zero : interval
        state = Mutex(State(due: .now + delay))
    }

    /// Shows the status if the last one is old enough.
    package func show(_ status: () -> String) {
        guard isShown else { return }
        state.withLock { state in
            guard .now >= state.due else { return }
            let line = status()
            state = State(due: .now + interval, visible: isTerminal ? line : nil)
            put(isTerminal ? Self.eraseLine + line : line + "\n")
        }
    }

    /// Removes the status from the terminal.
    package func clear() {
        state.withLock { if $0.visible.take() != nil { put(Self.eraseLine) } }
    }

    /// Removes the status, and times the next one as for new work.
    package func restart() {
        clear()
        state.withLock { $0.due = .now + delay }
    }

    /// Prints a message that stays.
    package func say(_ message: String) { above { put(message + "\n") } }

    /// Keeps the status below whatever `write` prints.
    package func above(_ write: () -> Void) {
        state.withLock { state in
            guard let line = state.visible else { return write() }
            put(Self.eraseLine)
            write()
            put(line)
        }
    }

    private func put(_ text: String) { _ = write(descriptor, text, text.utf8.count) }
}
