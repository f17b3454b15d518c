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

extension DiskStamp {
    /// A table as files and messages have it.
    struct List: StoredValue {
        var table: Table

        init(_ table: Table) { self.table = table }

        init(from decoder: any Decoder) throws {
            table = [:]
            let isValid = { (number: Int) in StateRecord.sequences.contains(number) }
            for disk in try decoder.singleValueContainer().decode([JSONObject].self) {
                let time = try disk["time", where: isValid]
                var stamp = try DiskStamp(
                    generation: disk["generation", where: isValid], time: time,
                    oldest: disk["oldest", where: { $0 <= time }])
                for ends in try disk["gaps", default: [[Int]]()] {
                    guard ends.count == 2, 0 <= ends[0], ends[0] < ends[1] else { throw disk.invalid("gaps") }
                    stamp.add(gap: ends[0]..<ends[1])
                }
                table[try disk["device"]] = stamp
            }
        }

        func encode(to encoder: any Encoder) throws {
            let disks = table.sorted { $0.key < $1.key }.map { id, stamp -> JSONValue in
                let gaps = stamp.gaps.isEmpty ? nil : stamp.gaps.map { [$0.lowerBound, $0.upperBound] }
                return JSONValue(omittingNil: [
                    "device": id, "generation": stamp.generation, "time": stamp.time, "oldest": stamp.oldest,
                    "gaps": gaps,
                ])
            }
            try disks.encode(to: encoder)
        }
    }
}
