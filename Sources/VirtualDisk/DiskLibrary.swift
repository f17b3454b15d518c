package import Daemon

/// The virtual disks and snapshots in one object store. See `Documentation/formats/virtual-disk.md`.
///
/// It keeps no state, so any process may call it. Every call blocks, throws `DiskError`, and is safe to repeat after a
/// crash. Ids are chosen by the caller and may be used again after a delete.
package struct DiskLibrary: Sendable {
    /// Needed to create, clone and open encrypted disks, and for nothing else.
    package var keys: (any DiskKeys)?
    let catalog: Catalog
    private let limits: DiskLimits
    private let random: @Sendable () -> UInt64

    /// A read-only open gives up after the owner has moved the head under it so many times.
    private static let maximumOpenAttempts = 8
    /// A clone with more ancestors reads the map, to inherit only the keys that it needs.
    private static let uncheckedAncestors = 16

    package init(
        store: any DiskStore, limits: DiskLimits = DiskLimits(), clock: WallClock = .system,
        random: @escaping @Sendable () -> UInt64 = { .random(in: .min ... .max) }
    ) {
        catalog = Catalog(store: store, clock: clock)
        self.limits = limits
        self.random = random
    }

    // MARK: Creating

    /// Creates a disk of zeros, encrypted if it has a key. Does nothing if the disk exists.
    package func create(_ disk: String, size: Int64, keyID: String? = nil) throws {
        try Self.check(size: size, atLeast: 1)
        let key = try reserveDisk(disk)
        let encryption = try keyID.map { try Keyring().encryption(ofNew: key, keyID: $0, keys: keys) }
        try catalog.create(DiskRecord(key: key, id: disk, size: size, encryption: encryption))
    }

    /// Takes a snapshot with every write that was flushed before the call. The disk's owner is not disturbed.
    package func snapshot(_ disk: String, as snapshot: String) throws {
        if try unlessNotFound({ try catalog.snapshot(snapshot) }) != nil { return }
        let key = try catalog.disk(disk).key
        let pointer = try catalog.createPointer(.snapshots, snapshot, Pointer(disk: key, key: makeKey()))
        guard pointer.disk == key else { throw DiskError.invalid("the snapshot id is in use for another disk") }
        do {
            let begun = try catalog.beginSnapshot(pointer, id: snapshot)
            // On a full store a disk is deleted without a change to its record.
            guard try catalog.pointer(.disks, disk)?.key == key else { throw DiskError.notFound }
            if begun.isPending { try catalog.completeSnapshot(begun, of: key) }
        } catch DiskError.notFound {
            try deleteSnapshot(snapshot)
            throw DiskError.notFound
        }
    }

    /// Creates a disk with a snapshot's contents, without copying anything. Does nothing if the disk exists.
    ///
    /// The blocks that it shares stay as they are stored, but it needs only its own key to read them.
    package func clone(_ snapshot: String, as disk: String, size: Int64, keyID: String? = nil) throws {
        if try unlessNotFound({ try catalog.disk(disk) }) != nil { return }
        let (source, found) = try catalog.snapshot(snapshot)
        try Self.check(size: size, atLeast: found.size)
        guard keyID != nil || source.encryption == nil else {
            throw DiskError.invalid("the clone of an encrypted disk needs a key")
        }
        var inherited = try Keyring(of: source, keys: keys)
        if inherited.disks.count > Self.uncheckedAncestors {
            inherited.keep(only: Set(try catalog.loadMap(found.head.map).batches.all.map(\.batch.id.disk)))
        }
        let base = Pointer(disk: source.key, key: found.key)
        var record = DiskRecord(key: try reserveDisk(disk), id: disk, size: size, base: base)
        record.head.map = found.head.map
        if let keyID { record.encryption = try inherited.encryption(ofNew: record.key, keyID: keyID, keys: keys) }
        do {
            try catalog.hold(base, for: DiskRecord.Clone(key: record.key, id: disk))
            // On a full store a snapshot is deleted without a change to the record.
            guard try catalog.pointer(.snapshots, snapshot) == base else { throw DiskError.notFound }
        } catch DiskError.notFound {
            guard try catalog.record(record.key) == nil else { return }
            try catalog.deletePointer(.disks, disk)
            throw DiskError.notFound
        }
        try catalog.create(record)
    }

    // MARK: Changing

    /// Grows a disk; the new part reads as zeros. An open session goes on, and grows at its next `maintain`.
    package func extend(_ disk: String, to size: Int64) throws {
        let record = try catalog.disk(disk)
        try Self.check(size: size, atLeast: record.size)
        guard size > record.size else { return }
        // No log or map depends on the size, and an owner changes only the head of the record that it finds.
        _ = try catalog.update(record.key) { current in
            guard !current.isDeleted else { throw DiskError.notFound }
            current.size = max(current.size, size)
        }
    }

    /// Gives a disk the contents of one of its own snapshots and keeps its size. Fences the owner, if there is one.
    ///
    /// - Parameter confirm: throws if another process has taken this work over. Once it has passed, the next owner of
    ///   the disk makes this call fail, so a process that was paused cannot revert the disk a second time.
    package func revert(_ disk: String, to snapshot: String, confirm: () throws -> Void = {}) throws {
        let key = try catalog.disk(disk).key
        let (source, found) = try catalog.snapshot(snapshot)
        guard source.key == key else { throw DiskError.invalid("the snapshot was taken of another disk") }
        _ = try takeOver(key) { record in
            try confirm()
            record.head.map = record.snapshots[try record.indexOfUsable(found.key)].head.map
        }
    }

    /// Ends the present owner's access: nothing that it flushes from now on succeeds.
    package func fence(_ disk: String) throws { _ = try takeOver(try catalog.disk(disk).key) }

    // MARK: Deleting

    /// Deletes a disk, if it exists. Its snapshots and their clones stay whole.
    package func deleteDisk(_ disk: String) throws {
        guard let pointer = try catalog.pointer(.disks, disk) else { return }
        try catalog.deletePointer(.disks, disk)
        try reclaim(pointer.disk) { $0.isDeleted = true }
    }

    /// Deletes a snapshot, if it exists. What its clones use stays until they overwrite it or are deleted.
    package func deleteSnapshot(_ snapshot: String) throws {
        guard let pointer = try catalog.pointer(.snapshots, snapshot) else { return }
        try catalog.deletePointer(.snapshots, snapshot)
        try reclaim(pointer.disk) { $0.remove(snapshots: [pointer.key]) }
    }

    /// Finishes interrupted deletes and snapshots, and removes what crashed or fenced owners left behind.
    ///
    /// - Parameter goesOn: asked between steps; false ends the pass early.
    package func collectGarbage(goesOn: () -> Bool) throws {
        try Collector(catalog: catalog.essential, isPeriodic: true).collect(goesOn: goesOn)
    }

    /// Counts all objects of all disks and snapshots, garbage included, by listing them.
    package func usage() throws -> (objects: Int, bytes: Int) {
        var usage = (objects: 0, bytes: 0)
        try catalog.store.forEachPage(prefix: "") { page in
            usage.objects += page.count
            for object in page { usage.bytes += object.size }
            return true
        }
        return usage
    }

    /// The ids of all disks, by listing them.
    package func diskIDs() throws -> [String] {
        let prefix = "\(Catalog.Namespace.disks.rawValue)/"
        var ids: [String] = []
        try catalog.store.forEachPage(prefix: prefix) { page in
            ids += page.map { String($0.name.dropFirst(prefix.count)) }
            return true
        }
        return ids
    }

    /// Whether there is a disk or a snapshot with this id.
    package func contains(_ id: String, isSnapshot: Bool) throws -> Bool {
        try catalog.pointer(isSnapshot ? .snapshots : .disks, id) != nil
    }

    // MARK: Opening

    /// The size of a disk in bytes. Its owner is not disturbed.
    package func size(of disk: String) throws -> Int64 { try catalog.disk(disk).size }

    /// A disk's wrapped data key, and the key that unwraps it. `nil` unless the disk is encrypted.
    package func wrappedKey(of disk: String) throws -> (keyID: String, bytes: [UInt8])? {
        try catalog.disk(disk).encryption.map { ($0.keyID, $0.wrappedKey) }
    }

    /// Takes ownership of a disk, for writing from one thread.
    package func openWriter(_ disk: String) throws -> DiskWriter {
        let session = try attach(disk)
        session.disk.update { $0.reserve = ReserveBudget(bytes: 0) }
        return DiskWriter(session, limits: limits)
    }

    /// Opens a snapshot for reading. It must not be deleted while it is read.
    package func openSnapshot(_ snapshot: String) throws -> SnapshotReader {
        let (record, found) = try catalog.snapshot(snapshot)
        let keyring = try Keyring(of: record, keys: keys)
        let log = WriteLog(disk: record.key, map: try catalog.loadMap(found.head.map), next: .end, limits: limits)
        return SnapshotReader(OpenDisk(log, size: found.size, isReadOnly: true, store: catalog.store, keyring: keyring))
    }

    /// Takes ownership of a disk, and fences the previous owner.
    package func attach(_ disk: String) throws -> DiskSession {
        let found = try catalog.disk(disk)
        // First, so that a process without the key fences nobody.
        let keyring = try Keyring(of: found, keys: keys)
        var (record, replay) = try takeOver(found.key)
        return DiskSession(
            record, map: try replay.takeMap(), keyring: keyring, isReadOnly: false, catalog: catalog.essential,
            limits: limits)
    }

    /// Opens a disk as it is now, without writing anything or fencing anyone.
    ///
    /// The session is fenced when the disk gets a new owner or its owner writes a checkpoint.
    package func attachReadOnly(_ disk: String) throws -> DiskSession {
        for _ in 0..<Self.maximumOpenAttempts {
            let record = try catalog.disk(disk)
            let map = Result {
                var replay = try LogReplay(observing: record.head, of: record.key, catalog: catalog)
                return try replay.takeMap()
            }
            // Nothing that the head needs is deleted before the head has moved.
            guard try catalog.disk(disk).head == record.head else { continue }
            return DiskSession(
                record, map: try map.get(), keyring: try Keyring(of: record, keys: keys), isReadOnly: true,
                catalog: catalog, limits: limits)
        }
        throw DiskError.unavailable("the disk is being written by its owner")
    }

    /// Claims the next epoch, ends the log of the previous owner, and starts the new epoch from the result.
    ///
    /// - Parameter change: applied to the record in the step that starts the epoch.
    private func takeOver(
        _ key: Key, and change: (inout DiskRecord) throws -> Void = { _ in }
    ) throws -> (DiskRecord, LogReplay) {
        let catalog = catalog.essential
        // From here on the previous owner cannot move the head, so no part of its log is deleted during the replay.
        let claimed = try catalog.update(key) { record in
            guard !record.isDeleted else { throw DiskError.notFound }
            record.claim += 1
        }
        let start = LogPosition(epoch: claimed.claim, sequence: 0)
        do {
            let replay = try LogReplay(fencing: claimed.head, of: key, catalog: catalog)
            let head = DiskRecord.Head(map: try replay.savedMap(as: start), position: start)
            return (try catalog.moveHead(of: key, to: head, and: change), replay)
        } catch DiskError.corrupt(let detail) {
            guard let current = try catalog.record(key), current.claim == claimed.claim, !current.isDeleted else {
                throw DiskError.fenced
            }
            throw DiskError.corrupt(detail)
        }
    }

    func reclaim(_ disk: Key, _ deletion: (inout DiskRecord) -> Void) throws {
        try Collector(catalog: catalog.essential).reclaim(disk, goesOn: { true }, deletion)
    }

    func makeKey() -> Key { Key(high: random(), low: random()) }

    private func reserveDisk(_ id: String) throws -> Key {
        let key = makeKey()
        return try catalog.createPointer(.disks, id, Pointer(disk: key, key: key)).key
    }

    private func unlessNotFound<Value>(_ body: () throws -> Value) throws -> Value? {
        do { return try body() } catch DiskError.notFound { return nil }
    }

    private static func check(size: Int64, atLeast minimum: Int64) throws {
        guard size >= minimum, size <= DiskLimits.maximumDiskSize else {
            throw DiskError.invalid("the size must be from \(minimum) to \(DiskLimits.maximumDiskSize) bytes")
        }
    }
}
