import ArgumentParser
import JSON

/// `ringfort usage`
struct SpaceUsageCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "usage", abstract: "Show what takes the space, and what has grown.",
        discussion: """
            It splits the store, an account or a bucket into current objects, old versions, snapshots, unfinished \
            uploads and overhead. With --json it also prints the last 90 days.

              ringfort usage --data ./data
              ringfort usage --data ./data photos
            """)

    @OptionGroup var options: AdminOptions
    @Argument(help: "A bucket, as NAME, ACCOUNT/NAME or PROJECT/NAME. (default: the whole store)")
    var bucket: String?
    @Option(help: ArgumentHelp("Show only the buckets of this account or project.", valueName: "name"))
    var account: String?

    func validate() throws {
        guard bucket == nil || account == nil else { throw ValidationError("Give either a bucket or --account.") }
        guard bucket != "", account != "" else { throw ValidationError("The name must not be empty.") }
    }

    func run() throws {
        if try options.show(ShowUsage(bucket: bucket, account: account)).hasProblems { throw ExitCode.failure }
    }
}
