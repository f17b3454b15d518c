import Access
import StorageWire

/// Where the hidden copies of a locked large object's segments, or of a symlink's target, are.
/// `SegmentRetention` writes them; see decision 78.
///
/// They are named like the parts of an upload, so that `UploadSweeper` removes them with their version. The copy of a
/// nested manifest or of a symlink has copies of its own, under the same id.
struct SegmentCopies {
    let id: [UInt8]
    /// The stored name of the manifest or symlink that refers to the segments.
    let holder: [UInt8]

    /// The name of a segment's copy, in the holder's bucket.
    func name(of segment: ObjectName) -> [UInt8] {
        // A version's own name does not count, because that of a `null` version changes when it is replaced.
        let scope = holder.starts(with: UploadName.parts) ? holder : []
        let path = [scope, segment.container, segment.object].joined(separator: [UInt8(ascii: "/")])
        return UploadName.parts(of: id) + ByteText.hex(BodyDigest.md5(Array(path)))
    }

    /// Whether a name among the parts is that of a copy, which ends with a digest where a part has its number.
    static func isCopy(_ name: [UInt8]) -> Bool {
        let fields = name.dropFirst(UploadName.parts.count).split(separator: 0)
        return fields.count == 2 && fields[1].count == 32
    }
}
