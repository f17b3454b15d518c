import ArgumentParser

/// `ringfort limit`
struct LimitCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "limit", abstract: "Limit the requests and bytes a second of users, projects and buckets.",
        discussion: """
            A limit applies to the S3 and Swift APIs on all nodes together. Its subject cannot lift it.

            Example: ringfort limit set --data ./data project web --requests-per-second 500
            """,
        subcommands: [List.self, Change.self, Unset.self], defaultSubcommand: List.self)

    struct List: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "list", abstract: "List the limits.",
            discussion: "Example: ringfort limit list --data ./data --json")

        @OptionGroup var options: AdminOptions

        func run() throws { try options.show(ListLimits()) }
    }

    struct Change: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "set", abstract: "Set or change a limit.",
            discussion: """
                The name '*' sets the default for each user, account or bucket.

                Example: ringfort limit set --data ./data user acme:backup --bytes-per-second 20MiB
                """)

        @OptionGroup var subject: SubjectArguments
        @OptionGroup var rates: RateOptions

        func validate() throws {
            guard !rates.isEmpty else { throw ValidationError("Give --requests-per-second or --bytes-per-second.") }
        }

        func run() throws {
            try subject.options.show(
                SetLimit(
                    kind: subject.kind, name: subject.name, requestsPerSecond: rates.requestsPerSecond,
                    bytesPerSecond: rates.bytesPerSecond))
        }
    }

    struct Unset: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "unset", abstract: "Remove a limit.",
            discussion: """
                For something that has been deleted, give the name that `ringfort limit list` shows.

                Example: ringfort limit unset --data ./data user acme:backup
                """)

        @OptionGroup var subject: SubjectArguments

        func run() throws { try subject.options.show(RemoveLimit(kind: subject.kind, name: subject.name)) }
    }
}
