import ArgumentParser
import Glibc

/// `--yes`, and the question that it skips. Every command that can do something irreversible has this option group.
///
///     @OptionGroup var confirmation: Confirmation
///     try confirmation.ask("Delete the user \(name) and their keys?")
package struct Confirmation: ParsableArguments {
    @Flag(name: .shortAndLong, help: "Do not ask at a terminal.") package var yes = false

    package init() {}

    /// False for scripts, whose standard input is not a terminal.
    package var isNeeded: Bool { !yes && isatty(STDIN_FILENO) == 1 }

    /// Throws unless the user agrees. Call it after the command's checks, before its first change, and without a lock.
    package func ask(_ question: String) throws { try ask(question, warning: "This cannot be undone.") }

    /// The same with another first sentence.
    package func ask(_ question: String, warning: String) throws {
        guard isNeeded else { return }
        Terminal.flush()
        // Names in the question can come from a server.
        let shown = question.unicodeScalars.filter { $0.properties.generalCategory != .control }
        Terminal.say("\(warning) \(String(shown)) [y/N] ", terminator: "")
        guard ["y", "yes"].contains(readLine()?.lowercased().filter { !$0.isWhitespace }) else {
            throw CommandError("cancelled; nothing was changed")
        }
    }
}
