import DeviceLog
package import NIOCore
package import Ring
package import StorageWire

extension ContainerServer {
    /// Containers of a device that have metadata of a name, in the order of their hashes and from `first` on.
    ///
    /// Fails when the device can't be read; one that is not here has none.
    ///
    /// - Parameter byShard: gives the shards of all sharded containers in place of those containers.
    /// - Returns: the heads of `limit` containers at most, and from where the next page goes on, if there may be one.
    package func containers(
        on device: UInt16, from first: PathHash, withItem name: [UInt8], byShard: Bool = false, limit: Int,
        eventLoop: any EventLoop
    ) -> EventLoopFuture<(tables: [TableHead], next: PathHash?)> {
        heads(on: device, from: first, limit: limit, eventLoop: eventLoop) { info, _ in
            guard byShard && ShardState.isIn(info) || TableHead.may(info, have: name),
                let head = try? TableHead(decoding: info), !(byShard && head.isSharded)
            else { return nil }
            let hasItem = head.metadata.contains(where: { $0.name == name && !$0.value.isEmpty })
            return hasItem || byShard && head.sharding?.isActive == true ? head : nil
        }
    }

    func heads(
        on device: UInt16, from first: PathHash, limit: Int, eventLoop: any EventLoop,
        _ select: @escaping @Sendable (ByteBuffer, TableStats) -> TableHead?
    ) -> EventLoopFuture<(tables: [TableHead], next: PathHash?)> {
        guard let log = devices[device] else { return eventLoop.makeSucceededFuture(([], nil)) }
        return log.workers.run(on: eventLoop) {
            var containers: [TableHead] = []
            var next: PathHash?
            try log.tables(.container, from: first, through: HashRange.all.last) { hash, info, stats in
                guard containers.count < limit else {
                    next = hash
                    return false
                }
                if let info, let head = select(info, stats) { containers.append(head) }
                return true
            }
            return (containers, next)
        }
    }
}
