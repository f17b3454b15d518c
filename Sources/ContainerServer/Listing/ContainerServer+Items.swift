import DeviceLog
package import NIOCore
package import Ring
package import StorageWire

extension ContainerServer {
    /// Containers of a device that have metadata of a name, in the order of their hashes and from `first` on.
    ///
    /// Fails when the device can't be read; one that is not here has none.
    ///
    /// - Parameter byShard: gives the shards that lead the ranges of all sharded containers in place of those containers.
    /// - Returns: the heads of `limit` containers at most, and from where the next page goes on, if there may be one.
    package func containers(
        on device: UInt16, from first: PathHash, withItem name: [UInt8], or other: [UInt8]? = nil,
        byShard: Bool = false, limit: Int, eventLoop: any EventLoop
    ) -> EventLoopFuture<(tables: [TableHead], next: PathHash?)> {
        let names = [name] + (other.map { [$0] } ?? [])
        let containers = HeadSelection("items \(names), by shard: \(byShard)") { info, _ in
            guard byShard && ShardState.isIn(info) || names.contains(where: { TableHead.may(info, have: $0) }),
                let head = try? TableHead(decoding: info), !(byShard && head.isSharded)
            else { return nil }
            let hasItem = head.metadata.contains(where: { names.contains($0.name) && !$0.value.isEmpty })
            return hasItem || byShard && head.sharding?.leadsRange == true ? head : nil
        }
        return containers.page(of: devices[device], from: first, limit: limit, on: eventLoop)
    }

    /// The same for the accounts or the containers whose heads meet a condition.
    ///
    /// - Parameter name: tells the condition from all others. A device remembers which tables meet it.
    package func tables(
        _ kind: StorageWire.TableKind, on device: UInt16, from first: PathHash, selectedAs name: String, limit: Int,
        eventLoop: any EventLoop, where isWanted: @escaping @Sendable (TableHead) -> Bool
    ) -> EventLoopFuture<(tables: [TableHead], next: PathHash?)> {
        let selection = HeadSelection("\(name) \(kind)", of: kind) { info, _ in
            (try? TableHead(decoding: info)).flatMap { isWanted($0) ? $0 : nil }
        }
        return selection.page(of: devices[device], from: first, limit: limit, on: eventLoop)
    }
}
