internal import Daemon
internal import Glibc

/// Something on MinIO's drives cannot be read. The description is for the user.
package struct VolumeError: Error, CustomStringConvertible {
    package let description: String
    /// Whether other drives cannot make up for it.
    package let isFinal: Bool

    init(_ description: String, isFinal: Bool = false) {
        self.description = description
        self.isFinal = isFinal
    }
}

/// The drives of a stopped MinIO; see `Documentation/formats/minio-drives.md`.
///
/// It only reads. Its calls block, and any number of threads may make them.
package final class MinIOVolume: Sendable {
    package let deploymentID: String
    /// The directories that are drives, as they were given.
    package let drives: [String]
    /// Of the first pool.
    package let drivesPerSet: Int
    private let driveWarnings: [String]
    /// Those of all pools.
    let sets: [ErasureSet]
    let secrets: VolumeSecrets

    static let systemBucket = ".minio.sys"
    private static let maxBuckets = 500_000

    /// Whether MinIO has formatted the directory.
    package static func isDrive(_ path: String) -> Bool { (FilePath(path) / systemBucket / "format.json").isFile }

    /// - Parameters:
    ///   - directories: in any order. Up to half of the drives of each erasure set may be missing or empty.
    ///   - variable: returns one of MinIO's environment variables; `nil` stands for those of this process.
    package init(_ directories: [String], variable: ((String) -> String?)? = nil) throws(VolumeError) {
        var warnings: [String] = []
        let found = try Self.formats(of: directories, warnings: &warnings)
        guard let first = found.first else {
            let cause = warnings.first ?? "no directory was given"
            throw VolumeError("there is no drive of MinIO here: \(cause)")
        }
        var paths: [String: String] = [:]
        var pools: [[[String]]] = []
        for (path, format) in found {
            guard format.deployment == first.format.deployment else {
                throw VolumeError("\(first.path) and \(path) belong to different MinIOs")
            }
            if let twin = paths.updateValue(path, forKey: format.drive) {
                throw VolumeError("\(twin) and \(path) are the same drive")
            }
            if !pools.contains(format.sets) { pools.append(format.sets) }
        }
        sets = pools.joined().map { ErasureSet(drives: $0.map { paths[$0].map(Self.drive) }) }
        for set in sets where set.isBlind(failures: 0) {
            let usable = set.drives.count { $0?.isHealing == false }
            let cause = warnings.first.map { " (\($0))" } ?? ""
            throw VolumeError(
                "an erasure set has only \(usable) of its \(set.drives.count) drives\(cause). Name all of MinIO's "
                    + "drives, as in /mnt/drive{1...4}. If they are on several machines, migrate from MinIO's address")
        }
        let total = sets.reduce(0) { $0 + $1.drives.count }
        if found.count < total {
            warnings.append("\(total - found.count) of MinIO's \(total) drives are missing; parity makes up for them")
        }
        deploymentID = first.format.deployment
        drives = found.map(\.path)
        drivesPerSet = first.format.sets[0].count
        driveWarnings = warnings
        secrets = VolumeSecrets(variable ?? { getenv($0).map { String(cString: $0) } })
        try requirePools(found: pools.count)
    }

    /// Names the drives that are missing or damaged, and a check that was not possible.
    package var warnings: [String] {
        do { _ = try systemFile("pool.bin") } catch {
            return driveWarnings + ["\(error). If MinIO had a further pool, name its drives too"]
        }
        return driveWarnings
    }

    private static func formats(of directories: [String], warnings: inout [String]) throws(VolumeError)
        -> [(path: String, format: DriveFormat)]
    {
        var found: [(path: String, format: DriveFormat)] = []
        for path in directories {
            do {
                guard let file = try (FilePath(path) / systemBucket / "format.json").read(limit: DriveFormat.maxBytes)
                else { throw VolumeError("it has no \(systemBucket)/format.json") }
                found.append((path, try DriveFormat(parsing: file)))
            } catch {
                if (error as? VolumeError)?.isFinal == true { throw VolumeError("\(path): \(error)") }
                warnings.append("\(path) is left out: \(error)")
            }
        }
        return found
    }

    private static func drive(at path: String) -> ErasureSet.Drive {
        let root = FilePath(path)
        return ErasureSet.Drive(root: root, isHealing: (root / systemBucket / "buckets/.healing.bin").isFile)
    }

    /// No `format.json` mentions another pool, whose objects would be missed in silence.
    private func requirePools(found: Int) throws(VolumeError) {
        guard let file = try? systemFile("pool.bin"), file.count > 4 else { return }
        var range = 4..<file.count
        let pools = (try? MessagePack(file, &range))?["pls"]?.elements ?? []
        let inUse = pools.filter { $0["dec"]?["cmp"]?.integer != 1 }
        guard inUse.count > found else { return }
        let names = inUse.prefix(10).compactMap { $0["cl"]?.bytes?.prefix(200).text.debugDescription }
        throw VolumeError(
            "MinIO has \(inUse.count) pools, and the drives of \(found) were given. It knew them as "
                + names.joined(separator: ", "))
    }

    /// Their names, sorted. A directory that most drives of each set lack is the remnant of a deleted bucket.
    package func buckets() throws(VolumeError) -> [String] {
        var buckets: Set<String> = []
        for set in sets {
            var counts: [String: Int] = [:]
            var unknown = set.drives.count { $0?.isHealing != false }
            var failures = 0
            for case let drive? in set.drives where !drive.isHealing {
                do {
                    try drive.root.forEachEntry { name, kind in
                        guard kind != .other, Self.isBucketName(name), counts.count <= Self.maxBuckets else {
                            return
                        }
                        counts[name.text, default: 0] += 1
                    }
                } catch {
                    failures += 1
                    if set.isBlind(failures: failures) { throw VolumeError("\(error)") }
                }
            }
            unknown += failures
            guard counts.count <= Self.maxBuckets else { throw VolumeError("there are too many buckets") }
            buckets.formUnion(counts.filter { ($0.value + unknown) * 2 >= set.drives.count }.keys)
        }
        let removal = VolumeRemoval(self)
        return buckets.sorted().filter { name in
            !removal.hasBegun(name) && !drives.contains { Self.isRingfort(FilePath($0) / name) }
        }
    }

    /// Whether it is the data directory of a store that shares the drive.
    static func isRingfort(_ directory: FilePath) -> Bool { (directory / DirectoryLock.fileName).isFile }

    static func isBucketName(_ name: [UInt8]) -> Bool {
        func isLetterOrDigit(_ byte: UInt8) -> Bool { (byte | 32) &- 97 < 26 || byte &- 48 < 10 }
        return 3...63 ~= name.count && isLetterOrDigit(name[0]) && isLetterOrDigit(name[name.count - 1])
            && name.allSatisfy { isLetterOrDigit($0) || "._-:".utf8.contains($0) }
    }

    /// Throws if the bucket, or most drives of an erasure set, have gone since the volume was opened.
    package func requirePresent(_ bucket: String) throws(VolumeError) {
        let lacksDrives = sets.contains { set in
            let usable = set.drives.compactMap { $0?.isHealing == false ? $0?.root : nil }
            return set.isBlind(failures: usable.count { !($0 / Self.systemBucket / "format.json").isFile })
        }
        guard lacksDrives || !drives.contains(where: { (FilePath($0) / bucket).status != nil }) else { return }
        throw VolumeError("MinIO's files of \(bucket) are no longer in \(drives.joined(separator: ", "))")
    }

    /// Looks one key up; `nil` if it has no versions.
    package func find(_ key: [UInt8], in bucket: String) -> StoredKey? {
        let name = key.last == FilePath.slash ? key.dropLast() + KeyWalk.folderSuffix : key[...]
        let path = Array(bucket.utf8) + [FilePath.slash] + name
        let isValid = path.split(separator: FilePath.slash, omittingEmptySubsequences: false).allSatisfy { component in
            component.count <= 255 && !component.contains(0) && !["", ".", ".."].contains(component.text)
        }
        guard isValid, !key.reversed().starts(with: KeyWalk.folderSuffix.reversed()) else { return nil }
        return stored(key, at: path, in: sets)
    }

    /// Several pools can have versions of one key.
    func stored(_ key: [UInt8], at directory: [UInt8], in sets: [ErasureSet]) -> StoredKey? {
        var versions: [ObjectVersion] = []
        do { for set in sets { versions += try set.versions(at: directory) } } catch {
            return StoredKey(key: key, failure: error.description)
        }
        guard versions.count > 1 else { return versions.isEmpty ? nil : StoredKey(key: key, versions: versions) }
        versions.sort {
            ($0.modified, $0.problem == nil ? 1 : 0, $0.id) > ($1.modified, $1.problem == nil ? 1 : 0, $1.id)
        }
        var seen: Set<String> = []
        return StoredKey(key: key, versions: versions.filter { seen.insert($0.id).inserted })
    }
}
