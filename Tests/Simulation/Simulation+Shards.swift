import DeviceLog
import NIOCore
import Proxy
import Ring
import Storage
import StorageWire

/// Listings are split or closed as soon as they have two rows, striped as soon as they are written to, and merged as soon
/// as they are idle, so that faults meet every step.
extension Simulation {
    static var shardLimits: ShardLimits {
        var limits = ShardLimits(maxRows: 1, idleTime: .seconds(-3_600), interval: .milliseconds(500))
        limits.mergedRows = 4
        limits.stripeEveryWrite(over: 2)
        // Some ranges stay below this, and have one table.
        limits.busyRate = 3
        return limits
    }

    /// Changes begin only during the load, so that there is an end.
    func mayShard() -> Bool { shape.shards && isLoading && world.chance(0.4) }

    func layout(account: [UInt8], container: [UInt8]) throws -> ShardLayout {
        shape.shards ? try nodes.layout(account: account, container: container, by: rings.hasher) : ShardLayout()
    }

    /// The table that lists a name.
    func table(of name: [UInt8], account: [UInt8], container: [UInt8]) throws -> PathHash {
        let layout = try layout(account: account, container: container)
        return rings.hasher.hash(
            account: account, container: container, table: layout.table(of: name))
    }

    /// Every change has come to its end, and the replaced tables are empty.
    func checkShards() throws {
        guard shape.shards else { return }
        guard try !layout(account: Key.account, container: Key.container(isEventual: false)).isCopying else {
            throw Failure(description: "a split or merge does not come to its end")
        }
        for (device, log) in nodes.flatMap({ $0.running?.order ?? [] }) {
            var fenced: [(table: TableKey, after: [UInt8])] = []
            try log.tables(.container, from: HashRange.all.first, through: HashRange.all.last) { hash, info, _ in
                guard let state = info.flatMap({ try? TableHead(decoding: $0) })?.sharding,
                    state.stage(before: []) != .open
                else { return true }
                fenced.append((TableKey(kind: .container, hash: hash), state.stage == .open ? state.range.through : []))
                return true
            }
            var isLeft = false
            for (table, after) in fenced {
                for kind in [RowKind.live, .deleted] {
                    try log.scan(table, kind: kind, from: after.isEmpty ? .first : .after(after)) { _, _ in
                        isLeft = true
                        return .stop
                    }
                }
            }
            if isLeft { throw Failure(description: "device \(device) keeps rows of a replaced table") }
        }
    }
}

extension [SimulatedNode] {
    /// The newest layout that any device knows.
    func layout(account: [UInt8], container: [UInt8], by hasher: PathHasher) throws -> ShardLayout {
        let directory = TableKey(
            kind: .container, hash: hasher.hash(account: account, container: container, table: ShardLayout.directory))
        let heads = try flatMap { $0.running?.order ?? [] }.compactMap { try $0.log.tableInfo(directory).info }
        return try heads.compactMap { try TableHead(decoding: $0).sharding?.decided }.max { $0.version < $1.version }
            ?? ShardLayout()
    }
}
