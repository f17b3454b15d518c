import ArgumentParser
import ObjectClient

/// `ringfort mc`, and the program itself under the name `mc`.
struct MCCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "mc", abstract: "Run the commands of MinIO's client that start scripts use.",
        discussion: """
            `ringfort mc --help` lists them. A link named mc to this program does the same.

            Example: ringfort mc mb --ignore-existing local/photos
            """)

    @Argument(parsing: .captureForPassthrough, help: "The command line of mc.")
    var words: [String] = []

    init() {}

    /// `nil` unless a whole command line is for `mc`. Its words pass our parser by, which would interpret some.
    init?(commandLine: [String]) {
        if commandLine.first?.split(separator: "/").last == "mc" {
            words = Array(commandLine.dropFirst())
        } else if commandLine.dropFirst().first == "mc" {
            words = Array(commandLine.dropFirst(2))
        } else {
            return nil
        }
    }

    func run() throws {
        guard MCCall.run(words, version: Ringfort.configuration.version) else { throw ExitCode.failure }
    }
}
