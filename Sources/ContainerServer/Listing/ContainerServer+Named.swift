import DeviceLog
package import NIOCore
package import Ring
package import StorageWire

extension ContainerServer {
    /// Containers of a device with names that begin with `prefix`, and deleted ones that have rows, in the order of their hashes and from `first` on.
    ///
    /// Fails when the device can't be read; one that is not here has none.
    ///
    /// - Parameters:
    ///   - item: also gives the containers with this metadata item, and all shards, which do not know theirs.
    ///   - byStripe: gives each stripe that has such names, in place of the first one of its range.
    /// - Returns: the heads of `limit` containers at most, and from where the next page goes on, if there may be one.
    package func containers(
        on device: UInt16, from first: PathHash, withNamesIn prefix: [UInt8], orItem item: [UInt8]? = nil,
        byStripe: Bool = false, limit: Int, eventLoop: any EventLoop
    ) -> EventLoopFuture<(tables: [TableHead], next: PathHash?)> {
        let containers = HeadSelection("names in \(prefix), or item \(item ?? []), by stripe: \(byStripe)") { info, stats in
            guard let head = try? TableHead(decoding: info) else { return nil }
            if head.isDeletionFinal { return stats.total.rows > 0 || head.shardTotals?.rows ?? 0 > 0 ? head : nil }
            let takesRows = head.sharding.map { $0.isShard ? (byStripe ? $0.isActive : $0.leadsRange) : $0.stage == .open } ?? true
            return takesRows && (stats.total.rows > 0 || head.sharding?.stripeCount ?? 1 > 1) ? head : nil
        } confirm: { log, table, head in
            let mayHaveItem = item != nil && (head.sharding?.isShard == true || head.metadata.contains { $0.name == item })
            if head.isDeletionFinal || mayHaveItem { return true }
            if !byStripe, let state = head.sharding, state.stripeCount > 1 {
                // The names may be in its other stripes.
                return !state.range.intersection(KeyRange(after: prefix, through: prefix + [255])).isEmpty
            }
            var hasName = false
            try log.scan(table, from: .at(prefix)) { name, _ in
                hasName = name.starts(with: prefix)
                return .stop
            }
            return hasName
        }
        return containers.page(of: devices[device], from: first, limit: limit, on: eventLoop)
    }
}
