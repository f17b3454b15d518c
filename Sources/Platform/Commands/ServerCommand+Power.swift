import ArgumentParser
import CommandKit
import Launch

/// The commands that take several servers.
extension ServerCommand {
    struct Start: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "start",
            abstract: "Start servers, or resume paused, suspended and shelved ones.",
            discussion: "Example: ringfort server start web")

        @Argument(help: "The servers' names or ids.", completion: .names(.server)) var servers: [String]
        @OptionGroup var cloud: ScopedAccessOptions

        func run() throws { try cloud.run { try ServerActions(on: servers, $0, log: ProgressLog()).start() } }
    }

    struct Stop: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "stop",
            abstract: "Shut servers down.",
            discussion: "Example: ringfort server stop web")

        @Argument(help: "The servers' names or ids.", completion: .names(.server)) var servers: [String]
        @OptionGroup var cloud: ScopedAccessOptions
        @Flag(help: "Cut the power instead of asking the guest.") var hard = false

        func run() throws { try cloud.run { try ServerActions(on: servers, $0, log: ProgressLog()).stop(hard: hard) } }
    }

    struct Reboot: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "reboot",
            abstract: "Reboot servers.",
            discussion: "Example: ringfort server reboot web")

        @Argument(help: "The servers' names or ids.", completion: .names(.server)) var servers: [String]
        @OptionGroup var cloud: ScopedAccessOptions
        @Flag(help: "Cut the power instead of asking the guest.") var hard = false

        func run() throws {
            try cloud.run { try ServerActions(on: servers, $0, log: ProgressLog()).reboot(hard: hard) }
        }
    }

    struct Delete: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "delete",
            abstract: "Move servers to the trash, with their root disks. At a terminal, asks first.",
            discussion: "Example: ringfort server delete web-1 web-2")

        @Argument(help: "The servers' names or ids.", completion: .names(.server)) var servers: [String]
        @OptionGroup var cloud: ScopedAccessOptions
        @OptionGroup var confirmation: Confirmation

        func run() throws {
            try cloud.run {
                try ServerActions(on: servers, $0, log: ProgressLog()).delete(confirm: confirmation.askToDelete(in: $0))
            }
        }
    }
}
