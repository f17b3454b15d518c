import Daemon
import Glibc

/// Tells the user on standard error what a command is doing.
package final class ProgressLog {
    private let status = StatusLine(startsAtOnce: true)

    package init() {}

    /// Prints a line that stays.
    package func step(_ message: String) {
        clear()
        status.say(message.printable)
    }

    /// Shows how far a transfer is: in place on a terminal, and otherwise as a line every ten seconds.
    package func transfer(_ bytes: Int64, of total: Int64?) {
        var line = "  \(bytes >> 20) MiB"
        if let total, total > 0, (0...total).contains(bytes) {
            line += " of \(total >> 20) MiB (\(Int(Double(bytes) / Double(total) * 100))%)"
        }
        show(line)
    }

    package func progress(percent: Int) { show("  \(percent)%") }

    /// Shows a line of progress, which the next one replaces on a terminal. The caller makes it `printable`.
    package func show(_ line: String) { status.show { line } }

    /// Removes a transfer's line from the terminal.
    package func clear() { status.restart() }
}

/// Calls `check` until it returns a value, with pauses that grow from a tenth of a second to one second.
///
/// - Returns: `nil` if the deadline passes first.
package func waitFor<Value>(until deadline: ContinuousClock.Instant, _ check: () throws -> Value?) rethrows -> Value? {
    let start = ContinuousClock.now
    while true {
        if let value = try check() { return value }
        guard ContinuousClock.now < deadline else { return nil }
        let pause = min(max((ContinuousClock.now - start) / 100, .milliseconds(100)), .seconds(1))
        usleep(UInt32(pause / .microseconds(1)))
    }
}
