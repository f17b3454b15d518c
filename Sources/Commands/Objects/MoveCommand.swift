import ArgumentParser
import ObjectClient

/// `ringfort mv`
struct MoveCommand: TransferCommand {
    static let configuration = CommandConfiguration(
        commandName: "mv", abstract: "Move or rename files and objects.",
        usage: "ringfort mv [<options>] <source> ... <target>",
        discussion: """
            It copies with times and modes, verifies each copy, and then deletes the sources that have not changed.

              ringfort mv s3://photos/cat.jpg s3://photos/2030/
              ringfort mv -r ./outbox s3://archive/2030
            """)

    @Argument(
        help: "The sources, then the target: paths or s3://BUCKET/KEY.", completion: .objectsAndFiles,
        transform: Place.init(parsing:))
    var places: [Place]
    @OptionGroup var folders: FolderOptions
    @OptionGroup var filter: FilterOptions
    @OptionGroup var plan: PlanOptions
    @OptionGroup var transfer: TransferOptions
    @OptionGroup var access: EndpointOptions

    func validate() throws {
        guard places.count >= 2 else { throw ValidationError("Give a source and a target.") }
        guard !transfer.noVerify else { throw ValidationError("mv always verifies. Use cp --no-verify, and then rm.") }
        try transfer.validate(places, readsVersion: false)
    }

    func run(_ client: S3Client) throws {
        var settings = transfer.settings
        settings.preservesAttributes = true
        try plan.run(client, source: sourceClient(besides: client), settings: settings, json: access.json) { context in
            try CopyPlanner(to: target, at: nil, filter: filter.paths, context)
                .move(places.dropLast(), folders: folders.choice)
        }
    }
}
