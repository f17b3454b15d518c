import StorageWire

/// The segments of large objects that were deleted without waiting for them. They go by themselves: see `AccountReaper`.
///
/// Each deletion leaves an object in a container that the store keeps for itself. Its body is the manifest, and a header says whose that was. What is
/// newer than it stays: the names may be used again. The large object goes after that, so that no segment is forgotten when something comes between.
package enum LeftSegments {
    /// No user has such an account.
    package static let account = Array(".ringfort".utf8)
    static let container = Array("left-segments".utf8)
    private static let owner = Array("Account".utf8)

    /// The metadata of an object that names segments in an account.
    static func metadata(of account: [UInt8]) -> ObjectMetadata {
        ObjectMetadata(contentType: Array("application/json".utf8), items: [MetadataItem(name: owner, value: account)])
    }

    /// Whose segments they are.
    static func account(in head: ObjectHead) -> [UInt8]? { head.headers.first { $0.name == owner }?.value }

    /// The objects that a manifest names; `nil` when it can't be read to its end.
    package static func objects(in manifest: [UInt8]) -> [SegmentObject]? {
        let source = StaticSegments(manifest)
        var objects: [SegmentObject] = []
        while true {
            switch source.next() {
            case .end: return objects
            case .failed, .wait: return nil
            case .segment(let segment): if case .object(let object) = segment.content { objects.append(object) }
            }
        }
    }
}
