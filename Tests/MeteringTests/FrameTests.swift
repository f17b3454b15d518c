import PlatformKit
import TestRun
import TestWorld
import Testing

@testable import Metering

/// The stored form of series; see Documentation/formats/series.md.
struct FrameTests {
    private let source = SimulatedTime(seed: TestRun.seed)

    private func randomValue(ofKind kind: Int) -> Double {
        let extremes: [Double] = [0, .nan, .infinity, -.infinity, 0x1p61, -0x1p61, 0x1p61 - 256, 256 - 0x1p61, 1e-300]
        return switch kind {
        case 0: 7
        case 1: Double(source.random(below: 2000) - 1000)
        case 2: Double(source.random(below: 2_000_000) - 1_000_000) / 1000
        case 3: extremes[source.random(below: extremes.count)]
        default: Double(bitPattern: source.random())
        }
    }

    /// Regular or scattered times, and columns that are constant, decimal, extreme, arbitrary or copies.
    private func randomFrame() -> Frame {
        let isRegular = source.random(below: 2) == 0
        var time = source.random(below: Limits.endOfTime / 2)
        let times = (0..<source.random(below: 20)).map { _ in
            time += isRegular ? 60 * Int.second : 1 + source.random(below: Int.day)
            return time
        }
        var columns: [[Double]] = []
        for _ in 0...source.random(below: 5) {
            let kind = source.random(below: 6)
            columns.append(
                kind == 5 ? columns.last ?? times.map { _ in 0 } : times.map { _ in randomValue(ofKind: kind) })
        }
        return Frame(times: times, columns: columns)
    }

    /// NaN has no equality, so it is compared as `nil`.
    private func values(_ frame: Frame) -> [[Double?]] {
        frame.columns.map { column in column.map { $0.isNaN ? nil : $0 } }
    }

    @Test func framesSurviveARoundTrip() throws {
        for _ in 0..<500 {
            let frame = randomFrame()
            let decoded = try Frame(decoding: frame.encoded)
            try #require(decoded.times == frame.times, "seed \(TestRun.seed)")
            try #require(values(decoded) == values(frame), "seed \(TestRun.seed)")
        }
    }

    @Test func theStoredFormDoesNotChange() throws {
        let frame = Frame(times: [10, 20, 30], columns: [[1.5, 1.5, 2], [1.5, 1.5, 2]])
        // Version, 3 rows, 2 columns; 10 and two zeros; tag 1 with 15, a zero and 5; a copy of column 0.
        let bytes: [UInt8] = [1, 6, 4, 20, 0, 2, 2, 30, 0, 0, 10, 12]
        #expect(frame.encoded == bytes)
        #expect(try Frame(decoding: bytes).columns == frame.columns)
    }

    @Test func aRegularConstantSeriesTakesAFewBytes() {
        let times = (0..<3600).map { (1_800_000_000 + 60 * $0) * Int.second }
        #expect(Frame(times: times, columns: [times.map { _ in 512 }]).encoded.count < 40)
    }

    @Test func truncatedOrExtendedInputIsRefused() throws {
        for _ in 0..<30 {
            let bytes = randomFrame().encoded
            for length in bytes.indices {
                try #require((try? Frame(decoding: Array(bytes[..<length]))) == nil, "seed \(TestRun.seed)")
            }
            try #require((try? Frame(decoding: bytes + [2])) == nil, "seed \(TestRun.seed)")
        }
    }

    /// Readers index a chunk's columns by the policy's methods.
    @Test func aDamagedNumberOfColumnsIsRefused() {
        var bytes = Frame(times: [10, 20], columns: [[1, 2], [3, 4]]).encoded
        bytes[2] = 2
        #expect(throws: Fault.self) { try Frame(decoding: bytes) }
    }

    @Test func damagedInputIsRefusedOrGivesAValidFrame() throws {
        for _ in 0..<2000 {
            var bytes = randomFrame().encoded
            bytes[source.random(below: bytes.count)] = UInt8(truncatingIfNeeded: source.random())
            guard let frame = try? Frame(decoding: bytes) else { continue }
            try #require(frame.times == frame.times.sorted(), "seed \(TestRun.seed)")
            try #require(frame.times.allSatisfy { (0..<Limits.endOfTime).contains($0) }, "seed \(TestRun.seed)")
            try #require(frame.columns.allSatisfy { $0.count == frame.times.count }, "seed \(TestRun.seed)")
        }
    }

    @Test func theLastMeasureOfAMomentCounts() {
        let frame = Frame.sorting([(20, 1), (10, 2), (20, 3)])
        #expect(frame.times == [10, 20])
        #expect(frame.columns == [[2, 3]])
    }

    @Test func aggregatesSkipEmptyPeriodsAndRatesSpanThem() throws {
        let frame = Frame(times: [0, 30, 59, 180].map { $0 * Int.second }, columns: [[1, 2, 6, 10]])
        let methods = try ["mean", "count", "median", "rate:sum", "std"].map { try Aggregation($0) }
        let result = frame.aggregated(by: methods, per: .seconds(60))
        let expected: [[Double?]] = [[3, 10], [3, 1], [2, 10], [5, 4], [Double(7).squareRoot(), nil]]
        #expect(result.times == [0, 180 * Int.second])
        #expect(values(result) == expected)
    }
}
