import ArgumentParser
import ObjectClient

/// `ringfort cp`
struct CopyCommand: TransferCommand {
    static let configuration = CommandConfiguration(
        commandName: "cp", abstract: "Upload, download or copy objects.",
        usage: "ringfort cp [<options>] <source> ... <target>",
        discussion: """
            Transfers are parallel and checksummed. Run an interrupted command again to resume it.

              ringfort cp cat.jpg s3://photos/
              ringfort cp -r s3://photos/2030 ./restored --at '1d ago'
              tar c notes | ringfort cp - s3://backups/notes.tar
            """)

    @Argument(
        help: "The sources, then the target: paths or s3://BUCKET/KEY.", completion: .objectsAndFiles,
        transform: Place.init(parsing:))
    var places: [Place]
    @OptionGroup var folders: FolderOptions
    @Flag(name: .shortAndLong, help: TransferOptions.preserveHelp) var preserve = false
    @OptionGroup var filter: FilterOptions
    @OptionGroup var version: ReadVersionOptions
    @OptionGroup var plan: PlanOptions
    @OptionGroup var transfer: TransferOptions
    @OptionGroup var access: EndpointOptions

    func validate() throws {
        guard places.count >= 2 else { throw ValidationError("Give a source and a target.") }
        guard version.versionId == nil || (places.count == 2 && !folders.recursive) else {
            throw ValidationError("--version-id applies to one object.")
        }
        try transfer.validate(places, readsVersion: version.time.at != nil || version.versionId != nil)
    }

    func run(_ client: S3Client) throws {
        var settings = transfer.settings
        settings.preservesAttributes = preserve
        try plan.run(client, source: sourceClient(besides: client), settings: settings, json: access.json) { context in
            try CopyPlanner(to: target, at: version.time.at, filter: filter.paths, context)
                .copy(places.dropLast(), folders: folders.choice, versionID: version.versionId)
        }
    }
}
