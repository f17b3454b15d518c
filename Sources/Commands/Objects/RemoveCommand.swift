import ArgumentParser
import ObjectClient

/// `ringfort rm`
struct RemoveCommand: EndpointCommand {
    static let configuration = CommandConfiguration(
        commandName: "rm", abstract: "Delete objects.",
        discussion: """
            It lists everything before it deletes anything. A versioned bucket keeps the old versions.

              ringfort rm -r s3://photos/drafts --dry-run
            """)

    @Argument(help: "s3://BUCKET/KEY", completion: .objects, transform: S3Location.init(parsing:))
    var location: [S3Location]
    @Flag(name: .shortAndLong, help: "Delete everything in a folder or bucket.") var recursive = false
    @Flag(help: "Destroy all versions and delete markers. This cannot be undone.") var versions = false
    @OptionGroup var confirmation: Confirmation
    @OptionGroup var plan: PlanOptions
    @OptionGroup var access: EndpointOptions

    func run(_ client: S3Client) throws {
        try plan.run(client, json: access.json) { context in
            let removal = try Plan.remove(location, recursive: recursive, allVersions: versions, context)
            let noun = versions ? "version(s) and delete marker(s)" : "object(s)"
            return try plan.confirmed(removal, at: client, confirmation, noun: noun)
        }
    }
}
