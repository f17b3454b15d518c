import ArgumentParser
import ObjectClient

/// `ringfort sync`
struct SyncCommand: TransferCommand {
    static let configuration = CommandConfiguration(
        commandName: "sync", abstract: "Copy what is new or changed in a folder.",
        usage: "ringfort sync [<options>] <source> <target>",
        discussion: """
            It copies past what it cannot read, and then fails.

              ringfort sync ~/Pictures s3://photos --delete --dry-run
              ringfort sync /srv s3://backup/srv -p --exclude '*.tmp' --delete --max-delete 10%
              ringfort sync s3://photos s3://photos --to-profile offsite --bytes-per-second 5MiB
            """)

    @Argument(
        help: "The source, then the target: paths or s3://BUCKET/FOLDER.", completion: .objectsAndFiles,
        transform: Place.init(parsing:))
    var places: [Place]
    @Flag(help: "After all copies have succeeded, delete what the source does not have.") var delete = false
    @Option(
        help: ArgumentHelp(
            "Delete nothing, and fail, if more would go: a count, or a share such as 10%.",
            discussion: "The default is half of the target, and at least 100.", valueName: "limit"),
        transform: DeletionLimit.init(parsing:))
    var maxDelete: DeletionLimit?
    @Flag(name: .shortAndLong, help: TransferOptions.preserveHelp) var preserve = false
    @Flag(help: "Do not read files whose size and time suggest no change. This can miss a replaced folder.")
    var trustTimes = false
    @OptionGroup var confirmation: Confirmation
    @OptionGroup var filter: FilterOptions
    @OptionGroup var time: TimeOption
    @OptionGroup var plan: PlanOptions
    @OptionGroup var transfer: TransferOptions
    @OptionGroup var access: EndpointOptions

    func validate() throws {
        guard places.count == 2 else {
            let given = places.map(\.description).joined(separator: ", ").escapedForTerminal
            throw ValidationError("Give one source and one target, not: \(given). Check the options too.")
        }
        guard delete || maxDelete == nil else { throw ValidationError("--max-delete needs --delete.") }
        try transfer.validate(places, readsVersion: time.at != nil)
    }

    func run(_ client: S3Client) throws {
        var settings = transfer.settings
        settings.preservesAttributes = preserve
        try plan.run(client, source: sourceClient(besides: client), settings: settings, json: access.json) { context in
            let changes = try CopyPlanner(to: target, at: time.at, filter: filter.paths, context).sync(
                places[0], deleting: delete, limit: maxDelete, trustingTimes: trustTimes)
            let noun = "\(target.location == nil ? "file(s)" : "object(s)") in \(target)"
            return try plan.confirmed(changes, at: client, confirmation, noun: noun)
        }
    }
}
