package import S3Protocol
package import StorageWire

/// Since when a bucket's rules have named each remote destination. Older versions are its "existing objects".
///
///     offsite/photos=29462847362847 archive/photos=29462851937465
package struct ReplicationStarts: Equatable {
    private var times: [String: Timestamp] = [:]

    package init(of bucket: TableHead) {
        let named = Set((bucket.replication?.remoteDestinations ?? []).map(\.description))
        for word in bucket.item(S3Item.replicationStarts)?.split(separator: 32) ?? [] {
            let pair = word.split(separator: UInt8(ascii: "="))
            guard pair.count == 2, let time = pair[1].decimal else { continue }
            let name = String(decoding: pair[0], as: UTF8.self)
            if named.contains(name) { times[name] = Timestamp(rawValue: time) }
        }
    }

    package subscript(destination: RemoteDestination) -> Timestamp? { times[destination.description] }

    /// Keeps the times of destinations that stay, so that a change of the rules drops nothing from their backlogs.
    package func updated(to destinations: [RemoteDestination], now: Timestamp) -> ReplicationStarts {
        var starts = self
        starts.times = [:]
        for destination in destinations { starts.times[destination.description] = self[destination] ?? now }
        return starts
    }

    package var stored: [UInt8] {
        Array(times.map { "\($0.key)=\($0.value.rawValue)" }.sorted().joined(separator: " ").utf8)
    }
}
