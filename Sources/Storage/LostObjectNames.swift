package import DeviceLog
package import NIOCore
package import ObjectServer
package import Ring
internal import StorageWire
internal import Synchronization

extension NodeHandler {
    /// See `ObjectReplicator.lostObjects`; `nil` before the replicator exists.
    package func lostObjects() -> EventLoopFuture<[LostObject]>? { replicators.withLock { $0 }?.objects.lostObjects() }

    /// See `ObjectReplicator.discardLostObjects`; `nil` before the replicator exists.
    package func discardLostObjects(on device: UInt16) -> EventLoopFuture<[LostObject]>? {
        replicators.withLock { $0 }?.objects.discardLostObjects(on: device)
    }
}

/// Finds the names of objects whose own metadata is damaged.
package enum LostObjectNames {
    /// Searches a device's listings for the objects with these hashes, until `isLate` says true. Blocks.
    ///
    /// - Returns: `ACCOUNT/CONTAINER/OBJECT` for those that were found.
    package static func search(_ log: DeviceLog, for hashes: Set<PathHash>, by hasher: PathHasher, isLate: () -> Bool)
        throws
        -> [PathHash: String]
    {
        var names: [PathHash: String] = [:]
        func goesOn() -> Bool { names.count < hashes.count && !isLate() }
        var first: PathHash? = HashRange.all.first
        // One table at a time, so that no scan runs inside another.
        while let from = first, goesOn(), let (table, info) = try firstContainer(of: log, from: from) {
            first = table.successor
            guard let head = info.flatMap({ try? TableHead(decoding: $0) }) else { continue }
            try log.scan(TableKey(kind: .container, hash: table), from: .first) { name, _ in
                let hash = hasher.hash(account: head.account, container: head.container, object: Array(name))
                if hashes.contains(hash) {
                    names[hash] = [head.account, head.container, Array(name)]
                        .map { String(decoding: $0, as: UTF8.self) }.joined(separator: "/")
                }
                return goesOn() ? .next : .stop
            }
        }
        return names
    }

    private static func firstContainer(of log: DeviceLog, from first: PathHash) throws -> (
        hash: PathHash, info: ByteBuffer?
    )? {
        var found: (PathHash, ByteBuffer?)?
        try log.tables(.container, from: first, through: HashRange.all.last) { hash, info, _ in
            found = (hash, info)
            return false
        }
        return found
    }
}
