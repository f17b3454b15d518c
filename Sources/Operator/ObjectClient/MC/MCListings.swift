import Glibc
import HTTPClient
import JSON
import LocalNode

/// `mc ls`, `stat`, `find` and `du`, with the columns and fields that scripts read.
enum MCListings {
    static func list(_ call: MCCall) {
        call.forEachArgument { argument in
            let target = try call.target(argument)
            var total = (count: 0, bytes: Int64(0))
            // The versions of a key are numbered from the oldest, which comes last.
            var history: [(entry: ObjectEntry, name: String)] = []
            func flush() {
                for (index, row) in history.enumerated() { show(row.entry, row.name, history.count - index, call) }
                history = []
            }
            func add(_ entry: ObjectEntry, _ name: String) throws {
                if history.last?.entry.location != entry.location { flush() }
                try history.appendWithinLimit((entry, name))
                total = (total.count + 1, total.bytes &+ entry.size)
            }
            func list(_ location: S3Location, below folder: String) throws {
                try target.client.listFolderOrPrefix(
                    location, call.line.has("versions") ? .all : .current, recursive: call.line.has("recursive")
                ) { entry, name in try add(entry, folder + (name.isEmpty ? "/" : name.description)) }
            }
            if let location = target.location {
                try list(location, below: "")
            } else {
                for bucket in try target.client.buckets() {
                    let name = bucket.location.bucket + "/"
                    try call.line.has("recursive") ? list(bucket.location, below: name) : add(bucket, name)
                }
            }
            flush()
            guard call.line.has("summarize") else { return }
            call.report(
                ["", "Total Size: \(size(total.bytes))", "Total Objects: \(total.count)"],
                JSONValue(fields: ["totalObjects": total.count, "totalSize": total.bytes]))
        }
    }

    static func stat(_ call: MCCall) {
        call.forEachArgument { argument in
            let target = try call.target(argument)
            guard let location = target.location else {
                return try target.client.buckets().forEach { showFolder($0.location.bucket, call) }
            }
            guard !location.key.isEmpty else { return try show(Bucket(location, target.client), call) }
            do { try show(target.client.find(location, versionID: call.line["version-id"]), call) } catch {
                guard error is CommandError, !call.line.has("version-id"),
                    (try? target.client.firstEntries(in: location.asFolder, count: 1))?.isEmpty == false
                else { throw error }
                showFolder(Place.remote(location).folderName.bytes.dropLast().text, call)
            }
        }
    }

    /// `--name` is a pattern for the last part of a key.
    static func find(_ call: MCCall) {
        call.forEachArgument { argument in
            let (client, location) = try call.object(argument)
            try client.listFolderOrPrefix(location, .current, recursive: true) { entry, _ in
                let key = entry.location.key
                guard fnmatch(call.line["name"] ?? "*", key.lastComponent.description, 0) == 0 else { return }
                let path = "\(MCCall.aliasName(in: argument))/\(location.bucket)/\(key)"
                call.report(path, ["key": path, "size": entry.size, "lastModified": entry.modified?.description])
            }
        }
    }

    static func usage(_ call: MCCall) {
        call.forEachArgument { argument in
            let (client, location) = try call.object(argument)
            let prefix = argument.split(separator: "/").dropFirst().joined(separator: "/")
            for total in try client.usage(of: location, .current, byFolder: false) {
                let columns = [
                    size(total.bytes).filter { $0 != " " }, "\(total.objects) object\(total.objects == 1 ? "" : "s")",
                    prefix.escapedForTerminal,
                ]
                guard call.printsJSON else { return print(columns.joined(separator: "\t")) }
                call.report([], JSONValue(fields: ["prefix": prefix, "size": total.bytes, "objects": total.objects]))
            }
        }
    }

    private static func show(_ entry: ObjectEntry, _ name: String, _ ordinal: Int, _ call: MCCall) {
        let (time, isFolder) = (entry.modified ?? .now, entry.kind == .folder || entry.kind == .bucket)
        let storageClass = isFolder ? nil : entry.storageClass ?? "STANDARD"
        let amount = size(entry.size).filter { $0 != " " }
        var columns = ["[\(text(time))]" + "".padded(7 - amount.count) + amount]
        if let storageClass { columns.append(storageClass) }
        if let id = entry.versionID { columns += [id, "v\(ordinal)", entry.kind == .deleteMarker ? "DEL" : "PUT"] }
        call.report(
            (columns + [name]).joined(separator: " "),
            [
                "type": isFolder ? "folder" : "file", "lastModified": time.description, "size": entry.size, "key": name,
                "etag": entry.etag ?? "", "versionId": entry.versionID, "versionOrdinal": ordinal,
                "isDeleteMarker": (entry.kind == .deleteMarker).ifSet, "storageClass": storageClass,
            ])
    }

    private static func show(_ head: ObjectHead, _ call: MCCall) {
        let (entry, version) = (head.entry, head.response.header("x-amz-version-id"))
        let name = entry.location.key.bytes.split(separator: ObjectKey.slash).last?.text ?? ""
        let type = entry.location.key.isFolder ? "folder" : "file"
        let metadata = head.metadata.sorted { $0.key < $1.key }.map { name, value in
            let words = name.split(separator: "-", omittingEmptySubsequences: false)
            return JSONMember(
                words.map { $0.prefix(1).uppercased() + $0.dropFirst() }.joined(separator: "-"), .string(value))
        }
        let rows = [
            ("Name", name), ("Date", entry.modified.map(text)), ("Size", size(entry.size)), ("ETag", entry.etag),
            ("VersionID", version), ("Type", type), ("Metadata", ""),
        ]
        let lines = rows.compactMap { label, value in value.map { "\(label.padded(10)): \($0)" } }
        call.report(
            lines + metadata.map { "  \($0.name): \($0.value.string ?? "")" } + [""],
            JSONValue(omittingNil: [
                "name": name, "lastModified": entry.modified?.description, "size": entry.size, "etag": entry.etag,
                "type": type, "metadata": JSONValue.object(metadata), "versionID": version,
            ]))
    }

    private static func show(_ bucket: Bucket, _ call: MCCall) throws {
        // Unlike a response to HEAD, that to a listing says what is wrong.
        _ = try bucket.client.firstEntries(in: bucket.location, count: 1)
        showFolder(bucket.name, call)
    }

    private static func showFolder(_ name: String, _ call: MCCall) {
        call.report(
            ["Name      : \(name)/", "Type      : folder", ""],
            JSONValue(fields: ["name": name + "/", "type": "folder"]))
    }

    private static func text(_ time: ObjectTime) -> String {
        time.description.dropLast().replacing("T", with: " ") + " UTC"
    }

    /// With a decimal only below 10.
    private static func size(_ bytes: Int64) -> String {
        let words = readableSize(bytes).split(separator: " ")
        guard bytes >= 1024, let value = Double(words[0]), value >= 10 else { return readableSize(bytes) }
        return "\(Int(value.rounded())) \(words[1])"
    }
}
