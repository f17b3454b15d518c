import Ring
package import S3Protocol
package import StorageWire

/// The destinations of a bucket that keep version ids, and the id of the bucket at each. They are called peers.
///
///     offsite/photos=9f86d081884c7d65
package struct ReplicationPeers: Equatable, Sendable {
    private var ids: [String: String] = [:]

    package init(of bucket: TableHead) {
        for word in bucket.item(S3Item.replicationPeers)?.split(separator: 32) ?? [] {
            let pair = String(decoding: word, as: UTF8.self).split(separator: "=")
            if pair.count == 2 { ids[String(pair[0])] = String(pair[1]) }
        }
        if let site = bucket.siteDestination {
            self[site] = bucket.storedItem(S3Item.sitePeer).map { String(decoding: $0, as: UTF8.self) }
        }
    }

    package subscript(destination: RemoteDestination) -> String? {
        get { ids[destination.description] }
        set { ids[destination.description] = newValue }
    }

    /// The bucket's metadata item, without destinations that its rules no longer name.
    package func item(for rules: ReplicationRules) -> ObjectHead.Header {
        let words = rules.remoteDestinations.filter { !$0.isLinkedSite }.compactMap { name in
            self[name].map { "\(name)=\($0)" }
        }
        return ObjectHead.Header(name: S3Item.replicationPeers, value: Array(words.joined(separator: " ").utf8))
    }

    /// True at one of two buckets that are each other's peer; see `WritePlan.newVersionID`.
    func precede(_ bucket: PathHash) -> Bool { ids.values.contains { $0 < ReplicaOrigin.id(of: bucket) } }
}
