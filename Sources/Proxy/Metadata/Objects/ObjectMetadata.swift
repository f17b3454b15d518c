/// What is stored with an object beside its bytes, size, ETag and timestamp.
package struct ObjectMetadata: Sendable, Equatable {
    package var contentType: [UInt8]
    /// `X-Object-Meta-*` and the optional headers, under canonical names.
    package var items: [MetadataItem]
    /// Second of the epoch from which the object is gone (`X-Delete-At`).
    package var deleteAt: UInt64?
    /// Of a new object: the storage policy that its bytes go to, where its client has named one (`ClassedWrite`).
    package var policy: UInt8?

    package init(contentType: [UInt8], items: [MetadataItem] = [], deleteAt: UInt64? = nil) {
        self.contentType = contentType
        self.items = items
        self.deleteAt = deleteAt
    }

    package var isDynamicManifest: Bool { items.contains { $0.name == Self.manifest } }

    package static let staticLargeObject = Array("X-Static-Large-Object".utf8)
    package static let manifest = Array("X-Object-Manifest".utf8)
    package static let linkTarget = Array("X-Symlink-Target".utf8)
    package static let linkAccount = Array("X-Symlink-Target-Account".utf8)
    package static let linkETag = Array("X-Symlink-Target-Etag".utf8)
    package static let linkBytes = Array("X-Symlink-Target-Bytes".utf8)
    /// Which version an object's name leads to.
    package static let versionID = Array("X-Object-Version-Id".utf8)
    /// They say what the object is, which only a PUT changes.
    package static let lasting = [staticLargeObject, linkTarget, linkAccount, linkETag, linkBytes, versionID]
}
