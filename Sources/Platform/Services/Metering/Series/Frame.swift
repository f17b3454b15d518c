import PlatformKit

/// Ascending times with columns of values. NaN stands for a missing value.
struct Frame: Sendable {
    var times: [Int] = []
    var columns: [[Double]] = [[]]

    /// Sorts measures by time. Of those with the same time, the last one counts.
    static func sorting(_ points: [(time: Int, value: Double)]) -> Frame {
        var (times, values) = ([Int](), [Double]())
        let isSorted = points.indices.dropFirst().allSatisfy { points[$0 - 1].time <= points[$0].time }
        for point in isSorted ? points : points.sorted(by: { $0.time < $1.time }) {
            if times.last == point.time {
                values[values.count - 1] = point.value
            } else {
                times.append(point.time)
                values.append(point.value)
            }
        }
        return Frame(times: times, columns: [values])
    }

    /// The index of the first time that is not before `time`.
    func index(of time: Int) -> Int {
        var (low, high) = (0, times.count)
        while low < high {
            let middle = (low + high) / 2
            if times[middle] < time { low = middle + 1 } else { high = middle }
        }
        return low
    }

    subscript(indices: Range<Int>) -> Frame {
        Frame(times: Array(times[indices]), columns: columns.map { Array($0[indices]) })
    }

    func slice(from start: Int, to stop: Int) -> Frame { self[index(of: start)..<index(of: max(start, stop))] }

    mutating func append(_ later: Frame) {
        times += later.times
        for index in columns.indices { columns[index] += later.columns[index] }
    }

    /// One row for each period that has points, and one column for each of `methods` and each column.
    func aggregated(by methods: [Aggregation], per period: Period) -> Frame {
        var (starts, ranges) = ([Int](), [Range<Int>]())
        var first = 0
        while first < times.count {
            let range = period.range(containing: times[first])
            var last = first + 1
            while last < times.count, times[last] < range.upperBound { last += 1 }
            starts.append(range.lowerBound)
            ranges.append(first..<last)
            first = last
        }
        let results = columns.flatMap { column in
            methods.map { method in
                let values = method.isRate ? Aggregation.differences(column) : column
                return ranges.map { method.apply(values[$0]) }
            }
        }
        return Frame(times: starts, columns: results)
    }
}

/// The stored form of a frame; see Documentation/formats/series.md.
extension Frame {
    private static let version: UInt8 = 1
    private static let scales: [Double] = [1, 10, 100, 1000, 1_000_000]
    /// Column tags after those that name a scale.
    private static let (bitsTag, firstCopyTag) = (5, 6)
    private static let damaged = Fault(500, "A stored series is not readable.", detail: "a series is damaged")

    var encoded: [UInt8] {
        var words = [times.count, columns.count]
        var (previous, step) = (0, 0)
        for time in times {
            words.append(time - previous - step)
            (previous, step) = (time, time - previous)
        }
        for (index, column) in columns.enumerated() {
            if let same = columns[..<index].firstIndex(of: column) {
                words.append(Self.firstCopyTag + same)
                continue
            }
            let tag = Self.scales.firstIndex { scale in
                column.allSatisfy { abs($0 * scale) < 0x1p61 && ($0 * scale).rounded() / scale == $0 }
            }
            words.append(tag ?? Self.bitsTag)
            previous = 0
            for value in column {
                let word =
                    tag.map { Int((value * Self.scales[$0]).rounded()) }
                    ?? Int(truncatingIfNeeded: value.bitPattern)
                words.append(word &- previous)
                previous = word
            }
        }
        return Self.pack(words)
    }

    init(decoding bytes: [UInt8]) throws {
        var reader = WordReader(bytes: bytes)
        guard bytes.first == Self.version else { throw Self.damaged }
        let (count, width) = (try reader.next(), try reader.next())
        guard (0...8 * Limits.bufferedPoints).contains(count), (1...Policy.maxMethods).contains(width) else {
            throw Self.damaged
        }
        var (times, columns) = ([Int](), [[Double]]())
        var (previous, step) = (0, 0)
        while times.count < count {
            step &+= try reader.next()
            previous &+= step
            guard step >= 0, previous >= 0, previous < Limits.endOfTime else { throw Self.damaged }
            times.append(previous)
        }
        while columns.count < width {
            let tag = try reader.next()
            guard tag >= 0, tag < Self.firstCopyTag + columns.count else { throw Self.damaged }
            var column = tag >= Self.firstCopyTag ? columns[tag - Self.firstCopyTag] : []
            previous = 0
            while column.count < count {
                previous &+= try reader.next()
                column.append(
                    tag == Self.bitsTag
                        ? Double(bitPattern: UInt64(truncatingIfNeeded: previous)) : Double(previous) / Self.scales[tag]
                )
            }
            columns.append(column)
        }
        guard reader.isAtEnd else { throw Self.damaged }
        self.init(times: times, columns: columns)
    }

    /// Zigzag varints. A zero is followed by the number of further zeros.
    private static func pack(_ words: [Int]) -> [UInt8] {
        var bytes = [version]
        func put(_ word: Int) {
            var rest = UInt(bitPattern: (word << 1) ^ (word >> 63))
            while rest >= 0x80 {
                bytes.append(UInt8(truncatingIfNeeded: rest) | 0x80)
                rest >>= 7
            }
            bytes.append(UInt8(rest))
        }
        var index = 0
        while index < words.count {
            put(words[index])
            index += 1
            guard words[index - 1] == 0 else { continue }
            let first = index
            while index < words.count, words[index] == 0 { index += 1 }
            put(index - first)
        }
        return bytes
    }

    private struct WordReader {
        let bytes: [UInt8]
        var offset = 1
        var zeros = 0

        var isAtEnd: Bool { offset == bytes.count && zeros == 0 }

        mutating func next() throws -> Int {
            guard zeros <= 0 else {
                zeros -= 1
                return 0
            }
            let word = try varint()
            if word == 0 { zeros = try varint() }
            return word
        }

        private mutating func varint() throws -> Int {
            var (value, shift): (UInt, UInt) = (0, 0)
            while offset < bytes.count, shift < 64 {
                let byte = bytes[offset]
                value |= UInt(byte & 0x7F) << shift
                (offset, shift) = (offset + 1, shift + 7)
                if byte < 0x80 { return Int(bitPattern: value >> 1) ^ -Int(value & 1) }
            }
            throw Frame.damaged
        }
    }
}
