import Glibc

extension Terminal {
    /// Writes to standard error, so that standard output has only the result.
    static func say(_ text: String, terminator: String = "\n") {
        _ = write(STDERR_FILENO, text + terminator, (text + terminator).utf8.count)
    }
}
