import ArgumentParser
import ObjectClient

/// `ringfort sync`
struct SyncCommand: EndpointCommand {
    static let configuration = CommandConfiguration(
        commandName: "sync", abstract: "Copy what is new or changed in a folder.",
        usage: "ringfort sync [<options>] <source> <target>",
        discussion: "Example: ringfort sync ~/Pictures s3://photos --delete --dry-run")

    @Argument(
        help: "The source, then the target: paths or s3://BUCKET/FOLDER.", completion: .objectsAndFiles,
        transform: Place.init(parsing:))
    var folders: [Place]
    @Flag(help: "After all copies have succeeded, remove what the source does not have.") var delete = false
    @Flag(help: "Do not read files whose size and time suggest no change. This can miss a replaced folder.")
    var trustTimes = false
    @OptionGroup var time: TimeOption
    @OptionGroup var plan: PlanOptions
    @OptionGroup var transfer: TransferOptions
    @OptionGroup var access: EndpointOptions

    func validate() throws {
        guard folders.count == 2 else { throw ValidationError("Give one source and one target.") }
        try transfer.validate(from: folders[0], to: folders[1], readsVersion: time.at != nil)
    }

    func run(_ client: S3Client) throws {
        try plan.run(client, settings: transfer.settings, json: access.json) { context in
            try CopyPlanner(to: folders[1], at: time.at, context).sync(
                folders[0], deleting: delete, trustingTimes: trustTimes)
        }
    }
}
