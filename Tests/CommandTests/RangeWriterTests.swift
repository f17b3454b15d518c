import Foundation
import Testing

@testable import ObjectClient

@Suite struct RangeWriterTests {
    /// Neighbouring ranges share pages, and are written in turns.
    @Test(arguments: [false, true], [1000, 4096, 300_001])
    func rangesAndPiecesNeedNoAlignment(bypassesCache: Bool, pieceSize: Int) throws {
        let path = NSTemporaryDirectory() + "range-writer-\(UUID().uuidString)"
        let file = try OpenFile(path, flags: O_RDWR | O_CREAT | O_EXCL)
        defer { unlink(path) }
        let bounds = [0, 1 << 20, 2_200_001, 2_200_100, 3_300_000]
        let pattern = (0..<251).map { UInt8($0) }
        var contents: [UInt8] = []
        while contents.count < bounds[4] { contents += pattern }
        try file.resize(to: Int64(bounds[4]))
        let ranges = zip(bounds, bounds.dropFirst()).map { $0..<$1 }
        let writers = ranges.map {
            RangeWriter(file, range: Int64($0.lowerBound)..<Int64($0.upperBound), bypassesCache: bypassesCache)
        }
        for start in stride(from: 0, to: 1_200_000, by: pieceSize) {
            for (range, writer) in zip(ranges, writers) {
                try writer.append(Array(contents[range].dropFirst(start).prefix(pieceSize)))
            }
        }
        for writer in writers { try writer.flush() }
        let isEqual = try file.read(0..<Int64(bounds[4])) == Array(contents[..<bounds[4]])
        #expect(isEqual)
        #expect(try file.status().size == Int64(bounds[4]))
    }
}
