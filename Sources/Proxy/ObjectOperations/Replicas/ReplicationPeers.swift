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
    }

    package subscript(destination: RemoteDestination) -> String? {
        get { ids[destination.description] }
        set { ids[destination.description] = newValue }
    }

    /// The bucket's metadata item, without destinations that its rules no longer name.
    package func item(for rules: ReplicationRules) -> ObjectHead.Header {
        let words = rules.remoteDestinations.compactMap { name in self[name].map { "\(name)=\($0)" } }
        return ObjectHead.Header(name: S3Item.replicationPeers, value: Array(words.joined(separator: " ").utf8))
    }

    /// True at one of two buckets that are each other's peer; see `ObjectTarget.newVersionID`.
    func precede(_ bucket: PathHash) -> Bool { ids.values.contains { $0 < ReplicaOrigin.id(of: bucket) } }
}

extension ContainerFacts {
    /// The ids of the peers that the rules name.
    package var peerIDs: [String] { (replication?.remoteDestinations ?? []).compactMap { peers[$0] } }

    /// Whether this bucket replicates a key, with its deletes, to the bucket with that id, at a remote that may delete
    /// versions here. A paused rule counts.
    package func sharesDeletes(of key: [UInt8], with peer: String, among remotes: [String: Remote]) -> Bool {
        guard let replication else { return false }
        return replication.remoteDestinations.contains {
            peers[$0] == peer && remotes[$0.remote]?.sharesDeletes == true
                && replication.firstRule(for: key, to: $0)?.copiesMarks == true
        }
    }
}

extension ReplicationRules {
    /// The rule that decides on a key: an enabled one, or else a paused one.
    func firstRule(for key: [UInt8], to destination: RemoteDestination) -> Rule? {
        remoteRules(for: key).first { $0.remoteDestination == destination }
            ?? pausedRules(for: key, to: destination).first
    }
}

extension ObjectTarget {
    /// Two sites number their nodes alike. So one of them sets the bit of the tie-break that no clock sets.
    func newVersionID(at time: Timestamp) -> VersionID {
        let marked = VersionID(Timestamp(rawValue: time.rawValue | 1 << (Timestamp.tieBreakBits - 1)))
        return isSecondSite && !marked.isNull ? marked : VersionID(time)
    }

    /// The id of a new delete marker. It is above the versions that came from a site whose clock is ahead, because
    /// the highest id becomes current again whenever a version is deleted by its id.
    ///
    /// - Parameter current: what the key points to. Only a bucket with peers pays for a look at the other versions.
    func newMarkerID(
        _ loop: ProxyLoop, at time: Timestamp, over current: VersionID?, then: @escaping StorageCallback<VersionID>
    ) {
        func id(above others: [VersionID?]) -> VersionID {
            let own = newVersionID(at: time)
            guard let last = others.compactMap({ $0?.timestamp }).max(), last >= own.timestamp else { return own }
            return VersionID(VersionID(last.next).isNull ? last.next.next : last.next)
        }
        guard events?.deletionDestinations(of: object).isEmpty == false else {
            return then(.success(id(above: [current])))
        }
        KeyState.newestIDs(loop, self) { result in
            // A write that has begun here meanwhile stays above the marker.
            let now = loop.timestamps.next().ticks
            then(result.map { id(above: [current, $0.first { $0.timestamp.ticks > now }]) })
        }
    }
}
