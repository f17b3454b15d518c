import Daemon
package import StorageWire

// `X-Delete-At` ends a key and leaves its versions, without a delete marker. Each version therefore records the expiry
// that its key had, which only a rewind reads.

extension ObjectMetadata {
    /// The metadata of a new object, with that record if it becomes a version that expires.
    func recordingExpiry(in versioning: Versioning) -> ObjectMetadata {
        guard let deleteAt, versioning == .kept else { return self }
        var metadata = self
        metadata.items.set(MetadataItem(name: S3Item.expiry, value: Array(String(deleteAt).utf8)))
        return metadata
    }
}

extension ObjectHead {
    /// When the key was to expire while this version was current, in seconds since 1970. A replica's key does not.
    package var keyExpiry: UInt64? {
        if deleteAt > 0 { return UInt64(deleteAt) }
        return replicationStatus == .replica ? nil : item(S3Item.expiry)?.decimal
    }

    /// The same version after its key has got another expiry, or has lost it.
    package func with(keyExpiry: UInt64?) -> ObjectHead {
        with(S3Item.expiry, keyExpiry.map { Array(String($0).utf8) })
    }
}
