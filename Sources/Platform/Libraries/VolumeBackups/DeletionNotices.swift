import DiskImages

/// Tells other clouds at a target which chunks a deletion may remove. See Documentation/formats/volume-backup.md.
///
/// A deletion writes a notice and then lists the manifests. A backup writes its manifest and then reads the notices.
/// So at least one of them sees the other, and neither waits.
package struct DeletionNotices: Sendable {
    /// For how long a request to delete is taken to be able to hang.
    package static let lifetimeSeconds: Int64 = 90 * 86_400
    static let maxObjectsEach = 4096
    private static let maxObjects = 1_000_000

    private let repository: any BackupRepository
    private let folder: String
    private let now: Int64
    private let newID: @Sendable () -> String

    /// `now` is in seconds since 1970.
    package init(of archive: BackupArchive, now: Int64, newID: @escaping @Sendable () -> String) {
        repository = archive.repository
        folder = "\(archive.project)/deletions/"
        self.now = now
        self.newID = newID
    }

    /// Returns the notice's name, or `nil` if the target does not take it, as when it is full.
    func post(_ objects: [String]) -> String? {
        let name = "\(now).\(newID())"
        if (try? write(objects, to: name)) != nil { return name }
        try? repository.delete(folder + name)
        return nil
    }

    /// Deletes or, under object lock, empties a notice with nothing left. A failure only costs spare copies.
    func reduce(_ name: String, to objects: [String]) {
        if objects.isEmpty, (try? repository.delete(folder + name)) != nil { return }
        try? write(objects, to: name)
    }

    /// All objects that may yet be removed.
    func objects(progress: Progress) throws -> Set<String> {
        var all: Set<String> = []
        try forEach(progress: progress) { _, objects in
            all.formUnion(objects)
            guard all.count <= Self.maxObjects else {
                throw BackupError.refused("The backup target has too many unfinished deletions in \(folder).")
            }
        }
        return all
    }

    /// Removes the notices that are empty or have expired.
    func prune(progress: Progress) throws {
        try forEach(progress: progress) { name, objects in
            if objects.isEmpty { try? repository.delete(folder + name) }
        }
    }

    private func forEach(progress: Progress, _ body: (_ name: String, _ objects: [String]) throws -> Void) throws {
        try repository.forEachPage(prefix: folder) { names in
            for name in names where ObjectName.isValid(name) {
                guard let time = Int64(name.prefix { $0 != "." }) else { continue }
                try progress(0)
                try body(name, time < now - Self.lifetimeSeconds ? [] : read(name))
            }
        }
    }

    private func read(_ name: String) throws -> [String] {
        do {
            // Under object lock, this form of `get` returns the newest version.
            let bytes = try repository.get(folder + name, decode: { $0 }) ?? []
            return bytes.split(separator: UInt8(ascii: "\n")).map { String(decoding: $0, as: UTF8.self) }
        } catch BackupError.damaged { return [] }
    }

    private func write(_ objects: [String], to name: String) throws {
        try repository.replace(folder + name, Array((objects.joined(separator: "\n") + "\n").utf8))
    }
}
