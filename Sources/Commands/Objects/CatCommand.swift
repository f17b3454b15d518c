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
        return .fields([
            "bucket": .string(entry.location.bucket), "key": .string(entry.location.key.description),
            "size": .integer(Int(entry.size)), "modified": entry.modified.map { .string($0.description) },
            "etag": entry.etag.map(JSONValue.string), "version_id": entry.versionID.map(JSONValue.string),
            "metadata": .object(head.metadata.sorted { $0.key < $1.key }.map { JSONMember($0.key, .string($0.value)) }),
        ])
    }
}
