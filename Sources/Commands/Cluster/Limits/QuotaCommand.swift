import ArgumentParser
import Daemon

/// `ringfort quota`
struct QuotaCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "quota", abstract: "Show and set how much an account, a project or a bucket can store.",
        discussion: """
            These quotas count objects, and their owner cannot lift them. For servers, volumes and networks, use \
            `openstack quota set`.

            Example: ringfort quota set --data ./data project web --size 500GiB
            """,
        subcommands: [Show.self, Change.self])

    struct Show: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "show", abstract: "Show quotas and usage.",
            discussion: "Example: ringfort quota show --data ./data account acme")

        @OptionGroup var subject: SubjectArguments

        func run() throws { try subject.options.show(ShowQuota(kind: subject.kind, name: subject.name)) }
    }

    struct Change: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "set", abstract: "Set or remove quotas. They apply within two seconds.",
            discussion: "Example: ringfort quota set --data ./data bucket acme/logs --size 10GiB --max-objects none")

        @OptionGroup var subject: SubjectArguments
        @Option(
            help: "The maximum total size, or none.",
            transform: { try amount($0, Quantities.bytes($0), "a size such as \(Quantities.sizeExamples)") })
        var size: Int64?
        @Option(
            name: .customLong("max-objects"),
            help: ArgumentHelp("The maximum number of objects, or none.", valueName: "count"),
            transform: { try amount($0, Int64($0), "a whole number") })
        var objects: Int64?

        func validate() throws {
            guard size != nil || objects != nil else { throw ValidationError("Give --size or --max-objects.") }
        }

        func run() throws {
            try subject.options.show(SetQuota(kind: subject.kind, name: subject.name, size: size, objects: objects))
        }
    }

    /// Negative for `none`.
    private static func amount(_ text: String, _ value: Int64?, _ form: String) throws -> Int64 {
        if text == "none" { return -1 }
        guard let value, value >= 0 else { throw ValidationError("expected none, or \(form)") }
        return value
    }
}
