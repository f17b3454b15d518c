import BackupChunks
package import Daemon
import Glibc
import JSON
import NIOCore
package import PlatformKit
package import VirtualDisk

/// The backups of the cloud's database in the store. See Documentation/formats/cloud-backup.md.
package struct DatabaseArchive: Sendable {
    /// A backup exists once this is stored.
    package struct Manifest: StoredValue {
        package struct File: StoredValue {
            package let name: String
            /// The SHA-256 of each chunk.
            var chunks: [String] = []

            package var chunkNames: [String] { chunks.indices.map { "\(name)-\($0)" } }
        }

        static let currentVersion = 1

        var version = currentVersion
        /// Tells its chunks from those of another node's attempt in the same second.
        let attempt: String
        /// What the services' rows looked like, and how long copying them took.
        package let changeMark: String
        var milliseconds: Int64
        /// Above that of every earlier backup, and at least the trusted time in seconds. Without it, the name's time.
        package var sequence: Int64?
        /// Whether the database has the sequence too; see `DatabaseSequence`.
        var isRecorded: Bool?
        package internal(set) var bytes: Int64 = 0
        package var files: [File] = []
        /// What a recovery would not bring back.
        package var leftOut: [StateTables.LeftOut]?
    }

    /// A backup is missing, damaged or of a later release.
    package struct Failure: Error, CustomStringConvertible {
        package let description: String

        package init(description: String) { self.description = description }
    }

    /// The hidden container.
    package static let container = "cloud-backups"

    package let store: any DiskStore

    package init(store: any DiskStore) { self.store = store }

    /// In the order in which they were taken, whatever the clock said.
    package func names() throws -> [BackupName] { try entries().map(\.name) }

    /// By the times in their names. This reads no manifest.
    package func namesByTime() throws -> [BackupName] {
        try objects(under: "backups/").compactMap { BackupName($0.dropFirst("backups/".count)) }.sorted()
    }

    func entries() throws -> [BackupName.Entry] {
        try namesByTime().map { name in
            do { return (name, try manifest(of: name)?.sequence ?? name.time) } catch is Failure {
                return (name, name.time)
            }
        }.sorted { ($0.sequence, $0.name) < ($1.sequence, $1.name) }
    }

    /// `nil` if there is no such backup.
    package func manifest(of name: BackupName) throws -> Manifest? {
        guard let bytes = try get("backups/\(name)", of: name) else { return nil }
        let json = try? JSONValue(parsing: Array(bytes.readableBytesView))
        guard json?["version"]?.integer ?? 0 <= Manifest.currentVersion else {
            throw Failure(description: "the backup \(name) is of a later version of Ringfort")
        }
        guard let manifest = try? json?.read(as: Manifest.self) else { throw Self.damaged(name) }
        return manifest
    }

    /// Stores the files `NAME.db` of a directory. Returns false if another node has just taken the name.
    func write(_ name: BackupName, files: [String], in directory: String, _ manifest: Manifest) throws -> Bool {
        var manifest = manifest
        let prefix = "chunks/\(name)/\(manifest.attempt)/"
        for service in files {
            var file = Manifest.File(name: service)
            try ScratchFolder.read("\(directory)/\(service).db", inPiecesOf: Chunk.size) { piece in
                let chunk = ByteBuffer(bytes: Chunk.encode(piece))
                _ = try store.put("\(prefix)\(service)-\(file.chunks.count)", chunk, if: .absent)
                file.chunks.append(ChunkHash(of: piece).hex)
                manifest.bytes += Int64(chunk.readableBytes)
            }
            manifest.files.append(file)
        }
        let text = ByteBuffer(string: manifest.stored.text)
        if try store.put("backups/\(name)", text, if: .absent) || store.get("backups/\(name)") == text { return true }
        try store.delete(objects(under: prefix))
        return false
    }

    /// Writes its files to a directory, and checks every chunk.
    func read(_ name: BackupName, to directory: String) throws {
        guard let manifest = try manifest(of: name) else {
            throw Failure(description: "there is no backup \(name): `ringfort cloud backup list` lists them")
        }
        try Self.unpack(manifest.files, of: name, to: directory) { try chunk($0, of: name, manifest) }
    }

    /// A chunk as it is stored, by its name within the backup.
    package func chunk(_ chunk: String, of name: BackupName, _ manifest: Manifest) throws -> [UInt8]? {
        try get("chunks/\(name)/\(manifest.attempt)/\(chunk)", of: name).map { Array($0.readableBytesView) }
    }

    private func get(_ object: String, of name: BackupName) throws -> ByteBuffer? {
        do { return try store.get(object) } catch DiskError.corrupt { throw Self.damaged(name) }
    }

    package static func unpack(
        _ files: [Manifest.File], of name: BackupName, to directory: String, chunk: (String) throws -> [UInt8]?
    ) throws {
        for file in files {
            guard !file.name.contains("/") else { throw damaged(name) }
            try ScratchFolder.write("\(directory)/\(file.name).db", pieces: file.chunks.count) { number in
                guard let stored = try chunk("\(file.name)-\(number)"), let hash = ChunkHash(hex: file.chunks[number]),
                    let piece = try? Chunk.decode(stored, expecting: hash)
                else { throw damaged(name) }
                return piece
            }
        }
    }

    /// Deletes the backups that have expired, and what interrupted ones have left a day ago or more.
    package func prune(days: Int, clock: WallClock) throws {
        let now = clock.earliestSeconds
        let latest = Int64(clock.latestTicks / WallClock.ticksPerSecond)
        let expired = BackupName.expired(among: try entries(), days: days, now: now, latest: latest)
        try store.delete(expired.map { "backups/\($0)" })
        let chunks = Dictionary(grouping: try objects(under: "chunks/")) {
            $0.split(separator: "/").dropFirst().first ?? ""
        }
        for (folder, objects) in chunks {
            guard let name = BackupName(folder) else { continue }
            // A listing can lag, so only the manifest itself says that a backup is gone.
            if try expired.contains(name)
                || now - name.time > 86_400 && store.get("backups/\(name)", .range(0..<1)) == nil
            {
                try store.delete(objects)
            }
        }
    }

    private func objects(under prefix: String) throws -> [String] {
        var names: [String] = []
        try store.forEachPage(prefix: prefix) { page in
            names += page.map(\.name)
            return true
        }
        return names
    }

    package static func damaged(_ name: BackupName) -> Failure {
        Failure(description: "the backup \(name) is damaged. Choose another from `ringfort cloud backup list`")
    }
}
