internal import Synchronization

/// How full and how busy a device is, which decides what compaction takes and how fast.
struct PressureGauge {
    let configuration: Configuration
    let space: SpaceGauge
    let stream: CommitStream

    /// The shares of garbage from which a segment is compacted when the device is near its reserve, and very near.
    private static let garbageWhenFull = (high: 0.125, critical: 0.0625)

    /// The same on a device to which no client has written for `restAfter` nanoseconds.
    private static let garbageAtRest = 0.25
    private static let restAfter: UInt64 = 10_000_000_000

    /// With less than one part in so many of the disk free, or less than there is garbage, space matters most.
    private static let shortShare: Int64 = 10
    /// With more garbage than this multiple of the live bytes, compaction is behind. On a disk in constant use, short
    /// strides are slower than even light writes, and the log would grow until space is short.
    private static let garbageWhenBehind: Int64 = 3

    /// The bytes of garbage in the segments that can be compacted, and the live bytes in all.
    typealias Garbage = (bytes: Int64, live: Int64)

    /// How close the device is to refusing writes.
    enum Pressure: Comparable {
        case none
        /// Compaction settles for less garbage, and does not keep to its pace.
        case high
        /// Writes also wait until compaction has passed as much garbage as they add.
        case critical
    }

    /// The room above the reserve at which pressure begins. It also covers what several devices on one file system copy
    /// before they free a segment.
    var headroom: Int64 {
        let total = (try? space.fileSystem.space(at: space.directory).total) ?? 0
        return min(max(total / 20, 8 * Int64(configuration.segmentSize)), total / 8)
    }

    var pressure: Pressure {
        let (room, headroom) = (space.room(), headroom)
        return room > headroom ? .none : room > headroom * 3 / 4 ? .high : .critical
    }

    /// Whether spare segments may stay on a device with `room` bytes free above the reserve. Under pressure they would
    /// take the room that garbage and compaction's copies need.
    func canAffordSpare(room: Int64) -> Bool {
        configuration.maximumSpareSegments > 0 && room > max(headroom, Int64(configuration.segmentSize))
    }

    /// Whether a segment has enough garbage to be compacted. A full device settles for less, but for more than a
    /// rewrite can leave unused at the end of a segment, or compaction would never finish.
    func isWorthCompacting(garbage: Int64, share: Double, under pressure: Pressure) -> Bool {
        if share > configuration.compactionGarbage { return true }
        let enough =
            switch pressure {
            case .critical: Self.garbageWhenFull.critical
            case .high: Self.garbageWhenFull.high
            case .none: isAgo(stream.lastClientBatch, atLeast: Self.restAfter) ? Self.garbageAtRest : 1
            }
        let packed =
            configuration.longestRecord(packing: configuration.longestPackedBody) + configuration.maximumMetadata
        return share > enough && garbage > Int64(max(2 * configuration.longestInlineRecord, packed))
    }

    /// `nil` if compaction can take its time.
    func urgency(of garbage: Garbage, under pressure: Pressure) -> CompactionSteering.Urgency? {
        let (free, total) = (try? space.fileSystem.space(at: space.directory)) ?? (.max, 0)
        guard pressure == .none, free >= max(garbage.bytes, total / Self.shortShare) else { return .shortOfSpace }
        return garbage.bytes > Self.garbageWhenBehind * garbage.live ? .behind : nil
    }

    /// Lets other work of the compaction thread give way to clients, unless compaction is needed for space. Blocks.
    func pace() {
        if configuration.processor != nil { stream.scheduler.pace(isUrgent: pressure > .none) }
    }

    /// Never with the manual driver, whose results must not depend on a clock.
    private func isAgo(_ time: borrowing Atomic<UInt64>, atLeast nanoseconds: UInt64) -> Bool {
        let then = time.load(ordering: .relaxed)
        return configuration.driver == .threads && Monotonic.nanoseconds() >= then + nanoseconds
    }
}
