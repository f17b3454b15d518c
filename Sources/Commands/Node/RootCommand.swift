package import ArgumentParser
import Synchronization

/// The root of the running program's commands, for libraries that parse or name a whole command line.
package enum RootCommand {
    private static let root = Mutex<(any ParsableCommand.Type)?>(nil)

    /// The program calls it before it parses its arguments.
    package static func set(_ command: any ParsableCommand.Type) { root.withLock { $0 = command } }

    package static var current: any ParsableCommand.Type {
        guard let command = root.withLock({ $0 }) else { preconditionFailure("the program has set no root command") }
        return command
    }

    /// The commands whose options can come from the environment.
    package static var nodeCommands: [any ParsableCommand.Type] {
        current.configuration.subcommands.filter { ["up", "join"].contains($0._commandName) }
    }
}

/// A command that serves until a signal asks it to stop, and ends in order then.
package protocol ServingCommand: ParsableCommand {}
