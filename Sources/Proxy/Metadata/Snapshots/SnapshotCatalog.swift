import NIOCore
package import StorageWire

/// A bucket's epoch and snapshots: one item of its head, which only `BucketSnapshots` changes.
///
/// Format: Documentation/formats/table-head.md.
package struct SnapshotCatalog: Equatable, Sendable {
    /// The label of new records. 0 until the first snapshot.
    package var epoch: UInt64 = 0
    /// No snapshot below this number can be added any more, whichever of the unfinished changes of the catalog wins.
    private var settledEpoch: UInt64 = 0
    /// By rising number, with those that clients do not see.
    package var snapshots: [Snapshot] = []
    /// The bucket is deleted for clients, and stays until its forks are filled.
    package var isRetired = false
    /// The item could not be decoded. Every record then counts as seen, and nothing may change the catalog.
    package private(set) var isUnreadable = false

    package static let item = Array("s3-snapshots".utf8)
    private static let version: UInt8 = 1

    package init(epoch: UInt64 = 0, snapshots: [Snapshot] = []) {
        self.epoch = epoch
        settledEpoch = epoch
        self.snapshots = snapshots
    }

    package var visible: [Snapshot] { snapshots.filter(\.isVisible) }

    /// The visible snapshot of this name.
    package func snapshot(named name: String) -> Snapshot? { snapshots.first { $0.isVisible && $0.name == name } }
    /// Any snapshot, visible or not.
    package func snapshot(number: UInt64) -> Snapshot? { snapshots.first { $0.number == number } }

    /// Whether a snapshot sees a record that was written in the epoch `label` and replaced in the epoch `until`.
    package func sees(label: UInt64, until: UInt64) -> Bool {
        isUnreadable || max(label, settledEpoch) < min(until, epoch)
            || snapshots.contains { label <= $0.number && $0.number < until }
    }

    /// Whether no record has to be kept.
    package var seesNothing: Bool { !sees(label: 0, until: .max) }

    /// Sees less once a majority has accepted `decided`: forgets the hidden snapshots that no fork uses there, and
    /// the epochs that have ended without a snapshot.
    ///
    /// Writers may read a catalog that only a minority has, and that loses in the end. So no other change sees less.
    mutating func settle(after decided: SnapshotCatalog) {
        let unused = decided.unused.map(\.number)
        snapshots.removeAll { unused.contains($0.number) }
        settledEpoch = max(settledEpoch, decided.epoch)
    }

    /// The snapshots that `settle` forgets.
    var unused: [Snapshot] { snapshots.filter { !$0.isVisible && $0.forks.isEmpty } }

    /// Whether `settle` would make it see less.
    var isUnsettled: Bool {
        !unused.isEmpty || settledEpoch + UInt64(snapshots.count { $0.number >= settledEpoch }) < epoch
    }

    /// Notes that a bucket no longer has any of these snapshots as its base.
    ///
    /// - Parameter time: a fork that was noted later is a new bucket of that name, and stays.
    package mutating func removeFork(_ container: [UInt8], notedBy time: Timestamp) {
        for index in snapshots.indices {
            snapshots[index].forks.removeAll { $0.container == container && $0.time <= time }
        }
    }
}

// MARK: - Stored form

extension SnapshotCatalog {
    package var header: ObjectHead.Header {
        var buffer = ByteBuffer()
        buffer.writeMultipleIntegers(
            Self.version, epoch, settledEpoch, UInt8(isRetired ? 1 : 0), UInt16(snapshots.count))
        for snapshot in snapshots { snapshot.encode(into: &buffer) }
        return ObjectHead.Header(name: Self.item, value: Array(buffer.readableBytesView))
    }

    init(stored: [UInt8]) {
        do { try self.init(decoding: stored) } catch {
            self.init()
            isUnreadable = true
        }
    }

    private init(decoding stored: [UInt8]) throws(WireError) {
        var reader = WireReader(ByteBuffer(bytes: stored))
        guard try reader.integer(UInt8.self) == Self.version else { throw .malformed("snapshot catalog version") }
        epoch = try reader.integer()
        settledEpoch = try reader.integer()
        isRetired = try reader.flag()
        for _ in 0..<(try reader.integer(UInt16.self)) { snapshots.append(try Snapshot(from: &reader)) }
        try reader.expectEnd()
    }
}

extension Snapshot {
    fileprivate func encode(into buffer: inout ByteBuffer) {
        buffer.writeShortBytes(name.utf8)
        let flags = segments.keys.reduce(UInt8(isReleased ? 1 : 0)) { $0 | $1.bit << 1 }
        buffer.writeMultipleIntegers(number, time.rawValue, lockedUntil ?? 0, objects, bytes, flags)
        for number in SegmentContainer.allCases.compactMap({ segments[$0] }) { buffer.writeInteger(number) }
        switch origin {
        case .user: buffer.writeInteger(UInt8(0))
        case .restore: buffer.writeInteger(UInt8(1))
        case .fork: buffer.writeInteger(UInt8(2))
        case .segments: buffer.writeInteger(UInt8(4))
        case .schedule(let id):
            buffer.writeInteger(UInt8(3))
            buffer.writeShortBytes(id.utf8)
        }
        buffer.writeInteger(UInt16(forks.count))
        for fork in forks {
            buffer.writeShortBytes(fork.container)
            buffer.writeInteger(fork.time.rawValue)
        }
    }

    fileprivate init(from reader: inout WireReader) throws(WireError) {
        name = String(decoding: try reader.shortBytes(), as: UTF8.self)
        number = try reader.integer()
        time = Timestamp(rawValue: try reader.integer())
        let lock: Int64 = try reader.integer()
        lockedUntil = lock == 0 ? nil : lock
        objects = try reader.integer()
        bytes = try reader.integer()
        let flags: UInt8 = try reader.integer()
        guard flags >> (SegmentContainer.allCases.count + 1) == 0 else { throw .malformed("snapshot flags") }
        isReleased = flags & 1 != 0
        for kind in SegmentContainer.allCases where flags & (kind.bit << 1) != 0 {
            segments[kind] = try reader.integer(UInt64.self)
        }
        switch try reader.integer(UInt8.self) {
        case 0: origin = .user
        case 1: origin = .restore
        case 2: origin = .fork
        case 3: origin = .schedule(String(decoding: try reader.shortBytes(), as: UTF8.self))
        case 4: origin = .segments
        default: throw .malformed("snapshot origin")
        }
        for _ in 0..<(try reader.integer(UInt16.self)) {
            forks.append(Fork(container: try reader.shortBytes(), time: Timestamp(rawValue: try reader.integer())))
        }
    }
}

extension TableHead {
    /// Empty for a bucket that never had a snapshot. Each call decodes it.
    package var snapshots: SnapshotCatalog {
        storedItem(SnapshotCatalog.item).map { SnapshotCatalog(stored: $0) } ?? SnapshotCatalog()
    }

    /// See `SnapshotCatalog.isRetired`.
    package var isRetired: Bool { storedItem(SnapshotCatalog.item) != nil && snapshots.isRetired }

    /// Tells a bucket from earlier and later ones of its name.
    package var generation: Timestamp { start ?? .never }
}
