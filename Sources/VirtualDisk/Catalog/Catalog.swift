import Daemon
import NIOCore
import Ring

/// Reads and changes the small objects that describe disks: pointers and records. All calls block.
struct Catalog: Sendable {
    enum Namespace: String {
        case disks, snapshots, histories
    }

    let store: any DiskStore
    /// Only histories depend on it.
    var clock = WallClock.system
    private(set) var reserveAccess = ReserveAccess.none

    /// For taking ownership, checkpoints and deletions, without which a full store could not be relieved.
    var essential: Catalog {
        var catalog = self
        catalog.reserveAccess = .essential
        return catalog
    }

    /// A change fails as `unavailable` after losing this many races in a row.
    private static let maximumAttempts = 1000
    private static let maximumIDLength = 128

    /// In microseconds since 1970.
    func now() -> Int64 { Int64(clock.ticks) * 10 }

    /// The time by which histories expire.
    func trustedTime() -> Int64 { Int64(clock.earliestTicks) * 10 }

    // MARK: Pointers

    func pointer(_ namespace: Namespace, _ id: String) throws -> Pointer? {
        let name = try Self.name(namespace, id)
        return try store.get(name).map { try Pointer(decoding: $0, name: name) }
    }

    /// Creates a pointer unless the id has one, and returns the one it has then.
    func createPointer(_ namespace: Namespace, _ id: String, _ new: Pointer) throws -> Pointer {
        if try store.put(try Self.name(namespace, id), new.encoded(), if: .absent) { return new }
        guard let existing = try pointer(namespace, id) else { throw DiskError.notFound }
        return existing
    }

    func deletePointer(_ namespace: Namespace, _ id: String) throws { try store.delete([try Self.name(namespace, id)]) }

    private static func name(_ namespace: Namespace, _ id: String) throws -> String {
        let isPlain = id.allSatisfy { $0.isASCII && ($0.isLetter || $0.isNumber || "-_.".contains($0)) }
        guard isPlain, (1...maximumIDLength).contains(id.utf8.count) else {
            throw DiskError.invalid("an id has 1 to \(maximumIDLength) letters, digits, dots, dashes and underscores")
        }
        return "\(namespace.rawValue)/\(id)"
    }

    // MARK: Records

    func record(_ key: Key) throws -> DiskRecord? {
        try store.get(key.recordName).map { try DiskRecord(key, decoding: $0) }
    }

    /// The record of a disk that exists.
    func disk(_ id: String) throws -> DiskRecord {
        guard let pointer = try pointer(.disks, id), let record = try record(pointer.disk), !record.isDeleted else {
            throw DiskError.notFound
        }
        return record
    }

    /// A snapshot that exists, and the record of its disk.
    func snapshot(_ id: String) throws -> (disk: DiskRecord, snapshot: DiskRecord.Snapshot) {
        guard let pointer = try pointer(.snapshots, id), let record = try record(pointer.disk) else {
            throw DiskError.notFound
        }
        return (record, record.snapshots[try record.indexOfUsable(pointer.key)])
    }

    /// Does nothing if the record exists.
    func create(_ record: DiskRecord) throws { _ = try store.put(record.key.recordName, record.encoded(), if: .absent) }

    /// Changes a record by compare-and-swap and returns the result. Throws `notFound` if there is no record.
    ///
    /// - Parameter change: may be called again, also with a record that it has already changed.
    func update(_ key: Key, _ change: (inout DiskRecord) throws -> Void) throws -> DiskRecord {
        for _ in 0..<Self.maximumAttempts {
            guard let bytes = try store.get(key.recordName) else { throw DiskError.notFound }
            let old = try DiskRecord(key, decoding: bytes)
            var new = old
            try change(&new)
            guard new != old else { return old }
            new.revision &+= 1
            if try store.put(key.recordName, new.encoded(), if: .unchanged(bytes), reserveAccess: reserveAccess) {
                return new
            }
        }
        throw DiskError.unavailable("too many concurrent changes to one disk")
    }

    /// Records a checkpoint. Throws `fenced` unless the head's epoch is the newest that was claimed.
    ///
    /// - Parameter change: what else changes in the same step.
    func moveHead(
        of key: Key, to head: DiskRecord.Head, and change: (inout DiskRecord) throws -> Void = { _ in }
    ) throws -> DiskRecord {
        do {
            return try update(key) { record in
                guard !record.isDeleted, record.claim == head.position.epoch else { throw DiskError.fenced }
                record.head = head
                try change(&record)
                record.advanceHistory(at: now(), trusted: trustedTime())
            }
        } catch DiskError.notFound { throw DiskError.fenced }
    }

    // MARK: Maps

    /// Stores the state of a disk before a position. All who save the same position save the same contents.
    func save(_ map: ExtentMap, of disk: Key, before position: LogPosition) throws -> ObjectID {
        let id = ObjectID(disk: disk, position: position)
        _ = try store.put(id.name(.map), map.encoded(), if: .absent, reserveAccess: reserveAccess)
        return id
    }

    func loadMap(_ id: ObjectID?) throws -> ExtentMap {
        guard let name = id?.name(.map) else { return ExtentMap() }
        guard let bytes = try store.get(name) else { throw DiskError.corrupt("\(name) is missing") }
        return try ExtentMap(decoding: bytes, name: name)
    }
}
