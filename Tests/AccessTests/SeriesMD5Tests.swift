import CCrypto
import TestRun
import Testing

@testable import Access

struct SeriesMD5Tests {
    private func md5(_ bytes: [UInt8]) -> [UInt8] {
        var digest = [UInt8](repeating: 0, count: 16)
        #expect(EVP_Digest(bytes, bytes.count, &digest, nil, EVP_md5(), nil) == 1)
        return digest
    }

    /// Bodies and pieces of any length, so that the two are at different places of their blocks.
    @Test func bothAreThoseOfTheLibrary() {
        let seed = TestRun.seed
        var random = SeededGenerator(state: seed)
        for _ in 0..<300 {
            let series = SeriesMD5()
            var all: [UInt8] = []
            for _ in 0..<5 {
                var body: [UInt8] = []
                for _ in 0..<Int.random(in: 0...4, using: &random) {
                    let count = Int.random(in: 0...(Bool.random(using: &random) ? 70 : 400), using: &random)
                    let piece = (0..<count).map { _ in UInt8.random(in: .min ... .max, using: &random) }
                    piece.withUnsafeBytes(series.update)
                    body += piece
                }
                all += body
                #expect(series.finish() == md5(body), "seed \(seed)")
                #expect(series.whole == md5(all), "seed \(seed)")
            }
        }
    }
}
