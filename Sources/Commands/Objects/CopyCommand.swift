import ArgumentParser
import ObjectClient

/// `ringfort cp`
struct CopyCommand: EndpointCommand {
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
    @Flag(name: .shortAndLong, help: "Copy the contents of folders into the target.") var recursive = false
    @OptionGroup var version: ReadVersionOptions
    @OptionGroup var plan: PlanOptions
    @OptionGroup var transfer: TransferOptions
    @OptionGroup var access: EndpointOptions

    private var target: Place { places[places.count - 1] }

    func validate() throws {
        guard places.count >= 2 else { throw ValidationError("Give a source and a target.") }
        guard version.versionId == nil || (places.count == 2 && !recursive) else {
            throw ValidationError("--version-id applies to one object.")
        }
        for source in places.dropLast() {
            try transfer.validate(
                from: source, to: target, readsVersion: version.time.at != nil || version.versionId != nil)
        }
    }

    func run(_ client: S3Client) throws {
        try plan.run(client, settings: transfer.settings, json: access.json) { context in
            try CopyPlanner(to: target, at: version.time.at, context)
                .copy(places.dropLast(), recursive: recursive, versionID: version.versionId)
        }
    }
}
