import LocalNode

/// The number and size of the objects in a folder.
package struct FolderUsage {
    package let location: S3Location
    package var objects = 0
    package var bytes: Int64 = 0

    fileprivate mutating func add(_ entry: ObjectEntry) {
        objects += 1
        bytes &+= entry.size
    }
}

extension S3Client {
    /// The total comes last, after those of the folders directly below `location` if `byFolder` is set.
    package func usage(of location: S3Location, _ choice: VersionChoice, byFolder: Bool) throws -> [FolderUsage] {
        var total = FolderUsage(location: location)
        var folders: [FolderUsage] = []
        try listFolderOrPrefix(location, choice, recursive: true) { entry, name in
            guard entry.kind == .object else { return }
            total.add(entry)
            guard byFolder, let slash = name.bytes.firstIndex(of: ObjectKey.slash) else { return }
            let key = ObjectKey(bytes: entry.location.key.bytes.dropLast(name.bytes.count - slash - 1))
            if folders.last?.location.key != key {
                try folders.appendWithinLimit(FolderUsage(location: location.root.appending(key)))
            }
            folders[folders.count - 1].add(entry)
        }
        return folders + [total]
    }
}

/// Bytes for people: `5 B`, `1.5 MiB`.
package func readableSize(_ bytes: Int64) -> String { bytes < 1024 ? "\(bytes) B" : Terminal.size(bytes) }
