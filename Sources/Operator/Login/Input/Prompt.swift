import Encoding
import Glibc

/// Reads the user's replies from standard input. A terminal is shown the prompts, on standard error.
package enum Prompt {
    /// The identity service takes no longer password.
    private static let maxLineBytes = 4096

    package static var isInteractive: Bool { isatty(STDIN_FILENO) == 1 }

    /// The next line without its ending; empty at the end of the input.
    static func line(_ prompt: String) throws -> String {
        if isInteractive { _ = write(STDERR_FILENO, prompt.printable, prompt.printable.utf8.count) }
        var bytes: [UInt8] = []
        var byte: UInt8 = 0
        while read(STDIN_FILENO, &byte, 1) == 1, byte != 10 {
            guard bytes.count < maxLineBytes else { throw LaunchError("the input exceeds \(maxLineBytes) bytes") }
            bytes.append(byte)
        }
        if bytes.last == 13 { bytes.removeLast() }
        return String(decoding: SavedText.utf8(bytes), as: UTF8.self)
    }

    /// A line that is not shown while it is typed.
    static func secret(_ kind: String, of user: String) throws -> String {
        let text = try TerminalMode.hidden.during { try line("Enter the \(kind) of \(user): ") }
        guard !text.isEmpty else { throw LaunchError("expected the \(kind) of \(user) on standard input") }
        return text
    }

    /// Throws unless the user agrees.
    package static func confirm(_ question: String) throws {
        guard ["y", "yes"].contains(try line("\(question) [y/N] ").lowercased().filter { $0 != " " }) else {
            throw LaunchError("cancelled; nothing was changed")
        }
    }
}
