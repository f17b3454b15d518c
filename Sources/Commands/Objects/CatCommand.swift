import ArgumentParser
import JSON
import ObjectClient

/// `ringfort cat`
struct CatCommand: EndpointCommand {
    static let configuration = CommandConfiguration(
        commandName: "cat", abstract: "Write objects to standard output.",
        discussion: """
            With --json it prints a line of metadata for each object, instead of its content.

              ringfort cat s3://notes/plan.txt --at '1h ago'
            """)

    @Argument(help: "s3://BUCKET/KEY", completion: .objects, transform: S3Location.init(parsing:))
    var object: [S3Location]
    @OptionGroup var version: ReadVersionOptions
    @Flag(help: TransferOptions.noVerifyHelp) var noVerify = false
    @OptionGroup var access: EndpointOptions

    func run(_ client: S3Client) throws {
        var settings = TransferSettings()
        settings.verifiesDownloads = !noVerify
        let silence = TransferProgress(showsProgress: false, listsChanges: false)
        let context = TransferContext(client, settings: settings, progress: silence)
        for head in try object.map({ try version.find($0, client) }) {
            if access.json { print(json(head).text) } else { try Download(head.entry, context).writeToStandardOutput() }
        }
    }

    private func json(_ head: ObjectHead) -> JSONValue {
        let entry = head.entry
        return JSONValue(omittingNil: [
            "bucket": entry.location.bucket, "key": entry.location.key.description, "size": entry.size,
            "modified": entry.modified?.description, "etag": entry.etag, "version_id": entry.versionID,
            "metadata": head.metadata,
        ])
    }
}
