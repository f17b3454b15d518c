import Daemon
import Glibc
import LocalNode
import S3Protocol

/// What a migration has written besides objects. Only that is changed or deleted by a later run.
final class MigrationRecord {
    /// Digests of an item's states when it was last written.
    struct Entry: Equatable {
        let source: String
        let target: String

        /// It is about to be written, so whatever state it is found in is the migration's own.
        static let pending = Entry(source: "", target: "pending")
    }

    private struct Contents: Codable {
        let source: String
        let items: [String: [String]]
        let buckets: [String: Bool]
        let freed: [String]?
        let served: [String: String]?
    }

    var entries: [String: Entry] = [:]
    /// The buckets that were filled, and whether the migration created them.
    var buckets: [String: Bool] = [:]
    /// The buckets whose files were deleted at the source because they are here. Their copies stay.
    var freed: Set<String> = []
    /// The buckets of `--serve`, each with the digest of its source. That is empty until it has been measured.
    var served: [String: String] = [:]
    let path: String
    /// `nil` in a dry run, which saves nothing.
    private let lock: OpenFile?

    private static let version = 1
    private static let maxBytes = 64 << 20

    /// The default place, which differs for each pair of stores.
    static func path(from source: String, to target: S3Endpoint) throws -> String {
        guard
            let state = environmentVariable("XDG_STATE_HOME")
                ?? environmentVariable("HOME").map({ $0 + "/.local/state" })
        else { throw CommandError("there is no home directory for the migration's record; pass --record FILE") }
        return "\(state)/ringfort/migrations/\(Checksum.sha256Hex("\(source) \(target.url)").prefix(16)).json"
    }

    private let source: String

    /// - Parameter source: see `ImportSource.identity`.
    init(path: String, source: String, isDryRun: Bool) throws {
        self.path = path
        self.source = source
        lock = isDryRun ? nil : try Self.lock(path)
        let file = JSONFile(path, version: Self.version)
        guard let saved = try file.read(Contents.self, limit: Self.maxBytes) else { return }
        guard saved.source == source else { throw CommandError("\(path) is the record of another source") }
        entries = try saved.items.mapValues { digests in
            guard digests.count == 2 else { throw CommandError("\(path) is damaged: an item lacks its two digests") }
            return Entry(source: digests[0], target: digests[1])
        }
        buckets = saved.buckets
        freed = Set(saved.freed ?? [])
        served = saved.served ?? [:]
    }

    private static func lock(_ path: String) throws -> OpenFile {
        let folder = ObjectKey(path).parent
        do {
            if !folder.isEmpty { _ = try LocalPath.openFolder(folder.description, creating: true, mode: 0o700) }
            let file = try OpenFile(path + ".lock", flags: O_RDWR | O_CREAT | O_NOFOLLOW, mode: 0o600)
            guard file.lock() else { throw CommandError("another migration between these stores is running") }
            return file
        } catch let error as FileError {
            throw CommandError("the migration's record cannot be written: \(error). Pass --record FILE.")
        }
    }

    func save() throws {
        guard lock != nil else { return }
        let contents = Contents(
            source: source, items: entries.mapValues { [$0.source, $0.target] }, buckets: buckets,
            freed: freed.isEmpty ? nil : freed.sorted(), served: served.isEmpty ? nil : served)
        let bytes = JSONFile(path, version: Self.version).encode(contents)
        try AtomicFile.update(bytes, at: path, mode: 0o600, usesReserve: false)
    }

    /// The rest of the names that begin with `prefix`.
    func names(after prefix: String) -> [String] {
        entries.keys.filter { $0.hasPrefix(prefix) }.map { String($0.dropFirst(prefix.count)) }.sorted()
    }
}
