import JSON
import NIOCore

@testable import ClusterMap
@testable import Ring
@testable import StorageWire

/// A request, a reply, or one of the values that they carry.
func wireMessage(_ input: [UInt8]) {
    let bytes = ByteBuffer(bytes: input)
    func joined(_ encode: (inout ByteBuffer) -> ByteBuffer?) -> ByteBuffer {
        var buffer = ByteBuffer()
        if let body = encode(&buffer) { buffer.writeImmutableBuffer(body) }
        return buffer
    }
    checkRoundTrip(bytes) { joined(try StorageRequest(decoding: $0).encode) }
    checkRoundTrip(bytes) { joined(try StorageReply(decoding: $0).encode) }
    checkRoundTrip(bytes) { try ObjectHead(decoding: $0).encoded() }
    checkRoundTrip(bytes) { try TableHead(decoding: $0).encoded() }
    checkRoundTrip(bytes) { try ContainerRowValue(decoding: $0).encoded() }
    checkRoundTrip(bytes) { try TableTally(decoding: $0).encoded() }
    if let report = ProcessFormats.Report(decoding: bytes) {
        check(ProcessFormats.Report(decoding: report.encoded) == report, "what was written can be read again")
    }
    let spans = input.withUnsafeBytes { ListingSpan.any(in: $0) } ?? []
    check(spans.allSatisfy { $0.bytes.upperBound <= input.count }, "a listing's entries lie inside its page")
}

private let credentials = ClusterKey([UInt8]("a key that no seed has")).map { key in
    WireCredentials(clusterId: [UInt8]("golden"), key: key) { [UInt8](repeating: 7, count: $0) }
}

/// The frames of a connection, and the handshake on both sides. A checksum of zero is replaced by the right one.
func wireFrames(_ input: [UInt8]) {
    var (stream, start) = (ByteBuffer(bytes: input), 0)
    while let length = stream.getInteger(at: start, as: UInt32.self).map(Int.init), start + 24 <= input.count {
        for (place, from, count) in [(start + 16, start + 24, length), (start + 20, start, 20)] {
            guard stream.getInteger(at: place) == UInt32(0), let part = stream.getSlice(at: from, length: count) else {
                continue
            }
            stream.setInteger(CRC32C.of(part), at: place)
        }
        start += FrameHeader.size + length
    }
    let frames = readWholeAndSplit(stream.array) { pieces in
        var (decoder, frames) = (FrameDecoder(maximumPayload: 1000), [Frame?]())
        do {
            for piece in pieces {
                decoder.append(piece)
                while let frame = try decoder.next() { frames.append(frame) }
                check(decoder.reservedBytes <= 1024, "the buffer is limited")
            }
        } catch { frames.append(nil) }
        return frames
    }
    guard let credentials else { return check(false, "the key is valid") }
    for role in [Handshake.Role.client, .server] {
        var handshake = Handshake(role: role, credentials: credentials, versions: WireVersion.spoken, node: "n")
        _ = handshake.begin()
        for case let frame? in frames {
            guard let step = try? handshake.receive(frame) else { break }
            if case .finish = step { check(false, "no handshake succeeds without the key") }
        }
    }
}

/// The metadata of a ring file of version 1 or of a builder file, a zero byte, and the tables.
func ring(_ input: [UInt8]) {
    let (metadata, tables) = input.cut(at: 0)
    func file(_ magic: [UInt8]) -> [UInt8] {
        var bytes = magic
        var writer = GzipWriter()
        bytes.append(block: metadata)
        writer.write(bytes + tables)
        writer.finish()
        return writer.output
    }
    checkRoundTrip(file(BuilderFile.magic + [1])) { BuilderFile.encode(try BuilderFile.decode($0)) }
    checkRoundTrip(file(RingFile.magic + [0, 1])) { bytes in
        let ring = try RingFile.decode(bytes)
        let partition = ring.partition(of: PathHash(high: .max, low: .max))
        let devices = Array(ring.primaries(of: partition)) + ring.handoffs(of: partition)
        check(devices.allSatisfy { ring.devices[Int($0)] != nil }, "a ring names only its devices")
        return RingFile.encode(ring)
    }
}

private let emptyBuilder = try? BuilderFile.encode(RingBuilder(partPower: 2, replicas: 1, minPartHours: 0))

/// The metadata of a cluster map, which gets empty rings.
func clusterMap(_ input: [UInt8]) throws {
    var file = [UInt8]("RFMAP") + [6]
    file.append(block: input)
    let policies = try JSONValue(parsing: input)["policies"]?.array?.count ?? 1
    for _ in 0..<policies + 2 { file.append(block: emptyBuilder ?? []) }
    checkRoundTrip(file) { try ClusterMap(decoding: $0).encoded() }
}
