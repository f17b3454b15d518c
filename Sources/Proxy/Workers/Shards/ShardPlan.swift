package import NIOCore
import StorageWire

/// When the listings of containers are split, striped and merged.
package struct ShardLimits: Sendable {
    /// A table with more live rows is full.
    package var maxRows: Int64
    /// Neighbors are merged, and stripes folded, if they have no more rows together.
    package var mergedRows: Int64
    /// A container's own table cannot be closed, so its rows are copied. That happens above so many rows if it is still
    /// being written to, which costs less than waiting until it is full.
    package var firstRows: Int64
    /// A range with no more rows is copied rather than closed.
    package var copiedRows: Int64
    /// A shard is merged only after so long without a write. By then its deleted rows are purged, and need no copy.
    package var idleTime: TimeAmount
    /// Between two looks at a container.
    package var interval: TimeAmount
    /// A range that takes so many writes a second is striped.
    package var busyRate: Int64 = 500
    /// A busy range gets so many stripes, and more if each would take over `stripeRate` writes a second.
    package var minStripes = 16
    package var stripeRate: Int64 = 1_000
    private(set) var stripesShareDevices = false

    package init(maxRows: Int64 = 500_000, idleTime: TimeAmount, interval: TimeAmount) {
        self.maxRows = maxRows
        mergedRows = maxRows / 4
        firstRows = min(maxRows, 100_000)
        copiedRows = min(maxRows, 10_000)
        self.idleTime = idleTime
        self.interval = interval
    }

    /// For tests: a range that is written to gets so many stripes, even if they share their devices.
    package mutating func stripeEveryWrite(over stripes: Int) {
        busyRate = 1
        minStripes = min(max(1, stripes), ShardLayout.maxStripes)
        stripesShareDevices = true
    }

    /// The stripes for a range with so many writes a second, if there are enough devices.
    func stripes(forRate rate: Int64) -> Int {
        rate < busyRate ? 1 : max(minStripes, Int(min(rate / stripeRate, Int64(ShardLayout.maxStripes))))
    }
}

/// The next change of a container's shards. No I/O.
enum ShardPlan: Equatable {
    /// Gives a range new tables, `stripes` for each piece. If it cannot be closed instead, it is cut after every `rows`
    /// rows, into `pieces` at most.
    case split(Int, rows: Int, pieces: Int, stripes: Int)
    case merge(Range<Int>)

    /// A range, with the sums of its stripes.
    struct Shard {
        var rows: Int64
        var stripes = 1
        /// Writes a second.
        var rate: Int64 = 0
        var isIdle = false
        var isClosed = false
        /// Whether it is the container's own table.
        var isRoot = false
    }

    /// New tables in one change.
    private static let maxTables = 256
    /// Tables are larger in a container that has more, so that its layout stays small.
    private static let manyTables: Int64 = 256
    /// A closed range was full when it was closed. It is copied only if it has grown so many times as large.
    private static let closedGrowth: Int64 = 4

    /// - Parameter maxStripes: how many tables can have devices of their own.
    init?(_ shards: [Shard], limits: ShardLimits, maxStripes: Int) {
        let count = max(Int64(shards.reduce(0) { $0 + $1.stripes }), Self.manyTables)
        let maxRows = limits.maxRows * count * count / (Self.manyTables * Self.manyTables)
        func stripes(for shard: Shard) -> Int { min(limits.stripes(forRate: shard.rate), maxStripes) }
        func isFull(_ shard: Shard) -> Bool {
            shard.rows > maxRows * Int64(shard.stripes) * (shard.isClosed ? Self.closedGrowth : 1)
                || shard.isRoot && shard.rate > 0 && shard.rows > limits.firstRows
        }
        let bySize = shards.indices.sorted { (shards[$1].rows, $0) < (shards[$0].rows, $1) }
        // Only a doubling is worth new tables.
        let narrow = bySize.first { stripes(for: shards[$0]) >= 2 * shards[$0].stripes }
        if let index = narrow ?? bySize.first(where: { isFull(shards[$0]) }) {
            let (rows, width) = (shards[index].rows, stripes(for: shards[index]))
            let halfFull = max(1, maxRows * Int64(width) / 2)
            let maxPieces = Int64(Self.maxTables / width)
            let pieces = min(rows / halfFull, maxPieces)
            // Keys that only grow go on in the last shard, so the remainder becomes a new, small one.
            let isCutAtEnd = index == shards.count - 1 && pieces < maxPieces
            self = .split(
                index, rows: Int(isCutAtEnd ? halfFull : rows / max(1, pieces)),
                pieces: Int(isCutAtEnd ? pieces + 1 : max(1, pieces)), stripes: width)
        } else if let neighbors = Self.smallNeighbors(shards, maxRows: limits.mergedRows) {
            self = .merge(neighbors)
        } else {
            return nil
        }
    }

    private static func smallNeighbors(_ shards: [Shard], maxRows: Int64) -> Range<Int>? {
        for first in shards.indices {
            var rows: Int64 = 0
            var tables = 0
            let run = shards[first...].prefix { shard in
                rows += shard.rows
                tables += shard.stripes
                return shard.isIdle && rows <= maxRows && tables <= maxTables
            }
            if run.count > 1 || run.first?.stripes ?? 1 > 1 { return run.indices }
        }
        return nil
    }
}
