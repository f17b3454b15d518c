package import CloudBackups
import Daemon
import JSON
import PlatformKit
package import VolumeBackups

/// The copies of clouds' databases at one backup target. See Documentation/formats/cloud-backup.md.
package struct OffsiteArchive: Sendable {
    /// One copy. A listing alone orders a cloud's copies.
    package struct Entry: Sendable, Hashable, CustomStringConvertible {
        /// The id of the cluster.
        package let cloud: String
        let sequence: Int64
        package let name: BackupName

        package var description: String { "\(cloud).\(sequence).\(name)" }
    }

    /// A copy exists once this is stored.
    package struct Manifest: StoredValue {
        /// The target, as the cloud had set it up.
        package struct Target: StoredValue {
            package let name: String
            package let isDefault: Bool
            package let lockSeconds, verifySeconds: Int?
        }

        static let currentVersion = 1

        var version = currentVersion
        let files: [DatabaseArchive.Manifest.File]
        /// In hexadecimal, by their purpose.
        let keys: [String: [String]]
        package let target: Target
        /// The lost clouds whose place this one has taken.
        package let predecessors: [String]
        /// The servers that its own recovery is to start, while that is unfinished.
        let unstarted: [String]
        /// The state outside SQL. Copies of earlier releases have none.
        var parts: [PartFile]?
        /// A digest of the parts' change marks.
        var partsMark: String?
        var leftOut: [StateTables.LeftOut]?
    }

    private static let manifests = "cloud-backups/backups/"
    private static let chunks = "cloud-backups/chunks/"

    /// Parts keep their large objects in it too, below `cloud-backups/objects/PART/`.
    package let repository: EncryptedRepository
    let endpoint: RemoteEndpoint

    /// Throws unless the target has a key.
    package init(_ endpoint: RemoteEndpoint) throws {
        guard let key = endpoint.key else {
            throw BackupError.refused("The backup target has no encryption key. Give --key-file.")
        }
        repository = EncryptedRepository(endpoint.repository(), key: key)
        self.endpoint = endpoint
    }

    /// Oldest first.
    package func entries() throws -> [Entry] {
        var entries: [Entry] = []
        try repository.forEachPage(prefix: Self.manifests) { entries += $0.compactMap { Entry($0[...]) } }
        return entries.sorted { ($0.sequence, $0.description) < ($1.sequence, $1.description) }
    }

    package func manifest(of entry: Entry) throws -> Manifest {
        let damaged = BackupError.damaged("The manifest of the cloud's backup \(entry.name) is missing or damaged.")
        guard let bytes = try repository.get(Self.manifests + "\(entry)"), let json = try? JSONValue(parsing: bytes)
        else { throw damaged }
        guard json["version"]?.integer ?? 0 <= Manifest.currentVersion else {
            throw BackupError.refused("The cloud's backup \(entry.name) is of a later version of Ringfort.")
        }
        guard let manifest = try? json.read(as: Manifest.self) else { throw damaged }
        return manifest
    }

    /// Writes its files to a directory, and checks every chunk.
    func read(_ entry: Entry, _ manifest: Manifest, to directory: String) throws {
        try DatabaseArchive.unpack(manifest.files, of: entry.name, to: directory) {
            try repository.get("\(Self.chunks)\(entry)/\($0)")
        }
    }

    func copy(of file: PartFile, in entry: Entry) -> PartCopy {
        PartCopy(cloud: entry.cloud) { body in
            try file.read(get: { try repository.get("\(Self.chunks)\(entry)/\($0)") }, body)
        }
    }

    /// A part of the newest copy after `entry` that has it whole.
    func copy(of part: String, after entry: Entry) throws -> PartCopy? {
        for later in try entries().reversed() where later.cloud == entry.cloud && later.sequence > entry.sequence {
            do {
                guard let file = try manifest(of: later).parts?.first(where: { $0.name == part }), file.failure == nil
                else { continue }
                let found = copy(of: file, in: later)
                try found.forEach { _ in }
                return found
            } catch BackupError.damaged {}
        }
        return nil
    }

    /// Stores a part of a copy that `write` is to complete. If the part itself fails, the result says why.
    func export(_ part: any CopyPart, into entry: Entry, at place: PartPlace, goesOn: () -> Bool) throws -> PartFile {
        var isOwnFailure = true
        do {
            return try PartFile.write(part.name) { write in
                try part.export(for: place, write: write)
            } put: { name, chunk in
                isOwnFailure = false
                guard goesOn() else { throw Fault.ending }
                try repository.put("\(Self.chunks)\(entry)/\(name)", chunk)
                isOwnFailure = true
            }
        } catch {
            guard isOwnFailure else { throw error }
            return PartFile(name: part.name, failure: PartFile.reason(error))
        }
    }

    /// Stores a copy and then locks it, as the target does with other backups. Safe to repeat, also on two nodes.
    func write(_ entry: Entry, _ manifest: Manifest, now: Int64, chunk: (String) throws -> [UInt8]) throws {
        var names = (manifest.parts ?? []).flatMap(\.chunkNames).map { "\(Self.chunks)\(entry)/\($0)" }
        for name in manifest.files.flatMap(\.chunkNames) {
            names.append("\(Self.chunks)\(entry)/\(name)")
            try repository.put("\(Self.chunks)\(entry)/\(name)", chunk(name))
        }
        let date = endpoint.lockDate(at: now)
        // Before the manifest, so that only an interruption in the last request leaves a copy unlocked.
        for name in names { _ = try date.map { try repository.locks?.extend(name, until: $0) } }
        try repository.put(Self.manifests + "\(entry)", manifest.stored.encoded)
        _ = try date.map { try repository.locks?.extend(Self.manifests + "\(entry)", until: $0) }
    }

    /// Deletes the copies of these clouds that have expired, and what interrupted ones have left a day ago or more.
    ///
    /// They stay for at least as long as the target locks backups, so that each locked backup has one.
    func prune(of clouds: Set<String>, days: Int, clock: WallClock) throws {
        let (now, lock) = (clock.earliestSeconds, Int64(endpoint.maxLockSeconds ?? 0))
        var kept = Set(try entries())
        let own = kept.filter { clouds.contains($0.cloud) }.sorted { $0.sequence < $1.sequence }
        let expired = Set(
            BackupName.expired(
                among: own.map { ($0.name, $0.sequence) }, days: days, now: now,
                latest: Int64(clock.latestTicks / WallClock.ticksPerSecond)))
        var deleted: Set<Entry> = []
        for entry in own where expired.contains(entry.name) && now - entry.sequence > lock {
            do { try repository.delete(Self.manifests + "\(entry)") } catch BackupError.locked { continue }
            kept.remove(entry)
            deleted.insert(entry)
        }
        try repository.forEachPage(prefix: Self.chunks) { names in
            for name in names {
                guard let entry = Entry(name.prefix { $0 != "/" }), clouds.contains(entry.cloud), !kept.contains(entry)
                else { continue }
                // A listing can lag, so only the manifest itself says that a copy is gone.
                guard
                    try deleted.contains(entry)
                        || now - entry.sequence > 86_400 + lock && repository.get(Self.manifests + "\(entry)") == nil
                else { continue }
                do { try repository.delete(Self.chunks + name) } catch BackupError.locked {}
            }
        }
        // What earlier releases have only hidden. Somebody else may have hidden the copies that are not yet too old.
        guard let lastDeleted = deleted.map(\.sequence).max() else { return }
        let newest = min(lastDeleted, now - Int64(days) * 86_400 - lock)
        for folder in [Self.manifests, Self.chunks] {
            try? repository.purge(prefix: folder, poll: {}) { name in
                Entry(name.prefix { $0 != "/" }).map {
                    clouds.contains($0.cloud) && $0.sequence <= newest && !kept.contains($0)
                } ?? false
            }
        }
    }
}

extension OffsiteArchive.Entry {
    fileprivate init?(_ text: Substring) {
        let parts = text.split(separator: ".")
        guard parts.count == 3, let sequence = Int64(parts[1]), sequence >= 0, let name = BackupName(parts[2])
        else { return nil }
        self.init(cloud: String(parts[0]), sequence: sequence, name: name)
        guard description == text else { return nil }
    }
}
