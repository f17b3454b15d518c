import StorageWire

/// The class in which a device counts a row of a bucket. It follows from that row alone.
///
/// A change of `share` or of `key` needs a new `revision`, so that devices count their rows again.
package struct RowClass: Hashable, Sendable {
    enum Kind: UInt16, Sendable {
        /// A key that has its own bytes, or has them in a moved body.
        case object
        /// A key whose bytes are in the parts of an upload.
        case multipartObject
        /// The manifest of a static large object, whose segments are counted where they are.
        case segmentedObject
        case pointer
        /// It points to a manifest, and does not show whether that has parts or segments.
        case manifestPointer
        case version, multipartVersion, segmentedVersion
        case deleteMarker
        case part
        /// It is named like a part, and belongs to a locked version.
        case segmentCopy
        /// The record of an open upload, or of a move.
        case upload
        /// A record that was kept for snapshots.
        case kept
        /// Markers of completed uploads, whiteouts, queued events, backlogs and receipts.
        case other
    }

    /// The row's class, the bytes of data that it stands for, and the bytes of its body that are no data.
    package typealias Share = (key: UInt16, bytes: Int64, otherBytes: Int64)

    let kind: Kind
    /// The storage policy that has the data.
    let policy: UInt8
    /// Whether an erasure code would keep the data in replicas.
    let isSmall: Bool

    package static let revision: UInt8 = 1
    private static let smallBytes = Int64(StoreLimits().largestReplicatedBody)

    /// It has an MD5 where a part has its number, its policy and its attempt, which are shorter.
    private static let segmentCopyNameLength = UploadName.parts.count + 32 + 1 + 32

    private var key: UInt16 { kind.rawValue << 9 | (isSmall ? 1 << 8 : 0) | UInt16(policy) }

    /// Runs on a device's commit stream, and allocates nothing for keys and versions.
    package static func share(
        _ name: UnsafeRawBufferPointer, _ policy: UInt8, _ bytes: Int64, _ value: UnsafeRawBufferPointer
    ) -> Share {
        let stored = ObjectRowValue.contentType(in: value) ?? UnsafeRawBufferPointer(start: nil, count: 0)
        let type = StoredType.Footprint(stored)
        func share(_ kind: Kind, _ data: Int64 = 0, other: Int64 = 0, in place: UInt8? = nil) -> Share {
            let rowClass = RowClass(kind: kind, policy: place ?? type.policy ?? policy, isSmall: data <= smallBytes)
            return (rowClass.key, data, other)
        }
        if name.count > 2, name[0] == 0, name[1] == 0 {
            if name.starts(with: KeptName.prefix) {
                let size = RecordLabel(in: stored).kept?.size ?? 0
                return share(.kept, size, in: UploadName.policy(of: Array(name)))
            }
            if type.isWhiteout { return share(.other) }
            if name.starts(with: UploadName.parts) {
                let isCopy = name.count >= segmentCopyNameLength
                return share(isCopy ? .segmentCopy : .part, bytes, in: UploadName.policy(of: Array(name)))
            }
            return share(name.starts(with: UploadName.uploads) ? .upload : .other, other: bytes)
        }
        if type.isWhiteout { return share(.other) }
        if let size = type.pointedSize {
            return share(type.mayPointToSegments ? .manifestPointer : .pointer, size)
        }
        let isVersion = name.first == 0
        if isVersion, StoredType.isDeleteMarker(stored) { return share(.deleteMarker) }
        guard let size = type.manifestSize else { return share(isVersion ? .version : .object, bytes) }
        if type.hasUpload { return share(isVersion ? .multipartVersion : .multipartObject, size, other: bytes) }
        return share(isVersion ? .segmentedVersion : .segmentedObject, size, other: bytes)
    }
}

extension RowClass {
    /// `nil` for a class of a later revision.
    init?(key: UInt16) {
        guard let kind = Kind(rawValue: key >> 9) else { return nil }
        self.init(kind: kind, policy: UInt8(truncatingIfNeeded: key), isSmall: key & 1 << 8 != 0)
    }
}
