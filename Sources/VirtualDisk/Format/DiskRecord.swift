import NIOCore

/// The one mutable object of a disk, changed only by compare-and-swap. It decides which other objects are in use.
struct DiskRecord: Equatable, Sendable {
    /// The contents of a disk: a map, and the log that continues from it.
    struct Head: Equatable, Sendable {
        /// `nil` for an empty disk. A clone starts with its snapshot's map.
        var map: ObjectID?
        var position: LogPosition
    }

    struct Snapshot: Equatable, Sendable {
        var key: Key
        var id: String
        var size: Int64
        /// While the snapshot is pending it includes the log from this head on. Afterwards only the map counts.
        var head: Head
        var isPending = true
        /// A deleted snapshot stays in the record until its last clone is gone.
        var isDeleted = false
        var clones: [Clone] = []
    }

    struct Clone: Equatable, Sendable {
        var key: Key
        var id: String
    }

    let key: Key
    var id: String
    /// Raised by every change, so that no two versions have the same bytes.
    var revision: UInt64 = 0
    var size: Int64
    /// The newest epoch that was claimed. Only its owner may move the head.
    var claim: UInt64 = 0
    var head = Head(position: LogPosition(epoch: 0, sequence: 0))
    var isDeleted = false
    /// The snapshot that this disk is a clone of, for as long as the disk or a descendant may use it.
    var base: Pointer?
    var snapshots: [Snapshot] = []
    var history: DiskHistory?
    var encryption: DiskEncryption?

    /// Whether nothing needs the disk's objects any more.
    var isUnused: Bool { isDeleted && snapshots.isEmpty }

    /// The heads that the disk itself needs: the present one, and those of its past.
    var ownHeads: [Head] { isDeleted ? [] : [head] + (history?.roots ?? []) }

    mutating func advanceHistory(at now: Int64, trusted: @autoclosure () -> Int64) {
        history?.advance(to: head, at: now, trusted: trusted())
    }

    mutating func remove(history key: Key?) { if history?.key == key { history = nil } }

    mutating func add(_ snapshot: Snapshot) throws {
        guard !isDeleted else { throw DiskError.notFound }
        guard snapshots.count < DiskLimits.maximumSnapshots else {
            throw DiskError.invalid("a disk has at most \(DiskLimits.maximumSnapshots) snapshots")
        }
        snapshots.append(snapshot)
    }

    /// The index of a snapshot that is complete and not deleted.
    func indexOfUsable(_ snapshot: Key) throws -> Int {
        guard let index = snapshots.firstIndex(where: { $0.key == snapshot && !$0.isPending && !$0.isDeleted }) else {
            throw DiskError.notFound
        }
        return index
    }

    /// Deletes snapshots and releases clones, and drops the snapshots that nothing needs afterwards.
    mutating func remove(snapshots deleted: Set<Key> = [], clones released: Set<Key> = []) {
        for index in snapshots.indices {
            if deleted.contains(snapshots[index].key) { snapshots[index].isDeleted = true }
            snapshots[index].clones.removeAll { released.contains($0.key) }
        }
        snapshots.removeAll { $0.isDeleted && $0.clones.isEmpty }
    }
}

/// What a caller's id stands for. A disk or snapshot exists for as long as a pointer names it.
struct Pointer: Equatable, Sendable {
    /// The disk whose record describes it.
    var disk: Key
    /// Its own key; for a disk the same as `disk`.
    var key: Key
}

// MARK: Encoding

extension Pointer {
    func encoded() -> ByteBuffer {
        var bytes = ByteBuffer()
        bytes.write(magic: .pointer)
        bytes.write(key: disk)
        bytes.write(key: key)
        return bytes
    }

    init(decoding bytes: ByteBuffer, name: String) throws {
        var reader = try FieldReader(bytes, .pointer, name: name)
        self.init(disk: try reader.key(), key: try reader.key())
        try reader.finish()
    }
}

extension DiskRecord {
    func encoded() -> ByteBuffer {
        var bytes = ByteBuffer()
        if let encryption {
            // Releases without encryption refuse this magic number.
            bytes.write(magic: .encryptedRecord)
            encryption.encode(into: &bytes)
            bytes.write(flag: history != nil)
        } else {
            bytes.write(magic: history == nil ? .record : .recordWithHistory)
        }
        bytes.write(string: id)
        bytes.writeMultipleIntegers(size, revision, claim)
        head.encode(into: &bytes)
        bytes.write(flag: isDeleted)
        bytes.write(flag: base != nil)
        if let base {
            bytes.write(key: base.disk)
            bytes.write(key: base.key)
        }
        bytes.write(count: snapshots.count)
        for snapshot in snapshots { snapshot.encode(into: &bytes) }
        history?.encode(into: &bytes)
        return bytes
    }

    init(_ key: Key, decoding bytes: ByteBuffer) throws {
        let first = bytes.getInteger(at: bytes.readerIndex, as: UInt32.self)
        let magic = [Magic.recordWithHistory, .encryptedRecord].first { $0.rawValue == first } ?? .record
        var reader = try FieldReader(bytes, magic, name: key.recordName)
        let encryption = magic == .encryptedRecord ? try DiskEncryption(&reader) : nil
        let hasHistory = try encryption == nil ? magic == .recordWithHistory : reader.flag()
        self.init(key: key, id: try reader.string(), size: try reader.size(), encryption: encryption)
        revision = try reader.integer(UInt64.self)
        claim = try reader.integer(UInt64.self)
        try reader.require(claim < 1 << 62)
        head = try Head(&reader)
        isDeleted = try reader.flag()
        if try reader.flag() { base = Pointer(disk: try reader.key(), key: try reader.key()) }
        for _ in 0..<(try reader.count()) { snapshots.append(try Snapshot(&reader)) }
        if hasHistory { history = try DiskHistory(&reader) }
        try reader.finish()
    }
}

extension DiskRecord.Head {
    func encode(into bytes: inout ByteBuffer) {
        bytes.write(position: position)
        bytes.write(flag: map != nil)
        if let map { bytes.write(id: map) }
    }

    init(_ reader: inout FieldReader) throws {
        self.init(position: try reader.position())
        if try reader.flag() { map = try reader.objectID() }
    }
}

extension DiskRecord.Snapshot {
    fileprivate func encode(into bytes: inout ByteBuffer) {
        bytes.write(key: key)
        bytes.write(string: id)
        bytes.writeInteger(size)
        head.encode(into: &bytes)
        bytes.write(flag: isPending)
        bytes.write(flag: isDeleted)
        bytes.write(count: clones.count)
        for clone in clones {
            bytes.write(key: clone.key)
            bytes.write(string: clone.id)
        }
    }

    fileprivate init(_ reader: inout FieldReader) throws {
        self.init(
            key: try reader.key(), id: try reader.string(), size: try reader.size(), head: try DiskRecord.Head(&reader),
            isPending: try reader.flag(), isDeleted: try reader.flag())
        for _ in 0..<(try reader.count()) {
            clones.append(DiskRecord.Clone(key: try reader.key(), id: try reader.string()))
        }
    }
}
