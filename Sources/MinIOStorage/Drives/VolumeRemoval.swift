internal import Daemon
internal import Encoding
internal import Glibc

/// Deletes MinIO's files from its drives. Nothing else in this module writes.
///
/// Other files stay where they are. A note on each drive hides a bucket from the start of its removal, so that a half
/// deleted one is not taken for damaged. The notes count only until a MinIO runs on the drives again.
package struct VolumeRemoval {
    private let volume: MinIOVolume
    private let drives: [FilePath]

    private static let notes = ".minio.deleted"

    /// - Parameter others: directories that belong to it, but that MinIO has not finished formatting.
    package init(_ volume: MinIOVolume, others: [String] = []) {
        self.volume = volume
        drives = (volume.drives + others).map { FilePath($0) }
    }

    /// Returns the directories that stay, because they hold other files.
    package func remove(bucket: String) throws -> [String] {
        guard MinIOVolume.isBucketName(Array(bucket.utf8)) else {
            throw VolumeError("\(bucket.debugDescription) is no name of a bucket")
        }
        try volume.requireStopped()
        for drive in drives {
            _ = (drive / Self.notes).withCString { mkdir($0, 0o755) }
            try AtomicFile.write(Array(MinIOVolume.revision(of: drive).utf8), to: "\(drive / Self.notes / bucket)")
        }
        // Any directory passes for a bucket. Only in one that MinIO has made are the empty folders its own.
        let isOwn = (try? volume.settings(of: bucket))?.created != nil
        return try drives.map { $0 / bucket }.filter { directory in
            try prune(directory, isOfParts: false, removesEmpty: isOwn)
            return try !Self.removeIfEmpty(directory)
        }.map(\.description)
    }

    /// Finishes the removals that were interrupted, and deletes the users and settings. No bucket may be left.
    @discardableResult
    package func removeSystemFiles() throws -> [String] {
        try volume.requireStopped()
        if let bucket = try volume.buckets().first { throw VolumeError("MinIO still has the bucket \(bucket)") }
        var noted: Set<String> = []
        for drive in drives { try (drive / Self.notes).forEachEntry { name, _ in noted.insert(name.text) } }
        let staying = try noted.sorted().filter(hasBegun).flatMap(remove(bucket:))
        // What may be large goes while the drives can still be opened for another attempt.
        for drive in drives { try Self.removeAll(drive / MinIOVolume.systemBucket / "multipart") }
        for drive in drives { try Self.unlink(drive / MinIOVolume.systemBucket / "format.json") }
        for drive in drives {
            try Self.removeAll(drive / MinIOVolume.systemBucket)
            try Self.removeAll(drive / Self.notes)
        }
        return staying
    }

    func hasBegun(_ bucket: String) -> Bool {
        let areCurrent = drives.compactMap { drive in
            (try? (drive / Self.notes / bucket).read(limit: 100)).map { $0.text == MinIOVolume.revision(of: drive) }
        }
        return MinIOVolume.isBucketName(Array(bucket.utf8)) && !areCurrent.isEmpty && !areCurrent.contains(false)
    }

    /// Deletes the objects' files in and below a directory. Returns whether there were any.
    @discardableResult
    private func prune(_ directory: FilePath, isOfParts: Bool, removesEmpty: Bool) throws -> Bool {
        guard !MinIOVolume.isRingfort(directory) else { return false }
        var hadFiles = false
        try Self.forEachEntry(in: directory) { name, kind in
            let path = directory / name
            if kind == .directory {
                let had = try prune(path, isOfParts: UUIDText.isOne(name.text), removesEmpty: removesEmpty)
                if had || removesEmpty { _ = try Self.removeIfEmpty(path) }
                hadFiles = hadFiles || had
            } else if ["xl.meta", "xl.meta.bkp"].contains(name.text)
                || isOfParts && name.starts(with: "part.".utf8) && UInt16(name.dropFirst(5).text) != nil
            {
                try Self.unlink(path)
                hadFiles = true
            }
        }
        return hadFiles
    }

    private static func removeAll(_ directory: FilePath) throws {
        try forEachEntry(in: directory) { name, kind in
            try kind == .directory ? removeAll(directory / name) : unlink(directory / name)
        }
        _ = try removeIfEmpty(directory)
    }

    /// Stops at the first error. A link in place of the directory is not followed.
    private static func forEachEntry(in directory: FilePath, _ visit: ([UInt8], FilePath.Kind) throws -> Void) throws {
        var status = stat()
        guard directory.withCString({ lstat($0, &status) }) != 0 || status.st_mode & S_IFMT == S_IFDIR else { return }
        var failure: (any Error)?
        try directory.forEachEntry { name, kind in
            do { if failure == nil { try visit(name, kind) } } catch { failure = error }
        }
        if let failure { throw failure }
    }

    private static func unlink(_ path: FilePath) throws {
        let code = path.withCString { Glibc.unlink($0) == 0 ? 0 : errno }
        guard code == 0 || code == ENOENT else { throw FileError(operation: "delete", path: "\(path)", code: code) }
    }

    /// Returns whether it is gone.
    private static func removeIfEmpty(_ directory: FilePath) throws -> Bool {
        let code = directory.withCString { rmdir($0) == 0 ? 0 : errno }
        guard [0, ENOENT, ENOTEMPTY, EEXIST, EBUSY, ENOTDIR].contains(code) else {
            throw FileError(operation: "delete", path: "\(directory)", code: code)
        }
        return code == 0 || code == ENOENT
    }
}
