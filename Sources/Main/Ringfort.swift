import Access
import ArgumentParser
import Daemon
import Glibc
import OperatorTools
import StorageWire

/// The one binary.
@main
struct Ringfort: ParsableCommand {
    /// Raised when operators have something to know before they upgrade: a new version of the wire, or of a format on the disk.
    static let version = "0.11.0"

    static let configuration = CommandConfiguration(
        commandName: "ringfort",
        abstract: "A distributed object store with the S3 and Swift APIs, and OpenStack services built on it.",
        discussion: """
            Start a complete store in one process, and use it with any S3 or Swift client:

              ringfort up --data ./data
              . ./data/credentials.env
              swift upload photos ~/Pictures
              aws s3 ls s3://photos

            Add --cloud-port 5000 to also run the OpenStack services and the dashboard, and --hypervisor to run \
            servers on this machine.

            Use --help with any command for details, and --json for output that scripts can parse. To install shell \
            completion:

              ringfort --generate-completion-script bash > /etc/bash_completion.d/ringfort
            """,
        version: ProgramReport.own.text,
        subcommands: [
            InitCommand.self,
            UpCommand.self, TokenCommand.self, JoinCommand.self, NodeCommand.self, DeviceCommand.self,
            StatusCommand.self, EncryptionCommand.self, PolicyCommand.self, SettingsCommand.self, RebalanceCommand.self,
            WorkersCommand.self, RemoteCommand.self, ReplicationCommand.self,
            VerifyCommand.self, DoctorCommand.self, BenchCommand.self, BackupCommand.self, CloudCommand.self,
            UserCommand.self, KeyCommand.self, IdentityCommand.self, VolumeCommand.self, HostCommand.self,
            ObjectCommand.self,
            LaunchCommand.self, ImageCommand.self, ServerCommand.self, ScheduleCommand.self,
            RingCommand.self,
            StorageCommand.self, ProxyCommand.self,
        ])

    static func main() {
        CryptographyLibrary.staysUntilTheEnd()
        do {
            var command = try parseWithEnvironment()
            // Before any thread is started: threads inherit the mask. Other commands end with Ctrl-C, as everybody expects.
            if command is any ServingCommand { SignalWaiter.blockSignals() }
            try command.run()
        } catch { exit(withError: error) }
    }

    private static func parseWithEnvironment() throws -> any ParsableCommand {
        let environment = try CommandEnvironment(arguments: Array(CommandLine.arguments.dropFirst()))
        do { return try parseAsRoot(environment.arguments) } catch {
            if !environment.usedVariables.isEmpty, !exitCode(for: error).isSuccess {
                let note = "Options from the environment: \(environment.usedVariables.joined(separator: ", "))\n"
                _ = write(STDERR_FILENO, note, note.utf8.count)
            }
            throw error
        }
    }
}

/// A command that serves until a signal asks it to stop, and ends in order then.
protocol ServingCommand: ParsableCommand {}
