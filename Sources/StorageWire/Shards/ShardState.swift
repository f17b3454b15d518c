package import NIOCore
package import Ring

/// What the head of a table says about the sharding of its container. Every field only grows, so replicas merge in any
/// order.
package struct ShardState: Equatable, Sendable {
    package enum Stage: UInt8, Sendable {
        case open = 0
        /// It takes no more rows from clients.
        case fenced = 1
        /// Its rows have been copied, and its replicas drop them.
        case retired = 2
    }

    /// The sums of all shards, as last measured.
    package struct Totals: Equatable, Sendable {
        package var sums: [TableSum]
        /// Later than that of all earlier totals.
        package var lastChange: Timestamp

        package init(sums: [TableSum], lastChange: Timestamp) {
            self.sums = sums
            self.lastChange = lastChange
        }

        package var rows: Int64 { sums.reduce(0) { $0 &+ $1.rows } }

        fileprivate var order: [Int64] { sums.flatMap { [Int64($0.policy), $0.rows, $0.bytes, $0.count] } }
    }

    package struct Proposal: Equatable, Sendable {
        package var ballot: Timestamp
        package var layout: ShardLayout

        package init(ballot: Timestamp, layout: ShardLayout) {
            self.ballot = ballot
            self.layout = layout
        }
    }

    package var table: UInt64
    package var stage: Stage

    // Of a shard.
    package var range = KeyRange()
    /// When the copying into it had ended; `.never` before.
    package var activated = Timestamp.never
    /// Whether container sync needs its deleted rows.
    package var isSynced = false

    // Of the container's own table.
    package var totals: Totals?
    /// Tells proxies that their cached layout is out of date.
    package var layoutVersion: UInt64 = 0

    // Of the directory, whose replicas are the acceptors of Paxos.
    package var promised = Timestamp.never
    package var accepted: Proposal?
    package var decided: ShardLayout?

    package init(table: UInt64, stage: Stage = .open) {
        self.table = table
        self.stage = stage
    }

    package var isShard: Bool { table > ShardLayout.directory }

    /// Whether it is a shard that has all rows of its range.
    package var isActive: Bool { isShard && stage == .open && activated != .never }

    package mutating func merge(_ other: ShardState) {
        if other.stage.rawValue > stage.rawValue { stage = other.stage }
        if range == KeyRange() { range = other.range }
        activated = [activated, other.activated].filter { $0 != .never }.min() ?? .never
        isSynced = isSynced || other.isSynced
        totals = [totals, other.totals].compactMap { $0 }.max {
            $0.lastChange != $1.lastChange
                ? $0.lastChange < $1.lastChange : $0.order.lexicographicallyPrecedes($1.order)
        }
        layoutVersion = max(layoutVersion, other.layoutVersion)
        promised = max(promised, other.promised)
        decided = [decided, other.decided].compactMap { $0 }.max { $0.version < $1.version }
        let version = decided?.version ?? 0
        accepted = [accepted, other.accepted].compactMap { $0 }.filter { $0.layout.version > version }.max {
            ($0.layout.version, $0.ballot) < ($1.layout.version, $1.ballot)
        }
    }

    /// The stage of the table with an encoded head, without decoding that.
    package static func stage(of head: ByteBuffer?) -> Stage {
        guard let (version, stage) = head?.peekMultipleIntegers(as: (UInt8, UInt8).self),
            version == TableHead.shardedVersion
        else { return .open }
        return Stage(rawValue: stage) ?? .retired
    }

    /// Whether an encoded head has a state at all.
    package static func isIn(_ head: ByteBuffer?) -> Bool { head?.peekInteger() == TableHead.shardedVersion }

    func encode(into buffer: inout ByteBuffer) {
        buffer.writeMultipleIntegers(stage.rawValue, table)
        buffer.writeShortBytes(range.after)
        buffer.writeShortBytes(range.through)
        buffer.writeMultipleIntegers(activated.rawValue, layoutVersion, promised.rawValue)
        for flag in [isSynced, totals != nil, accepted != nil, decided != nil] { buffer.write(flag) }
        if let totals {
            buffer.writeMultipleIntegers(totals.lastChange.rawValue, UInt16(totals.sums.count))
            for sum in totals.sums { buffer.writeMultipleIntegers(sum.policy, sum.rows, sum.bytes, sum.count) }
        }
        if let accepted {
            buffer.write(accepted.ballot)
            accepted.layout.encode(into: &buffer)
        }
        decided?.encode(into: &buffer)
    }

    init(from reader: inout WireReader) throws(WireError) {
        guard let stage = Stage(rawValue: try reader.integer()) else { throw .malformed("stage of a table") }
        self.init(table: try reader.integer(), stage: stage)
        range = KeyRange(after: try reader.shortBytes(), through: try reader.shortBytes())
        activated = try reader.timestamp()
        layoutVersion = try reader.integer()
        promised = try reader.timestamp()
        isSynced = try reader.flag()
        let (hasTotals, hasAccepted, hasDecided) = (try reader.flag(), try reader.flag(), try reader.flag())
        if hasTotals {
            var totals = Totals(sums: [], lastChange: try reader.timestamp())
            for _ in 0..<(try reader.count(limit: 256, size: 25)) {
                totals.sums.append(
                    TableSum(
                        policy: try reader.integer(), rows: try reader.integer(), bytes: try reader.integer(),
                        count: try reader.integer()))
            }
            self.totals = totals
        }
        if hasAccepted { accepted = Proposal(ballot: try reader.timestamp(), layout: try ShardLayout(from: &reader)) }
        if hasDecided { decided = try ShardLayout(from: &reader) }
    }
}

extension TableHead {
    /// Whether it is the head of a container whose rows are in shards.
    package var isSharded: Bool { sharding.map { $0.table == ShardLayout.root && $0.stage != .open } ?? false }

    /// What stands for the table's own sums if the container is sharded. A deletion voids what was measured before it.
    package var shardTotals: ShardState.Totals? {
        guard isSharded, var totals = sharding?.totals else { return nil }
        if totals.lastChange <= deleted { totals.sums = [] }
        return totals
    }
}

extension PathHasher {
    /// The hash that places one of a container's tables.
    package func hash(account: [UInt8], container: [UInt8], table: UInt64) -> PathHash {
        guard table != ShardLayout.root else { return hash(account: account, container: container) }
        return hash(account: account, container: container, object: [0] + Array("shard-\(table)".utf8))
    }
}
