import NIOCore
import Ring
import StorageWire
import Testing

/// A request for several ranges, and its response.
@Suite struct ReadRangeTests {
    private func request(lengths: [Int]) -> ReadRange {
        let address = ObjectAddress(device: 1, policy: 2, hash: PathHash(high: 3, low: 4))
        var request = ReadRange(address: address, offset: 5, length: lengths[0])
        request.further = lengths.dropFirst().map {
            ReadRange.Part(hash: PathHash(high: 6, low: 7), offset: 8, length: $0)
        }
        return request
    }

    private func encoded(_ request: ReadRange) -> ByteBuffer {
        var buffer = ByteBuffer()
        _ = StorageRequest.readRange(request).encode(into: &buffer)
        return buffer
    }

    @Test func furtherRangesFollowTheRequestOfRelease1() throws {
        let (plain, longer) = (encoded(request(lengths: [1])), encoded(request(lengths: [1, 9])))
        let eightBytes: (UInt8) -> [UInt8] = { [0, 0, 0, 0, 0, 0, 0, $0] }
        let tail: [[UInt8]] = [[0, 1], eightBytes(6), eightBytes(7), eightBytes(8), [0, 0, 0, 9]]
        #expect(Array(buffer: longer) == Array(buffer: plain) + tail.joined())
        guard case .readRange(let decoded) = try StorageRequest(decoding: longer) else { throw WireError.malformed("") }
        #expect(encoded(decoded) == longer)
    }

    @Test func theLimitsHoldForAllRangesTogether() throws {
        let full = [Int](repeating: 4096, count: ReadRange.maximumParts)
        _ = try StorageRequest(decoding: encoded(request(lengths: full)))
        for lengths in [full + [0], [ReadRange.maximumLength - 1, 1, 1]] {
            #expect(throws: WireError.self) { try StorageRequest(decoding: encoded(request(lengths: lengths))) }
        }
    }

    @Test func aMalformedResponseHasNoBytes() {
        let request = request(lengths: [2, 5, 1])
        let bodies = [ByteBuffer(string: "ab"), nil, ByteBuffer(string: "c")]
        #expect(request.bodies(in: ReadRange.response(with: bodies)) == bodies)
        for bytes in [[], [1, 97, 98, 0, 1], [1, 97, 98, 0, 1, 99, 0], [1, 97, 98, 2, 0]] as [[UInt8]] {
            #expect(request.bodies(in: .body(ByteBuffer(bytes: bytes))) == [nil, nil, nil], "\(bytes)")
        }
    }
}
