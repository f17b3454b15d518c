package import NIOCore
package import Ring

/// What the head of a table says about the sharding of its container. Every field only grows, so replicas merge in any
/// order.
package struct ShardState: Equatable, Sendable {
    package enum Stage: UInt8, Comparable, Sendable {
        case open = 0
        /// It takes no more rows from clients.
        case fenced = 1
        /// Its rows have been copied, and its replicas drop them.
        case retired = 2

        package static func < (left: Stage, right: Stage) -> Bool { left.rawValue < right.rawValue }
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
    /// It only shrinks: once, when the shard is closed.
    package var range = KeyRange()
    /// The stage of the names above `range`, which a closed shard has handed to other tables.
    package var upperStage = Stage.open
    /// Which of the tables that share its range it is, and how many they are.
    package var stripe: UInt16 = 0
    package var stripeCount: UInt16 = 1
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

    /// The first byte has `stage` in bits 0 and 1, `upperStage` in bits 2 and 3, and this flag.
    private static let stripedFlag: UInt8 = 16

    package init(table: UInt64, stage: Stage = .open) {
        self.table = table
        self.stage = stage
    }

    package var isShard: Bool { table > ShardLayout.directory }

    /// Whether it is a shard that has all rows of its range.
    package var isActive: Bool { isShard && stage == .open && activated != .never }

    /// Whether workers do the work of its range on its devices. Exactly one table of each range leads it.
    package var leadsRange: Bool { isActive && stripe == 0 }

    /// Whether a shard's head is only what a fence has left after its loss: only activated shards are fenced.
    package var isLost: Bool { activated == .never && stage != .retired && max(stage, upperStage) != .open }

    /// The latest stage of any name before `end`. An empty one is open.
    package func stage(before end: [UInt8]) -> Stage {
        end.isEmpty || range.end.lexicographicallyPrecedes(end) ? max(stage, upperStage) : stage
    }

    package mutating func merge(_ other: ShardState) {
        stage = max(stage, other.stage)
        upperStage = max(upperStage, other.upperStage)
        range = range.intersection(other.range)
        stripe = max(stripe, other.stripe)
        stripeCount = max(stripeCount, other.stripeCount)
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

    /// The stage of the names in the range of the table with an encoded head, without decoding that.
    package static func stage(of head: ByteBuffer?) -> Stage { stages(of: head).own }

    /// The latest stage of any name before `end`. An empty one is open.
    package static func stage(of head: ByteBuffer?, before end: [UInt8]) -> Stage {
        let (own, upper) = stages(of: head)
        guard upper > own, let head else { return own }
        var reader = WireReader(head)
        _ = try? reader.integer(UInt8.self)
        return (try? ShardState(from: &reader))?.stage(before: end) ?? upper
    }

    /// The latest stage of any name that a query's markers admit.
    package static func stage(of head: ByteBuffer?, for query: ListTable) -> Stage {
        stage(of: head, before: query.reverse ? query.marker : query.endMarker)
    }

    private static func stages(of head: ByteBuffer?) -> (own: Stage, upper: Stage) {
        guard let (version, bits) = head?.peekMultipleIntegers(as: (UInt8, UInt8).self),
            version == TableHead.shardedVersion
        else { return (.open, .open) }
        return (Stage(rawValue: bits & 3) ?? .retired, Stage(rawValue: bits >> 2 & 3) ?? .retired)
    }

    /// Whether an encoded head has a state at all.
    package static func isIn(_ head: ByteBuffer?) -> Bool { head?.peekInteger() == TableHead.shardedVersion }

    func encode(into buffer: inout ByteBuffer) {
        let bits: UInt8 = stage.rawValue | upperStage.rawValue << 2 | (stripeCount > 1 ? Self.stripedFlag : 0)
        buffer.writeMultipleIntegers(bits, table)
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
        if stripeCount > 1 { buffer.writeMultipleIntegers(stripe, stripeCount) }
    }

    init(from reader: inout WireReader) throws(WireError) {
        let bits = try reader.integer(UInt8.self)
        guard bits < Self.stripedFlag * 2, let stage = Stage(rawValue: bits & 3),
            let upper = Stage(rawValue: bits >> 2 & 3)
        else { throw .malformed("stage of a table") }
        self.init(table: try reader.integer(), stage: stage)
        upperStage = upper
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
        if bits & Self.stripedFlag != 0 {
            stripe = try reader.integer()
            stripeCount = try reader.integer()
        }
        guard stripe < stripeCount, upperStage == .open || !range.through.isEmpty else {
            throw .malformed("range of a shard")
        }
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
