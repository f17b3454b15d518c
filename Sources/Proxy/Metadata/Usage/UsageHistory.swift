import Access
package import JSON
import NIOCore
import StorageWire

/// The space of a bucket, an account or the store on each day on which it changed.
///
/// Format: Documentation/formats/usage-history.md.
package struct UsageHistory: Equatable, Sendable {
    /// By the day since 1970 in UTC.
    private var points: [Int32: SpaceUsage] = [:]

    /// The days that are shown.
    static let days: Int32 = 90
    static let secondsPerDay: Int64 = 86_400
    private static let growthDays: Int32 = 30
    private static let version: UInt8 = 1

    init() {}

    static func day(at seconds: Int64) -> Int32 { Int32(clamping: seconds / secondsPerDay) }

    /// Replaces that day's point.
    mutating func record(_ space: SpaceUsage, on day: Int32) {
        points[day] = SpaceUsage(figures: space.figures)
        trim()
    }

    /// Adds the points of a recovered history that are older than its own.
    mutating func prepend(_ earlier: UsageHistory) {
        let first = points.keys.min() ?? .max
        points.merge(earlier.points.filter { $0.key < first }) { own, _ in own }
        trim()
    }

    /// By their number and not by their age, so that a wrong clock removes next to nothing.
    private mutating func trim() {
        for day in points.keys.sorted().dropLast(Int(Self.days) + 1) { points[day] = nil }
    }

    /// One entry for each day before `today` that is shown, from the first sample on.
    func daily(before today: Int32) -> [(day: Int32, space: SpaceUsage)] {
        let first = today - Self.days
        var latest = points.filter { $0.key < first }.max { $0.key < $1.key }?.value
        return (first..<today).compactMap { day in
            latest = points[day] ?? latest
            return latest.map { (day, $0) }
        }
    }

    /// What the total has gained in 30 days, or since the first sample; `nil` if no earlier day has one.
    package func growth(to space: SpaceUsage, today: Int32) -> Int64? {
        daily(before: today).first { $0.day >= today - Self.growthDays }.map {
            space.total.bytes - $0.space.total.bytes
        }
    }

    /// The earlier days, and then today with these figures.
    package func json(endingWith space: SpaceUsage, today: Int32) -> JSONValue {
        .array(
            (daily(before: today) + [(today, space)]).map { day, space in
                func sizes(_ amount: SpaceUsage.Amount) -> JSONValue {
                    JSONValue(fields: ["bytes": amount.bytes, "estimated_disk_bytes": amount.diskBytes])
                }
                let date = String(CivilDate(epochSeconds: Int64(day) * Self.secondsPerDay).text.prefix(10))
                let terms = UsageTerm.allCases.map { JSONMember($0.rawValue, sizes(space[$0])) }
                return .object([JSONMember("date", .string(date))] + terms + [JSONMember("total", sizes(space.total))])
            })
    }

    // MARK: The stored form

    var encoded: ByteBuffer {
        var buffer = ByteBuffer()
        buffer.writeMultipleIntegers(Self.version, UInt8(UsageTerm.allCases.count))
        for (day, space) in points.sorted(by: { $0.key < $1.key }) {
            buffer.writeInteger(day)
            for figure in space.figures { buffer.writeInteger(figure) }
        }
        return buffer
    }

    init(decoding buffer: ByteBuffer) throws(WireError) {
        var reader = WireReader(buffer)
        guard try reader.integer(UInt8.self) == Self.version else { throw .unsupported("usage history") }
        let terms = Int(try reader.integer(UInt8.self))
        while reader.remaining > 0 {
            let day = try reader.integer(Int32.self)
            var figures: [Int64] = []
            for _ in 0..<2 * terms { figures.append(try reader.integer()) }
            points[day] = SpaceUsage(figures: figures)
        }
        trim()
    }
}

/// The latest sample of a history, which the listing shows without a read.
struct UsageSample: Equatable {
    /// A digest of what was sampled; 0 if it has to be sampled again.
    var mark: UInt64 = 0
    let space: SpaceUsage

    private static let start = Array("application/x-usage;last=".utf8)

    init(_ space: SpaceUsage, mark: UInt64) {
        self.space = SpaceUsage(figures: space.figures)
        self.mark = mark
    }

    /// Of a row that cannot be read, it is empty and unmarked.
    init(_ row: TableRow) {
        let stored = (try? ObjectRowValue(decoding: row.value))?.contentType ?? []
        let numbers = stored.dropFirst(Self.start.count).split(separator: UInt8(ascii: ",")).compactMap(\.decimal)
        mark = numbers.first ?? 0
        space = SpaceUsage(figures: numbers.dropFirst().map { Int64(clamping: $0) })
    }

    var contentType: [UInt8] { Self.start + (["\(mark)"] + space.figures.map { "\($0)" }).joined(separator: ",").utf8 }
}

extension SpaceUsage {
    /// What a history keeps: for each term, its bytes and those on disk.
    fileprivate var figures: [Int64] { UsageTerm.allCases.flatMap { [self[$0].bytes, self[$0].diskBytes] } }

    fileprivate init(figures: [Int64]) {
        self.init()
        for (index, term) in UsageTerm.allCases.prefix(figures.count / 2).enumerated() {
            self[term].bytes = Amount.bounded(figures[2 * index])
            self[term].diskBytes = Amount.bounded(figures[2 * index + 1])
        }
    }
}
