import Daemon
import Glibc
import JSON
package import LocalNode
import Ring
import SQL

/// Collects everything of a node that is not an object. The node may be running.
package struct CreateBackup {
    let source: ClusterDirectory
    /// The version of this program, for the manifest.
    let version: String

    static let manifestName = "backup.json"
    static let formatVersion = 1

    package init(source: ClusterDirectory, version: String) {
        self.source = source
        self.version = version
    }

    /// Writes the archive and returns the names of the files in it.
    package func write(to output: FileStream) throws -> [String] {
        let identity = try source.open()
        return try StagingDirectory.with(in: source) { staging in
            let cloudFiles = try cloudFiles()
            // Databases come before keys, so that the backup has the key for every encrypted row.
            var names = try snapshotDatabases(cloudFiles.filter { $0.hasSuffix(".db") }, into: staging)
            // Before the files, so that they are at least as new.
            let sequence = try StateRecord(source).sequence
            // They are replaced atomically or grow by whole changes, so a plain copy is consistent.
            let stateFiles = try source.stateFiles().filter { !$0.hasSuffix(".ring.gz") }
            for name in stateFiles + cloudFiles.filter({ DataFile.wayBack(of: $0) == nil }) {
                guard let bytes = try AtomicFile.read(source.file(name), limit: DataFile.maxLength) else { continue }
                try FileStream(creating: staging.prepare(name)).write(bytes)
                names.append(name)
            }
            let manifest = JSONValue(fields: [
                "version": Self.formatVersion, "ringfort": version, "cluster_id": identity.clusterID,
                "created": WallClock.system.seconds, "sequence": sequence,
            ])
            try FileStream(creating: staging.prepare(Self.manifestName)).write(manifest.encoded)
            try NodeArchive.write([Self.manifestName] + names, from: staging.directory.path, to: output)
            return names
        }
    }

    /// Writes the archive to a file, which appears only when it is complete, and belongs to the user who ran the command.
    package func write(toFile file: String, replacing: Bool) throws -> [String] {
        var facts = stat()
        if try FileOwner.asCaller({ lstat(file, &facts) == 0 }) {
            guard facts.st_mode & S_IFMT == S_IFREG else { throw CommandError("\(file) is not a regular file") }
            guard replacing else { throw CommandError("\(file) exists. Add --force to replace it") }
        }
        let draft = "\(file).\(getpid()).partial"
        let output = try FileOwner.asCaller { try FileStream(creating: draft) }
        defer { _ = try? FileOwner.asCaller { unlink(draft) } }
        let names = try write(to: output)
        try output.sync()
        try FileOwner.asCaller {
            guard rename(draft, file) == 0 else { throw FileError(operation: "rename", path: file, code: errno) }
            try AtomicFile.syncDirectory(FileStream.parent(of: file))
        }
        return names
    }

    private func snapshotDatabases(_ files: [String], into staging: StagingDirectory) throws -> [String] {
        // With PostgreSQL, the SQLite files are what was imported once, and are out of date.
        if let url = try MemberFile.open(source)?.cloudDatabase {
            let schemas = try PostgreSQLDump(url: url).write(to: staging.prepare(PostgreSQLDump.fileName))
            return schemas.isEmpty ? [] : [PostgreSQLDump.fileName]
        }
        for name in files { try DatabaseBackup.snapshot(source.file(name), to: staging.prepare(name)) }
        return files
    }

    /// The regular files in `cloud`.
    private func cloudFiles() throws -> [String] {
        guard access(source.file("cloud"), F_OK) == 0 else { return [] }
        return try ClusterDirectory.readEntries(of: source.file("cloud")).map { "cloud/\($0)" }
            .filter { ClusterDirectory.isRegularFile(source.file($0)) }
    }
}
