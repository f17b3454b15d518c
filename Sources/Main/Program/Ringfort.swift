import Access
package import ArgumentParser
import CloudCommands
package import CloudRuntime
import ClusterCommands
import Daemon
import Diagnostics
import Glibc
import NodeCommands
import ObjectCommands
import StorageWire

/// The one binary.
///
/// Give every command a `commandName`. Each start would otherwise derive it by reflection, in about a millisecond.
package struct Ringfort: ParsableCommand {
    /// The commands whose options can come from the environment.
    static var nodeCommands: [any ParsableCommand.Type] { [UpCommand.self, JoinCommand.self] }

    package static let configuration = CommandConfiguration(
        commandName: "ringfort",
        abstract: "A distributed object store with the S3 and Swift APIs, and OpenStack services built on it.",
        discussion: """
            Try a store in a directory, and use it from a second terminal:

              ringfort up --data ./data
              . ./data/credentials.env
              ringfort bucket create photos
              ringfort sync ~/Pictures s3://photos

            \(cloudHelp)

            Use --help with any command for details, and --json for output that scripts can parse. To install shell \
            completion:

              ringfort --generate-completion-script bash > /etc/bash_completion.d/ringfort
            """,
        version: ProgramReport.own.text,
        groupedSubcommands: [
            CommandGroup(
                name: "Setup",
                subcommands: services.flatMap(\.setup) + [UpCommand.self, TokenCommand.self, JoinCommand.self, MinIOCommand.self]),
            CommandGroup(name: "Cloud", subcommands: loginCommands + services.flatMap(\.use)),
            CommandGroup(name: "Object", subcommands: objectCommands),
            CommandGroup(name: "Store administration", subcommands: clusterCommands),
            CommandGroup(
                name: "Cloud administration",
                subcommands: services.flatMap(\.administration)),
            CommandGroup(name: "Separate process", subcommands: separateProcessCommands),
        ])

    private static var services: [ServiceCommands] { ServiceRegistry.commands }

    private static var cloudHelp: String {
        guard !ServiceRegistry.isStoreOnly else {
            return "This build has only the store. `make run-cloud` builds the commands for images, volumes and servers."
        }
        return """
            Make this machine a cloud, as root, and boot a server:

              ringfort init
              ringfort launch debian-13

            Use a cloud from another machine:

              ringfort login https://HOST:5000
              ringfort server list
              ringfort ls
              ringfort status
            """
    }

    private static let secretOptions: Set = [
        "--admin-password", "--admin-secret-key", "--bucket-key", "--key", "--metrics-token", "--peer-secret",
        "--secret-key", "--token", "--cloud-database",
    ]

    package init() {}

    /// Runs the program with the store and these services, each of which may use those before it.
    package static func main(with services: [any ServiceAssembly.Type]) {
        ServiceRegistry.install(services)
        RootCommand.set(Self.self)
        CryptographyLibrary.staysUntilTheEnd()
        // Without root, Dispatch logs that it cannot raise a thread's priority.
        setenv("LIBDISPATCH_LOG", "NO", 0)
        var isServing = false
        ProcessEnvironment.hideValues(of: secretOptions)
        do {
            var command: any ParsableCommand = try MCCommand(commandLine: CommandLine.arguments) ?? parseWithEnvironment()
            isServing = command is any ServingCommand
            // Before any thread is started: threads inherit the mask. Other commands end with Ctrl-C, as everybody expects.
            if isServing {
                SignalWaiter.blockSignals()
                CrashReport.install(version: ProgramReport.own.text)
            }
            try CommandAudit.run(&command)
        } catch { exit(withError: PermissionAdvice.adding(to: error, isNode: isServing || getuid() == 0)) }
    }

    private static func parseWithEnvironment() throws -> any ParsableCommand {
        let typed = Array(CommandLine.arguments.dropFirst())
        let environment = try CommandEnvironment(arguments: typed, commands: nodeCommands)
        do {
            let command = try parseAsRoot(environment.arguments)
            try checkRepeats(in: environment.arguments, of: command)
            return command
        } catch {
            if !exitCode(for: error).isSuccess, let correction = CommandSuggestion.correction(of: typed, root: Self.self) {
                throw ValidationError(correction)
            }
            if !environment.usedVariables.isEmpty, !exitCode(for: error).isSuccess {
                let note = "Options from the environment: \(environment.usedVariables.joined(separator: ", "))\n"
                _ = write(STDERR_FILENO, note, note.utf8.count)
            }
            throw error
        }
    }

    /// Scripts that start a node, or name its directory, override an option by appending it. They only get a warning.
    private static func checkRepeats(in arguments: [String], of command: any ParsableCommand) throws {
        for name in CommandEnvironment.repeatedOptions(in: arguments, of: type(of: command)) {
            guard command is any ServingCommand || name == "data" else {
                throw ValidationError("--\(name) takes one value, but is given more than once.")
            }
            let note = "Warning: --\(name) is given more than once, and only the last one counts.\n"
            _ = write(STDERR_FILENO, note, note.utf8.count)
        }
    }
}
