import Logging
import NIOCore
import Ring

@testable import DeviceLog
@testable import NBD
@testable import VirtualDisk

/// All that a client sends: the negotiation, then requests.
func nbd(_ input: [UInt8]) {
    struct Transcript: Equatable {
        var output: [UInt8] = []
        var requests: [Request] = []
        var violation: ProtocolViolation?
    }
    let export = Negotiation.Export(name: "disk", size: 1 << 30, isReadOnly: input.count % 8 == 7)
    let transcript = readWholeAndSplit(input) { pieces in
        var (negotiation, transcript, buffer) = (Negotiation(export), Transcript(), ByteBuffer())
        var decoder: RequestDecoder?
        do throws(ProtocolViolation) {
            for piece in pieces {
                buffer.writeImmutableBuffer(piece)
                while decoder == nil, case let step = try negotiation.receive(&buffer), step != .needsMoreBytes {
                    transcript.output += negotiation.takeOutput().array
                    if step == .close { return transcript }
                    if case .transmit(let features) = step { decoder = RequestDecoder(export, features) }
                }
                while let request = try decoder?.next(&buffer) { transcript.requests.append(request) }
            }
        } catch { transcript.violation = error }
        return transcript
    }
    for request in transcript.requests {
        let (range, isChange): (Range<Int64>, Bool) =
            switch request.operation {
            case .read(let range), .blockStatus(let range, _): (range, false)
            case .write(let bytes, let offset): (offset..<offset + Int64(bytes.readableBytes), true)
            case .zero(let range): (range, true)
            case .flush, .disconnect, .refused: (0..<0, false)
            }
        check(range.lowerBound >= 0 && range.upperBound <= export.size, "a request stays inside the export")
        check(!isChange || !export.isReadOnly, "a read-only export is not changed")
        check(request.cost <= 2 * NBDLimits.payloadBytes, "the memory of a request is limited")
    }
}

/// Each kind of object that a virtual disk is stored in.
func virtualDisk(_ input: [UInt8]) {
    let bytes = ByteBuffer(bytes: input)
    checkRoundTrip(bytes) { try Pointer(decoding: $0, name: "").encoded() }
    checkRoundTrip(bytes) { try DiskRecord(Key(high: 0, low: 1), decoding: $0).encoded() }
    checkRoundTrip(bytes) { try ExtentMap(decoding: $0, name: "").encoded() }
    checkRoundTrip(bytes) { try BatchIndex(tail: $0, name: "").encoded() }
}

/// The records of a device's only segment, whose first bytes are also its fences. The device is recovered without an
/// index, read, written and opened again.
func deviceLog(_ input: [UInt8]) throws {
    let (segment, objects, tables) = repairedSegment(input)
    let files = MemoryFileSystem()
    var configuration = Configuration()
    (configuration.driver, configuration.segmentSize, configuration.zeroAhead) = (.manual, 64 << 10, 0)
    (configuration.recentBytes, configuration.maximumBatchBytes, configuration.reserve) = (0, 16 << 10, 0)
    func open() throws -> DeviceLog {
        try DeviceLog.open(
            directory: "/d", identity: DeviceIdentity(clusterID: "c", deviceID: 1), fileSystem: files,
            configuration: configuration, logger: Logger(label: "") { _ in SwiftLogNoOpLogHandler() })
    }
    try open().close()
    for folder in ["/d/index", "/d/log"] {
        for name in files.list(folder) { try files.remove("\(folder)/\(name)") }
    }
    try segment.withUnsafeBytes { try files.open("/d/log/00000001.segment", .create).write($0, at: 0) }
    var fences = [UInt8]("RFFN") + input.prefix(input.count % 64)
    let checksum = fences.withUnsafeBytes { CRC32C.checksum($0) }
    fences += withUnsafeBytes(of: checksum.littleEndian) { Array($0) }
    try fences.withUnsafeBytes { try files.open("/d/fences", .create).write($0, at: 0) }

    guard let log = try? open() else { return check(false, "damaged records do not stop a device") }
    for key in objects {
        guard case .live(let object) = try? log.verify(key), case .blob(let blob) = object.body else { continue }
        _ = try? blob.read(offset: 1, length: 1000, mayBlock: true)
    }
    for table in tables { try? log.scan(table, from: .first) { _, _ in .next } }
    _ = (try? log.pendingUpdates(limit: 10), log.perform(.pending(payload: ByteBuffer(string: "p"))))
    let versions = objects.map { try? log.version(of: $0) }
    log.close()
    guard let again = try? open() else { return check(false, "a recovered device opens again") }
    check(objects.map { try? again.version(of: $0) } == versions, "a recovered device keeps its objects")
    again.close()
}

/// Gives each record its place, its length and its checksums, except those of flag 128, which stay damaged.
private func repairedSegment(_ records: [UInt8]) -> (bytes: [UInt8], objects: [ObjectKey], tables: [TableKey]) {
    var segment = [UInt8](repeating: 0, count: SegmentHeader.reserved) + records
    var (objects, tables) = ([ObjectKey](), [TableKey]())
    segment.withUnsafeMutableBytes { bytes in
        guard let start = bytes.baseAddress else { return }
        SegmentHeader(segment: 1, firstBatch: 1).encode(to: start)
        var offset = SegmentHeader.reserved
        while offset + RecordHeader.size <= bytes.count {
            let record = start + offset
            func field(_ place: Int) -> Int { Int(record.loadUnaligned(fromByteOffset: place, as: UInt32.self)) }
            func sum(_ from: Int, _ count: Int) -> UInt32 {
                CRC32C.checksum(UnsafeRawBufferPointer(start: record + from, count: count))
            }
            let (metadata, body, flags) = (field(64), field(68), bytes[offset + 7])
            let length = RecordHeader.recordLength(metadata: metadata, body: body)
            guard field(0) == RecordHeader.magic, flags < 128, offset + length <= bytes.count else {
                offset += 8
                continue
            }
            let bodyStart = RecordHeader.size + metadata
            if flags & RecordHeader.flagPacked != 0, case let table = body - field(72) - 4, table >= 0 {
                record.put(sum(bodyStart, table), at: bodyStart + table)
            }
            for (place, value) in [(8, 1), (12, offset), (16, length)] { record.put(UInt32(value), at: place) }
            record.put(sum(RecordHeader.size, metadata), at: 88)
            record.put(sum(bodyStart, body), at: 92)
            record.put(sum(0, 100), at: 100)
            if let header = RecordHeader(record, segment: 1, offset: UInt32(offset)) {
                objects.append(header.objectKey)
                if let kind = TableKind(rawValue: header.space) { tables += [TableKey(kind: kind, hash: header.hash)] }
            }
            offset += length
        }
    }
    return (segment, objects, tables)
}
