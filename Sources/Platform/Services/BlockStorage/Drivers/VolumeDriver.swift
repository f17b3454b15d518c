import DiskImages
import PlatformKit

/// Where a volume's bytes are kept.
package struct Backend: StoredValue, Hashable {
    package enum Driver: String, FieldChoice {
        /// A virtual disk in the object store.
        case store
        /// A qcow2 file on one node.
        case file
    }

    package let driver: Driver
    /// The storage policy, for `store`.
    package var policy: Int?
    /// The id of the node that has the file, for `file`.
    package var node: String?

    /// An operation runs on one node, which must reach both its source and its target.
    func requireOneNode(with source: Backend?) throws {
        guard let from = source?.node, let node, from != node else { return }
        throw Fault.invalid("The file driver cannot copy a volume to another node.")
    }
}

/// A disk or a snapshot of a driver. A volume gets a new disk when it is restored, reverted or moved.
package struct Disk: StoredValue, Hashable {
    private enum CodingKeys: CodingKey { case id, backend, keyID }

    package let id: String
    package let backend: Backend
    /// The `VolumeKey` that wraps its data key.
    var keyID: String?

    package var isEncrypted: Bool { keyID != nil }

    /// Rows are found by this text, so that of a plain disk stays as earlier releases wrote it.
    package func encode(to encoder: any Encoder) throws {
        var members = encoder.container(keyedBy: CodingKeys.self)
        try members.encode(id, forKey: .id)
        try members.encode(backend, forKey: .backend)
        if let keyID { try members.encode(keyID, forKey: .keyID) }
    }

    /// Whether one can be a clone of the other. An encrypted clone of a plain disk would leave its blocks readable.
    func canShareBlocks(with other: Disk) -> Bool { backend == other.backend && isEncrypted == other.isEncrypted }
}

/// Keeps disks and their snapshots. Sizes are in bytes. Calls block and are safe to repeat.
///
/// Disks, snapshots and clones can be deleted in any order.
protocol VolumeDriver: Sendable {
    /// Creates a disk of zeros.
    func create(_ disk: String, size: Int64) throws
    /// Creates a disk with what `fill` writes.
    func create(_ disk: String, size: Int64, fill: (BlockWriter) throws -> Void, progress: Progress) throws
    func snapshot(_ disk: String, as snapshot: String, progress: Progress) throws
    func clone(_ snapshot: String, as disk: String, size: Int64, progress: Progress) throws
    func open(_ snapshot: String, progress: Progress) throws -> any BlockSource
    /// Whoever has a disk of the `store` driver open keeps it. A file must not be open.
    func extend(_ disk: String, to size: Int64) throws
    /// Gives a disk the contents of a snapshot, atomically. Returns false if that needs a new disk instead.
    func revert(_ disk: String, to snapshot: String) throws -> Bool
    /// Makes sure that whoever had the disk open can no longer write to it.
    func fence(_ disk: String) throws
    /// Succeeds if there is no such disk or snapshot.
    func delete(_ id: String, isSnapshot: Bool) throws
}
