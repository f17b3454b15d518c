import ArgumentParser
import JSON
import ObjectClient

/// `ringfort share`
struct ShareCommand: EndpointCommand {
    static let configuration = CommandConfiguration(
        commandName: "share", abstract: "Print a link with which anyone can download or upload an object.",
        discussion: """
            The link is a presigned URL. It ends early if the key that signed it is revoked.

              ringfort share s3://photos/cat.jpg --expires 2h
              curl -T scan.pdf "$(ringfort share s3://inbox/scan.pdf --upload)"
            """)

    @Argument(help: "s3://BUCKET/KEY", completion: .objects, transform: S3Location.init(parsing:))
    var object: [S3Location]
    @Option(
        help: ArgumentHelp("How long the link works: seconds, or a duration up to 7d.", valueName: "duration"),
        transform: OptionValues.wholeSeconds)
    var expires = 86_400
    @Flag(help: "Make a link for a PUT of this key, which replaces what is there.") var upload = false
    @OptionGroup var version: ReadVersionOptions
    @OptionGroup var access: EndpointOptions

    func validate() throws {
        guard S3Endpoint.linkLifetimes.contains(expires) else {
            throw ValidationError("--expires must be from 1s to 7d.")
        }
        guard upload else { return }
        guard version.versionId == nil, version.time.at == nil else {
            throw ValidationError("--upload makes a new object, so it takes neither --version-id nor --at.")
        }
        guard object.allSatisfy({ $0 != $0.asFolder }) else {
            throw ValidationError("--upload needs the name of an object: s3://BUCKET/KEY.")
        }
    }

    func run(_ client: S3Client) throws {
        let links = try object.map { location in
            guard !upload else { return client.endpoint.link(to: location, isUpload: true, lifetime: expires) }
            let entry = try version.find(location, client).entry
            return client.endpoint.link(to: entry.location, versionID: entry.versionID, lifetime: expires)
        }
        for link in links {
            access.show(JSONValue(fields: ["url": link.url, "expires": link.expires.description]), or: link.url)
        }
    }
}
