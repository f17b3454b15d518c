import ArgumentParser
import JSON
import ObjectClient

/// `ringfort du`
struct UsageCommand: EndpointCommand {
    static let configuration = CommandConfiguration(
        commandName: "du", abstract: "Add up the sizes of objects.",
        discussion: """
            It counts current objects, and with --versions old versions too. `ringfort usage` also shows snapshots, \
            uploads and bytes on disk.

            Example: ringfort du s3://photos --versions
            """)

    @Argument(
        help: "s3://BUCKET, or a folder in it. (default: every bucket)", completion: .objects,
        transform: S3Location.init(parsing:))
    var location: [S3Location] = []
    @Flag(name: .shortAndLong, help: "Also show each folder directly below it.") var recursive = false
    @OptionGroup var versions: ListedVersionOptions
    @OptionGroup var access: EndpointOptions

    func run(_ client: S3Client) throws {
        let places = location.isEmpty ? try client.buckets().map(\.location) : location
        let rows = try places.flatMap { try client.usage(of: $0, versions.choice, byFolder: recursive) }
        if access.json { return print(JSONValue.array(rows.map(json)).text) }
        for row in rows {
            let noun = (versions.versions ? "version" : "object") + (row.objects == 1 ? " " : "s")
            let line =
                "\(readableSize(row.bytes).rightAligned)\(String(row.objects).rightAligned) \(noun)  \(row.location)"
            print(line.escapedForTerminal)
        }
    }

    private func json(_ row: FolderUsage) -> JSONValue {
        JSONValue(fields: ["location": row.location.description, "objects": row.objects, "bytes": row.bytes])
    }
}
