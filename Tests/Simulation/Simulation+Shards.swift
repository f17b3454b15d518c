import DeviceLog
import NIOCore
import Proxy
import Ring
import Storage
import StorageWire

/// Listings are split as soon as they have two rows, and merged as soon as they are idle, so that faults meet every step.
extension Simulation {
    static var shardLimits: ShardLimits {
        var limits = ShardLimits(maxRows: 1, idleTime: .seconds(-3_600), interval: .milliseconds(500))
        limits.mergedRows = 4
        return limits
    }

    /// Changes begin only during the load, so that there is an end.
    func mayShard() -> Bool { shape.shards && isLoading && world.chance(0.4) }

    /// The newest layout that any device knows.
    func layout(account: [UInt8], container: [UInt8]) throws -> ShardLayout {
        guard shape.shards else { return ShardLayout() }
        let directory = TableKey(
            kind: .container,
            hash: rings.hasher.hash(account: account, container: container, table: ShardLayout.directory))
        let heads = try nodes.flatMap { $0.running?.order ?? [] }.compactMap { try $0.log.tableInfo(directory).info }
        return try heads.compactMap { try TableHead(decoding: $0).sharding?.decided }.max { $0.version < $1.version }
            ?? ShardLayout()
    }

    /// The table that lists a name.
    func table(of name: [UInt8], account: [UInt8], container: [UInt8]) throws -> PathHash {
        let layout = try layout(account: account, container: container)
        return rings.hasher.hash(
            account: account, container: container, table: layout.segments[layout.index(of: name)].table)
    }

    /// Every change has come to its end, and the replaced tables are empty.
    func checkShards() throws {
        guard shape.shards else { return }
        guard try !layout(account: Key.account, container: Key.container(isEventual: false)).isCopying else {
            throw Failure(description: "a split or merge does not come to its end")
        }
        for (device, log) in nodes.flatMap({ $0.running?.order ?? [] }) {
            var isLeft = false
            try log.tables(.container, from: HashRange.all.first, through: HashRange.all.last) { _, info, stats in
                isLeft = ShardState.stage(of: info) != .open && stats.digest != 0
                return !isLeft
            }
            if isLeft { throw Failure(description: "device \(device) keeps rows of a replaced table") }
        }
    }
}
