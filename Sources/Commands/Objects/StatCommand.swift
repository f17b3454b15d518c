import Access
import ArgumentParser
import JSON
import ObjectClient

/// `ringfort stat`
struct StatCommand: EndpointCommand {
    static let configuration = CommandConfiguration(
        commandName: "stat", abstract: "Show an object's size, checksum, encryption, lock, metadata and tags.",
        discussion: """
            With --json it prints a line for each object.

              ringfort stat s3://photos/cat.jpg
            """)

    @Argument(help: "s3://BUCKET/KEY", completion: .objects, transform: S3Location.init(parsing:))
    var object: [S3Location]
    @OptionGroup var version: ReadVersionOptions
    @OptionGroup var access: EndpointOptions

    private static let labels = ["etag": "ETag", "kms_key": "KMS key"]

    func run(_ client: S3Client) throws {
        var shownCount = 0
        for location in object {
            guard let fields = details(of: location, client) else { continue }
            if access.json {
                print(JSONValue.object(fields).text)
            } else {
                if shownCount > 0 { print("") }
                for line in TextTable(rows: fields.flatMap(Self.rows)).lines { print(line.escapedForTerminal) }
            }
            shownCount += 1
        }
        if shownCount < object.count { throw ExitCode.failure }
    }

    /// `nil` after it has printed an error.
    private func details(of location: S3Location, _ client: S3Client) -> [JSONMember]? {
        do { return try ObjectDetails(version.find(location, client), client).fields } catch {
            let message = error is CommandError ? "\(error)" : "\(location): \(error)"
            Terminal.flush()
            Terminal.say("Error: " + message.escapedForTerminal)
            return nil
        }
    }

    private static func rows(_ field: JSONMember) -> [[String]] {
        let words = field.name.split(separator: "_").joined(separator: " ")
        let label = labels[field.name] ?? words.prefix(1).uppercased() + String(words.dropFirst())
        var values = [text(field.value)]
        if case .object(let members) = field.value { values = members.map { "\($0.name): \(text($0.value))" } }
        return values.enumerated().map { index, value in [index == 0 ? label : "", value] }
    }

    private static func text(_ value: JSONValue) -> String { value.string ?? value.text }
}
