import DiskImages
import JSON
import Synchronization
import Testing

@testable import VolumeBackups

/// A bucket in memory that takes packs. Several clouds can use it, each through a connection of its own.
final class MemoryTarget: Sendable {
    let objects: Mutex<[String: [UInt8]]>

    init(_ objects: [String: [UInt8]] = [:]) { self.objects = Mutex(objects) }

    var contents: [String: [UInt8]] { objects.withLock { $0 } }

    func names(_ part: String = "/") -> [String] { contents.keys.filter { $0.contains(part) }.sorted() }

    func remove(_ names: [String]) { objects.withLock { for name in names { $0[name] = nil } } }

    func flipLastByte(of name: String) {
        objects.withLock { objects in
            if let count = objects[name]?.count { objects[name]?[count - 1] ^= 1 }
        }
    }

    /// Packs hold four chunks of a `PatternDisk`.
    func cloud(key: BackupKey? = nil, through connection: Connection? = nil) -> BackupArchive {
        var archive = BackupArchive(connection ?? Connection(to: self), project: "p", key: key)
        archive.notices = DeletionNotices(of: archive, now: 0) { "\(UInt64.random(in: .min ... .max))" }
        archive.notices?.pauseMilliseconds = [0, 0]
        archive.limits.memory = TransferMemory()
        archive.limits.maxOutage = .zero
        archive.limits.packBytes = 4 * Chunk.encode(PatternDisk.chunk(1)).count
        return archive
    }

    /// Records requests such as "put p/backups/a", and lets `around` carry out each of them, one at a time.
    final class Connection: BackupRepository {
        typealias Around = @Sendable (_ request: String, _ number: Int, _ perform: () -> Void) throws -> Void

        let takesPacks: Bool
        private let target: MemoryTarget
        private let around: Around
        private let log = Mutex<[String]>([])

        init(
            to target: MemoryTarget, takesPacks: Bool = true,
            around: @escaping Around = { _, _, perform in perform() }
        ) {
            self.takesPacks = takesPacks
            self.target = target
            self.around = around
        }

        var requests: [String] { log.withLock { $0 } }

        func get(_ name: String) throws -> [UInt8]? { try send("get \(name)")[name] }
        func size(of name: String) throws -> Int? { try send("size \(name)")[name]?.count }
        func put(_ name: String, _ bytes: [UInt8]) throws { try send("put \(name)", storing: [name: bytes]) }
        func delete(_ name: String) throws { try send("delete \(name)", removing: [name]) }

        func list(prefix: String, after marker: String) throws -> [RepositoryEntry] {
            try send("list \(prefix)").filter { $0.key.hasPrefix(prefix) && $0.key > marker }
                .map { RepositoryEntry(name: $0.key, size: $0.value.count) }.sorted { $0.name < $1.name }
                .markingEnd(if: true)
        }

        /// Returns all objects as they are afterwards.
        @discardableResult
        private func send(_ request: String, storing new: [String: [UInt8]] = [:], removing old: [String] = []) throws
            -> [String: [UInt8]]
        {
            try log.withLock { log in
                log.append(request)
                try around(request, log.count - 1) {
                    target.objects.withLock { $0.merge(new) { _, bytes in bytes } }
                    target.remove(old)
                }
            }
            return target.contents
        }
    }
}

extension PatternDisk {
    static func chunk(_ byte: UInt8) -> [UInt8] { [UInt8](repeating: byte, count: Chunk.size) }
}

extension BackupArchive {
    /// Returns how many chunks it has read from the disk.
    @discardableResult
    func backUp(_ id: String, _ chunks: [Int: UInt8], since parent: String? = nil) throws -> Int {
        let disk = PatternDisk(chunks)
        _ = try create(id, of: disk, since: parent, details: .null) { _ in }
        return disk.reads.load(ordering: .relaxed)
    }

    /// What a `PatternDisk` has had, without the chunks that are lost.
    func restored(_ id: String) throws -> [Int: UInt8] {
        var chunks: [Int: UInt8] = [:]
        let manifest = try #require(try self.manifest(of: id))
        try restore(manifest, skipsDamage: true, to: { chunks[Int($1 >> 20)] = $0[$0.count - 1] }, progress: { _ in })
        return chunks
    }

    func remove(_ id: String) throws { try delete([id], keeping: [], journal: { _, _ in }, progress: { _ in }) }
}
