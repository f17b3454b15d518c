import ArgumentParser
import CommandKit
import Launch

/// `ringfort volume rewind`
struct VolumeRewindCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "rewind",
        abstract: "Make a new volume of any second in a volume's rewind window, or show that window.",
        discussion: "Example: ringfort volume rewind data --to '10m ago' --name before-the-mistake")

    @Argument(help: "The volume's name or id.", completion: .names(.volume)) var volume: String
    @OptionGroup var cloud: ScopedAccessOptions
    @Option(help: ServerCommand.timeHelp) var to: String?
    @Option(help: "The name of the new volume.") var name: String?

    func validate() throws {
        guard (to == nil) == (name == nil) else { throw ValidationError("Give both --to and --name.") }
    }

    func run() throws {
        guard let to, let name else { return try cloud.run { try RewindClient($0).window(ofVolume: volume) } }
        try cloud.run { try RewindClient($0).rewind(volume: volume, to: to, name: name) }
    }
}
