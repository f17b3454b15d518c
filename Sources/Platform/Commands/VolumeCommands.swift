import ArgumentParser
import CommandKit
import Launch

/// `ringfort volume list`
struct VolumeListCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "list", abstract: "List the project's volumes.", discussion: "Example: ringfort volume list")

    @OptionGroup var cloud: ScopedAccessOptions

    func run() throws { try cloud.run { try ProjectVolumes($0, log: ProgressLog()).list() } }
}

/// `ringfort volume delete`
struct VolumeDeleteCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "delete",
        abstract: "Delete volumes that no server has. At a terminal, asks first.",
        discussion: "Example: ringfort volume delete data")

    @Argument(help: "The volumes' names or ids.", completion: .names(.volume)) var volumes: [String]
    @OptionGroup var cloud: ScopedAccessOptions
    @OptionGroup var confirmation: Confirmation

    func run() throws {
        try cloud.run {
            try ProjectVolumes($0, log: ProgressLog()).delete(volumes, confirm: confirmation.askToDelete(in: $0))
        }
    }
}
