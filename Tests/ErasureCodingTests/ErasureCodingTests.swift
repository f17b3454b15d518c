import ErasureCoding
import NIOCore
import Ring
import StorageWire
import Testing

struct ErasureCodingTests {
    private func body(_ length: Int) -> [UInt8] { (0..<length).map { UInt8(truncatingIfNeeded: $0 &* $0 / 7 &+ $0) } }

    private func fragments(of body: [UInt8], _ layout: StripeLayout, piece: Int) -> [[UInt8]] {
        var encoder = StripeEncoder(layout)
        var fragments = [[UInt8]](repeating: [], count: layout.scheme.fragments)
        for start in stride(from: 0, to: body.count, by: piece) {
            encoder.add(ByteBuffer(bytes: body[start..<min(body.count, start + piece)]))
            while let stripe = encoder.next(isComplete: start + piece >= body.count) {
                for index in stripe.indices { fragments[index] += stripe[index].readableBytesView }
            }
        }
        return fragments
    }

    @Test(arguments: ["1+1", "2+1", "4+2", "2+4", "5+5"])
    func anySufficientSetOfFragmentsRestoresAllOthers(code: String) throws {
        let scheme = try #require(ErasureScheme(code))
        let all = fragments(of: body(1_000), StripeLayout(scheme, unit: 64), piece: 150)
        for mask in 0..<1 << scheme.fragments where mask.nonzeroBitCount == scheme.data {
            let sources = all.indices.filter { mask >> $0 & 1 == 1 }
            let transform = try #require(FragmentTransform(scheme, from: sources, to: Array(all.indices)))
            let restored = transform.apply(to: sources.map { ByteBuffer(bytes: all[$0]) })
            #expect(restored.map { Array($0.readableBytesView) } == all, "from \(sources)")
        }
    }

    @Test func everyRangeIsWhereTheLayoutSays() throws {
        let layout = StripeLayout(try #require(ErasureScheme("3+1")), unit: 4)
        for size in 1...37 {
            let (bytes, all) = (body(size), fragments(of: body(size), layout, piece: 5))
            #expect(all.allSatisfy { $0.count == layout.fragmentLength(ofBody: Int64(size)) })
            #expect(all[0].count * 3 - size < 3)
            for start in 0..<size {
                for end in start + 1...min(size, (start / 12 + 1) * 12) {
                    let slices = layout.slices(of: Int64(start)..<Int64(end), inBody: Int64(size))
                    let read = slices.flatMap { all[$0.fragment][Int($0.range.lowerBound)..<Int($0.range.upperBound)] }
                    #expect(read == Array(bytes[start..<end]))
                }
            }
        }
    }

    /// Stored fragments depend on the matrix and on the reference's bytes. The parity is computed by hand from
    /// Documentation/formats/fragments.md.
    @Test func theStoredFormatIsStable() throws {
        let layout = StripeLayout(try #require(ErasureScheme("2+2")), unit: 2)
        #expect(fragments(of: [1, 0, 0, 1], layout, piece: 4) == [[1, 0], [0, 1], [0x8E, 0xF4], [0xF4, 0x8E]])

        let numbers: [UInt8] = [1, 2, 2, 0, 0, 0, 2, 0, 0, 0, 0, 0, 0, 1, 2, 0, 0, 0, 0, 0, 1, 0, 1]
        let bytes = ByteBuffer(bytes: Array("RFEC".utf8) + numbers)
        let record = ObjectReply(timestamp: .never, dataTimestamp: .never, head: .init(), bodyLength: 27, body: bytes)
        let reference = try #require(FragmentedBody(of: record))
        #expect(reference.id == 258 && reference.layout == layout && reference.size == 65_537)
        #expect(reference.encoded() == bytes)
    }

    @Test(arguments: ["", "4", "4+", "+2", "0+2", "4+0", "4+-2", "4+2+1", "4 + 2", "60+5", "9223372036854775807+1"])
    func invalidSchemesAreRefused(text: String) { #expect(ErasureScheme(text) == nil) }

    @Test func aRepeatedSourceIsRefused() throws {
        #expect(FragmentTransform(try #require(ErasureScheme("2+1")), from: [1, 1], to: [0]) == nil)
    }
}
