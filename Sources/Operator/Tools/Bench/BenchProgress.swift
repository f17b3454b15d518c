import Glibc
import Synchronization

/// A status line on standard error, once a second. A terminal shows it in place.
final class BenchProgress: Sendable {
    private let isShown: Bool
    private let isTerminal = isatty(STDERR_FILENO) == 1
    private let lastShown = Mutex(ContinuousClock.now)

    private static let eraseLine = "\r\u{1B}[K"

    init(isShown: Bool) { self.isShown = isShown }

    func show(_ status: () -> String) {
        let isDue = lastShown.withLock { last in
            guard isShown, .now - last >= .seconds(1) else { return false }
            last = .now
            return true
        }
        if isDue { put(isTerminal ? Self.eraseLine + status() : status() + "\n") }
    }

    func clear() { if isShown, isTerminal { put(Self.eraseLine) } }

    /// Prints a line that stays, also without progress.
    func warn(_ message: String) {
        clear()
        put(message + "\n")
    }

    private func put(_ text: String) { _ = write(STDERR_FILENO, text, text.utf8.count) }
}
