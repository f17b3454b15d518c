import DeviceLog
package import NIOCore
package import Ring
package import StorageWire

extension ContainerServer {
    /// Containers of a device with names that begin with `prefix`, and deleted ones that have rows, in the order of their hashes and from `first` on.
    ///
    /// Fails when the device can't be read; one that is not here has none.
    ///
    /// - Parameter item: also gives the containers with this metadata item, and all shards, which do not know theirs.
    /// - Returns: the heads of those among `limit` containers, and from where the next page goes on, if there may be one.
    package func containers(
        on device: UInt16, from first: PathHash, withNamesIn prefix: [UInt8], orItem item: [UInt8]? = nil, limit: Int,
        eventLoop: any EventLoop
    ) -> EventLoopFuture<(tables: [TableHead], next: PathHash?)> {
        guard let log = devices[device] else { return eventLoop.makeSucceededFuture(([], nil)) }
        return log.workers.run(on: eventLoop) {
            try namedContainers(in: log, from: first, withNamesIn: prefix, orItem: item, limit: limit)
        }
    }
}

private func namedContainers(
    in log: DeviceLog, from first: PathHash, withNamesIn prefix: [UInt8], orItem item: [UInt8]?, limit: Int
) throws(DeviceLogError) -> (tables: [TableHead], next: PathHash?) {
    var candidates: [(hash: PathHash, head: TableHead)] = []
    var next: PathHash?
    try log.tables(.container, from: first, through: HashRange.all.last) { hash, info, stats in
        guard candidates.count < limit else {
            next = hash
            return false
        }
        guard let head = info.flatMap({ try? TableHead(decoding: $0) }) else { return true }
        if stats.total.rows > 0 || head.isDeletionFinal && head.shardTotals?.rows ?? 0 > 0 {
            candidates.append((hash, head))
        }
        return true
    }
    var containers: [TableHead] = []
    for (hash, head) in candidates {
        guard !head.isDeletionFinal else {
            containers.append(head)
            continue
        }
        var hasName = false
        try log.scan(TableKey(kind: .container, hash: hash), from: .at(prefix)) { name, _ in
            hasName = name.starts(with: prefix)
            return .stop
        }
        let mayHaveItem = item != nil && (head.sharding?.isShard == true || head.metadata.contains { $0.name == item })
        guard hasName || mayHaveItem else { continue }
        if head.sharding.map({ $0.isShard ? $0.isActive : $0.stage == .open }) ?? true { containers.append(head) }
    }
    return (containers, next)
}
