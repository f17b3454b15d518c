import ArgumentParser
import JSON
import ObjectClient

/// `ringfort share`
struct ShareCommand: EndpointCommand {
    static let configuration = CommandConfiguration(
        commandName: "share", abstract: "Print a link with which anyone can download an object.",
        discussion: """
            The link is a presigned URL. It ends early if the key that signed it is revoked.

              ringfort share s3://photos/cat.jpg --expires 2h
            """)

    @Argument(help: "s3://BUCKET/KEY", completion: .objects, transform: S3Location.init(parsing:))
    var object: [S3Location]
    @Option(
        help: ArgumentHelp("How long the link works: seconds, or a duration up to 7d.", valueName: "duration"),
        transform: OptionValues.wholeSeconds)
    var expires = 86_400
    @OptionGroup var version: ReadVersionOptions
    @OptionGroup var access: EndpointOptions

    func validate() throws {
        guard S3Endpoint.linkLifetimes.contains(expires) else {
            throw ValidationError("--expires must be from 1s to 7d.")
        }
    }

    func run(_ client: S3Client) throws {
        for head in try object.map({ try version.find($0, client) }) {
            let link = client.endpoint.link(to: head.entry, lifetime: expires)
            access.show(
                JSONValue(fields: ["url": link.url, "expires": link.expires.description]), or: link.url)
        }
    }
}
