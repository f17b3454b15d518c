import JSON
import LocalNode

/// When a disk was last in use. Times are milliseconds since 1970, but never fall.
struct DiskStamp: Equatable, Sendable {
    /// By device id.
    typealias Table = [UInt16: DiskStamp]

    enum Age: Comparable, Sendable {
        case current
        case behind
        /// Deleted objects could reappear from it.
        case outdated
    }

    var generation: Int
    var time: Int
    /// A copy from before this time may have objects whose tombstones have been reclaimed.
    var oldest: Int
    /// The times between two consecutive stamps. They still show that the disk lacks a stamp after it has got newer
    /// ones, which happens when its node starts before it can reach another.
    var gaps: [Range<Int>] = []

    static let maxGaps = 8

    /// The age of a disk with this stamp, given that it has had `other` at some time.
    func age(against other: DiskStamp) -> Age {
        guard other.generation >= generation else { return .current }
        let last = gaps.first { $0.contains(other.time) }?.lowerBound ?? time
        return last < other.oldest ? .outdated : last < other.time ? .behind : .current
    }

    /// Whether another node may forget `other` for this one. It keeps the proof that a disk is outdated.
    func replaces(_ other: DiskStamp) -> Bool {
        generation > other.generation || time > other.time && age(against: other) != .outdated
    }

    /// Of too many gaps, the shortest goes.
    mutating func add(gap: Range<Int>) {
        gaps = Array((gaps + [gap]).sorted { $0.count > $1.count }.prefix(Self.maxGaps))
    }
}

extension DiskStamp.Table {
    var json: JSONValue {
        let disks = sorted { $0.key < $1.key }.map { id, stamp -> JSONValue in
            let gaps = stamp.gaps.map { JSONValue.array([.integer($0.lowerBound), .integer($0.upperBound)]) }
            let members = [
                JSONMember("device", .integer(Int(id))), JSONMember("generation", .integer(stamp.generation)),
                JSONMember("time", .integer(stamp.time)), JSONMember("oldest", .integer(stamp.oldest)),
            ]
            return .object(members + (gaps.isEmpty ? [] : [JSONMember("gaps", .array(gaps))]))
        }
        return .array(disks)
    }

    /// `nil` if it is damaged.
    init?(json: JSONValue?) {
        guard let disks = json?.array else { return nil }
        self.init()
        let valid = StateRecord.sequences
        for disk in disks {
            guard let id = disk["device"]?.integer.flatMap({ UInt16(exactly: $0) }),
                let generation = disk["generation"]?.integer, let time = disk["time"]?.integer,
                let oldest = disk["oldest"]?.integer, valid.contains(generation), valid.contains(time), oldest <= time
            else { return nil }
            var stamp = DiskStamp(generation: generation, time: time, oldest: oldest)
            for gap in disk["gaps"]?.array ?? [] {
                guard let ends = gap.array?.compactMap({ $0.integer }), ends.count == 2, 0 <= ends[0], ends[0] < ends[1]
                else { return nil }
                stamp.add(gap: ends[0]..<ends[1])
            }
            self[id] = stamp
        }
    }
}
