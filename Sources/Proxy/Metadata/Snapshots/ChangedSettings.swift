package import StorageWire

/// Tells which of a bucket's settings a restore cannot bring back.
package enum ChangedSettings {
    /// Items by their beginnings, and what users call their settings. The first match counts.
    private static let settingNames: [(item: [UInt8], name: String)] =
        [
            (S3Item.policy, "policy"), (S3Item.accessControlList, "acl"), (S3Item.publicAccess, "public-access"),
            (S3Item.ownership, "ownership"), (S3Item.lifecycle, "lifecycle"), (S3Item.lock, "object-lock"),
            (S3Item.encryption, "encryption"), (S3Item.blockedEncryption, "encryption"), (S3Item.cors, "cors"),
            (S3Item.website, "website"), (S3Item.logging, "logging"), (S3Item.notifications, "notifications"),
            (S3Item.inventory, "inventory"), (S3Item.replication, "replication"), (S3Item.tags, "tags"),
            (S3Item.payer, "request-payment"), (S3Item.dialect, "dialect"),
        ]
        + [
            ("X-Versions-", "versioning"), ("X-History-", "versioning"), ("X-Container-Read", "acl"),
            ("X-Container-Write", "acl"), ("X-Container-Sync-To", "sync"),
            ("X-Container-Meta-Temp-Url-Key", "temp-url-key"), ("X-Container-Meta-Quota-", "quota"),
            ("X-Container-Meta-", "metadata"),
        ].map { (item: String, name: String) in (Array(item.utf8), name) }

    /// The settings that were set or removed after a snapshot, which does not have their earlier values.
    package static func names(in head: TableHead, since snapshot: Snapshot) -> [String] {
        let names = head.metadata.filter { $0.timestamp > snapshot.time }.compactMap { item in
            Self.settingNames.first {
                S3Item.isOne(item.name) ? item.name == $0.item : item.name.starts(with: $0.item)
            }?.name
        }
        return Set(names).sorted()
    }
}
