import ArgumentParser
import JSON
import ObjectClient

/// `ringfort ls`
struct ListCommand: EndpointCommand {
    static let configuration = CommandConfiguration(
        commandName: "ls", abstract: "List buckets, or the objects in one.",
        discussion: "Example: ringfort ls -r s3://photos/2030 --at '1h ago'")

    @Argument(
        help: "s3://BUCKET, or a folder, object or prefix in it.", completion: .objects,
        transform: S3Location.init(parsing:))
    var location: [S3Location] = []
    @Flag(name: .shortAndLong, help: "Also list the contents of folders.") var recursive = false
    @OptionGroup var versions: ListedVersionOptions
    @OptionGroup var access: EndpointOptions

    func validate() throws {
        guard !location.isEmpty || (!recursive && versions.choice == .current) else {
            throw ValidationError("-r, --versions and --at need a bucket: s3://BUCKET")
        }
    }

    /// Prints rows as they arrive. After an error the JSON array stays open, so that it cannot pass for complete.
    func run(_ client: S3Client) throws {
        var count = 0
        func show(_ entry: ObjectEntry, as name: String) {
            var entry = entry
            // So that --at with a version's time finds that version.
            if versions.versions { entry.modified = entry.existsFrom }
            print(access.json ? (count == 0 ? "[" : ",\n") + entry.json.text : row(entry, name), terminator: "")
            count += 1
        }
        if location.isEmpty {
            for bucket in try client.buckets() { show(bucket, as: bucket.location.description) }
        }
        for place in location {
            try client.listFolderOrPrefix(place, versions.choice, recursive: recursive) { entry, name in
                show(
                    entry, as: location.count > 1 ? entry.location.description : name.isEmpty ? "./" : name.description)
            }
        }
        if access.json { print(count == 0 ? "[]" : "]") }
    }

    private func row(_ entry: ObjectEntry, _ name: String) -> String {
        var columns = [(entry.modified?.description ?? "").padded(20)]
        switch entry.kind {
        case .object: columns.append(readableSize(entry.size).rightAligned)
        case .folder: columns.append("folder".rightAligned)
        case .deleteMarker: columns.append("deleted".rightAligned)
        case .bucket: break
        }
        if versions.versions, let id = entry.versionID {
            columns += [id.padded(16), entry.isLatest ? "latest" : "old   "]
        }
        return (columns + [name]).joined(separator: "  ").escapedForTerminal + "\n"
    }
}

extension ObjectEntry {
    var json: JSONValue {
        JSONValue(omittingNil: [
            "type": kind.rawValue, "bucket": location.bucket, "key": kind == .bucket ? nil : location.key.description,
            "size": kind == .object ? size : nil, "modified": modified?.description, "etag": etag,
            "version_id": versionID, "latest": versionID == nil ? nil : isLatest,
        ])
    }
}

extension String {
    /// In a column that fits any size.
    var rightAligned: String { "".padded(10 - count) + self }
}
