package import NIOCore
import StorageWire

/// When the listings of containers are split and merged.
package struct ShardLimits: Sendable {
    /// A table with more live rows is split.
    package var maxRows: Int64
    /// Neighbors are merged if they have no more rows together.
    package var mergedRows: Int64
    /// A shard is merged only after so long without a write. By then its deleted rows are purged, and need no copy.
    package var idleTime: TimeAmount
    /// Between two looks at a container.
    package var interval: TimeAmount

    package init(maxRows: Int64 = 500_000, idleTime: TimeAmount, interval: TimeAmount) {
        self.maxRows = maxRows
        mergedRows = maxRows / 4
        self.idleTime = idleTime
        self.interval = interval
    }

    /// A table with more rows is split if it grows by `busyRate` rows a second, to spread its writes over more disks.
    package var busyRows: Int64 { min(maxRows, 10_000) }
    static let busyRate: Int64 = 500
}

/// The next change of a container's shards. No I/O.
enum ShardPlan: Equatable {
    /// Cuts a shard after every `rows` rows, into `pieces` at most.
    case split(Int, rows: Int, pieces: Int)
    case merge(Range<Int>)

    struct Shard {
        var rows: Int64
        var isIdle = false
        var isBusy = false
    }

    private static let maxPieces: Int64 = 256
    /// Shards are larger in a container that has more, so that its layout stays small.
    private static let manyShards: Int64 = 256
    /// With fewer, the three replicas of a listing are no bottleneck.
    private static let manyDevices = 12
    private static let busyPieces: Int64 = 8

    /// - Parameter devices: of the container ring. More shards than that spread no writes.
    init?(_ shards: [Shard], limits: ShardLimits, devices: Int) {
        let count = max(Int64(shards.count), Self.manyShards)
        let maxRows = limits.maxRows * count * count / (Self.manyShards * Self.manyShards)
        let bySize = shards.indices.sorted { (shards[$1].rows, $0) < (shards[$0].rows, $1) }
        if let index = bySize.first, shards[index].rows > maxRows {
            let rows = shards[index].rows
            let pieces = min(rows / max(1, maxRows / 2), Self.maxPieces)
            // Keys that only grow go on in the last shard, so the remainder becomes a new, small one.
            let isCutAtEnd = index == shards.count - 1 && pieces < Self.maxPieces
            self = .split(
                index, rows: Int(isCutAtEnd ? max(1, maxRows / 2) : rows / pieces),
                pieces: Int(pieces) + (isCutAtEnd ? 1 : 0))
        } else if shards.count < devices, devices >= Self.manyDevices,
            let index = bySize.first(where: { shards[$0].isBusy && shards[$0].rows > limits.busyRows })
        {
            self = .split(index, rows: Int(shards[index].rows / Self.busyPieces), pieces: Int(Self.busyPieces))
        } else if let neighbors = Self.smallNeighbors(shards, maxRows: limits.mergedRows) {
            self = .merge(neighbors)
        } else {
            return nil
        }
    }

    private static func smallNeighbors(_ shards: [Shard], maxRows: Int64) -> Range<Int>? {
        for first in shards.indices {
            var rows: Int64 = 0
            let run = shards[first...].prefix(Int(maxPieces)).prefix { shard in
                rows += shard.rows
                return shard.isIdle && rows <= maxRows
            }
            if run.count > 1 { return run.indices }
        }
        return nil
    }
}
