internal import JSON

/// A drive's `format.json`, which names the drives of its pool.
struct DriveFormat {
    let deployment: String
    let drive: String
    /// The ids of the drives in each erasure set.
    let sets: [[String]]

    static let maxBytes = 1 << 20

    init(parsing bytes: [UInt8]) throws(VolumeError) {
        let document = try? JSONValue(parsing: bytes)
        guard let format = document?["format"]?.string else { throw VolumeError("its format.json is damaged") }
        let layout = document?["xl"]
        guard format == "xl" || format == "xl-single", layout?["version"]?.string == "3" else {
            throw VolumeError(
                "it has the format of MinIO's file system mode or of a MinIO from before 2019, which cannot be read. "
                    + MetadataFile.liveRemedy, isFinal: true)
        }
        let sets = (layout?["sets"]?.array ?? []).map { ($0.array ?? []).compactMap(\.string) }
        guard let deployment = document?["id"]?.string, let drive = layout?["this"]?.string,
            sets.joined().contains(drive), sets.allSatisfy({ 1...MetadataFile.maxShards ~= $0.count })
        else { throw VolumeError("its format.json is damaged") }
        self.deployment = deployment
        self.drive = drive
        self.sets = sets
    }
}

/// The drives that share the shards of an object.
struct ErasureSet: Sendable {
    struct Drive {
        let root: FilePath
        /// Whether MinIO was still filling it, so that it may lack any object.
        let isHealing: Bool
    }

    /// In the set's order, with `nil` for a missing one.
    let drives: [Drive?]

    /// Whether this many drives that do not answer, besides the missing ones, could hide an object from all others.
    func isBlind(failures: Int) -> Bool { (drives.count { $0?.isHealing != false } + failures) * 2 > drives.count }

    /// The versions in a directory, such as `bucket/key`, in no order.
    func versions(at directory: [UInt8]) throws(VolumeError) -> [ObjectVersion] {
        var quorum = VersionQuorum(size: drives.count)
        for (position, drive) in drives.enumerated() {
            guard let drive else {
                quorum.addUnknown()
                continue
            }
            let path = drive.root / directory
            do {
                if let file = try (path / MetadataFile.name).read(limit: MetadataFile.maxBytes) {
                    try quorum.add(MetadataFile.parse(file), position: position, path: path)
                } else if (path / "xl.json").isFile {
                    quorum.add(damage: "MinIO wrote it before June 2020. \(MetadataFile.liveRemedy)")
                } else if drive.isHealing {
                    quorum.addUnknown()
                }
            } catch { quorum.add(damage: "\(path / MetadataFile.name) cannot be read: \(error)") }
        }
        return try quorum.versions()
    }
}
