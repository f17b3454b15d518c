import ArgumentParser
import ObjectClient

/// `ringfort rm`
struct RemoveCommand: EndpointCommand {
    static let configuration = CommandConfiguration(
        commandName: "rm", abstract: "Remove objects.",
        discussion: """
            It lists everything before it removes anything. A versioned bucket keeps the old versions.

              ringfort rm -r s3://photos/drafts --dry-run
            """)

    @Argument(help: "s3://BUCKET/KEY", completion: .objects, transform: S3Location.init(parsing:))
    var location: [S3Location]
    @Flag(name: .shortAndLong, help: "Remove everything in a folder or bucket.") var recursive = false
    @Flag(help: "Destroy all versions and delete markers. This cannot be undone.") var versions = false
    @OptionGroup var plan: PlanOptions
    @OptionGroup var access: EndpointOptions

    func run(_ client: S3Client) throws {
        try plan.run(client, json: access.json) {
            try .remove(location, recursive: recursive, allVersions: versions, $0)
        }
    }
}
