import ArgumentParser

/// `ringfort access`
struct AccessCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "access", abstract: "Show who can list, read, change or delete what in a bucket.",
        discussion: """
            It asks the store's own access check about every user, group, role, key and link, and about strangers. \
            The exit code is 1 if something could not be checked; the report names it.

            Examples:
              ringfort access --data ./data photos
              ringfort access --data ./data acme/logs --json
            """)

    @OptionGroup var options: AdminOptions
    @Argument(help: "BUCKET, or ACCOUNT/BUCKET or PROJECT/BUCKET, which a container of the Swift API needs.")
    var bucket: String
    @Option(help: ArgumentHelp("Read the ACLs of this many objects and versions at most.", valueName: "count"))
    var maxObjects = ShowAccess.defaultObjects

    func validate() throws {
        guard maxObjects >= 0 else { throw ValidationError("--max-objects must not be negative.") }
    }

    func run() throws {
        if try options.show(ShowAccess(bucket: bucket, objects: maxObjects)).hasProblems { throw ExitCode.failure }
    }
}
