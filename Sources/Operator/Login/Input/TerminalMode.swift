import Glibc

/// A temporary change to the terminal of standard input.
package enum TerminalMode {
    /// Typing is not shown.
    case hidden
    /// Every key is passed on at once, even Ctrl-C.
    case raw

    /// A signal handler has no context. This is written only while none is installed.
    nonisolated(unsafe) private static var original = termios()
    private static let fatalSignals = [SIGINT, SIGTERM, SIGQUIT, SIGHUP]

    /// Restores the terminal afterwards, also if a signal ends the process. Without a terminal, only runs `body`.
    package func during<Value>(_ body: () throws -> Value) rethrows -> Value {
        guard tcgetattr(STDIN_FILENO, &Self.original) == 0 else { return try body() }
        var changed = Self.original
        switch self {
        case .hidden: changed.c_lflag = changed.c_lflag & ~tcflag_t(ECHO) | tcflag_t(ECHONL)
        case .raw: cfmakeraw(&changed)
        }
        let restoreAndExit: @convention(c) (Int32) -> Void = { number in
            tcsetattr(STDIN_FILENO, TCSANOW, &TerminalMode.original)
            signal(number, SIG_DFL)
            raise(number)
        }
        let handlers = Self.fatalSignals.map { signal($0, restoreAndExit) }
        defer {
            tcsetattr(STDIN_FILENO, TCSANOW, &Self.original)
            for (number, handler) in zip(Self.fatalSignals, handlers) { signal(number, handler) }
        }
        tcsetattr(STDIN_FILENO, TCSANOW, &changed)
        return try body()
    }
}
