import DeviceLog
package import NIOCore
package import Ring
package import StorageWire

extension ContainerServer {
    /// Containers of a device that have metadata of a name, in the order of their hashes and from `first` on.
    ///
    /// Fails when the device can't be read; one that is not here has none.
    ///
    /// - Returns: the heads of `limit` containers at most, and from where the next page goes on, if there may be one.
    package func containers(
        on device: UInt16, from first: PathHash, withItem name: [UInt8], limit: Int, eventLoop: any EventLoop
    ) -> EventLoopFuture<(tables: [TableHead], next: PathHash?)> {
        guard let log = devices[device] else { return eventLoop.makeSucceededFuture(([], nil)) }
        return log.workers.run(on: eventLoop) { try log.containers(from: first, withItem: name, limit: limit) }
    }
}

extension DeviceLog {
    fileprivate func containers(
        from first: PathHash, withItem name: [UInt8], limit: Int
    ) throws(DeviceLogError) -> (tables: [TableHead], next: PathHash?) {
        var containers: [TableHead] = []
        var next: PathHash?
        try tables(.container, from: first, through: HashRange.all.last) { hash, info, _ in
            guard containers.count < limit else {
                next = hash
                return false
            }
            if let info, TableHead.may(info, have: name), let head = try? TableHead(decoding: info),
                head.metadata.contains(where: { $0.name == name && !$0.value.isEmpty })
            {
                containers.append(head)
            }
            return true
        }
        return (containers, next)
    }
}
