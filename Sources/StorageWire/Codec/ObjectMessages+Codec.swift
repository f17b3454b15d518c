import NIOCore
import Ring

// Each message writes its fields into a buffer and hands back the body that follows them, if it has one, so that a large body is never
// copied; and is read from the payload of a frame, of which its body is a slice.

extension PutObject {
    private static let stampBit: UInt8 = 8

    func encode(into buffer: inout ByteBuffer) -> ByteBuffer {
        buffer.write(address)
        buffer.write(timestamp)
        buffer.writeInteger(reserveAccess.rawValue << 4 | (stamp == nil ? 0 : Self.stampBit) | condition.rawValue)
        buffer.write(stamp: stamp)
        buffer.write(row)
        buffer.writeSlice(head)
        return body
    }

    init(from reader: inout WireReader) throws(WireError) {
        address = try reader.objectAddress()
        timestamp = try reader.timestamp()
        let both = try reader.integer(UInt8.self)
        guard let condition = PutCondition(rawValue: both & 7) else { throw .malformed("put condition \(both)") }
        self.condition = condition
        reserveAccess = try ReserveAccess(number: both >> 4)
        if both & Self.stampBit != 0 { stamp = try reader.containerEpoch() }
        row = try reader.rowTarget()
        head = try reader.slice()
        body = reader.rest()
    }
}

extension OpenUpload {
    func encode(into buffer: inout ByteBuffer) {
        buffer.write(address)
        buffer.writeInteger(expectedLength)
        if reserveAccess != .none { buffer.writeInteger(reserveAccess.rawValue) }
    }

    init(from reader: inout WireReader) throws(WireError) {
        address = try reader.objectAddress()
        expectedLength = try reader.number(atLeast: -1)
        reserveAccess = try reader.trailingReserveAccess()
    }
}

extension WireReader {
    /// The last field of a message, which is left out if it is `none`.
    mutating func trailingReserveAccess() throws(WireError) -> ReserveAccess {
        remaining > 0 ? try ReserveAccess(number: try integer(UInt8.self)) : .none
    }
}

extension ReserveAccess {
    init(number: UInt8) throws(WireError) {
        guard let access = ReserveAccess(rawValue: number) else { throw .malformed("reserve access \(number)") }
        self = access
    }
}

extension UploadChunk {
    func encode(into buffer: inout ByteBuffer) -> ByteBuffer {
        return bytes
    }

    init(from reader: inout WireReader) throws(WireError) {
        bytes = reader.rest()
        guard bytes.readableBytes <= Self.maximumChunk else {
            throw .malformed("chunk of \(bytes.readableBytes) bytes")
        }
    }
}

extension CommitUpload {
    func encode(into buffer: inout ByteBuffer) {
        buffer.write(timestamp)
        buffer.writeInteger(condition.rawValue)
        buffer.write(row)
        buffer.writeSlice(head)
        buffer.write(stamp: stamp)
    }

    init(from reader: inout WireReader) throws(WireError) {
        timestamp = try reader.timestamp()
        condition = try reader.putCondition()
        row = try reader.rowTarget()
        head = try reader.slice()
        stamp = try reader.trailingStamp()
    }
}

extension ReadObject {
    func encode(into buffer: inout ByteBuffer) {
        buffer.write(address)
        buffer.writeInteger(wanted.rawValue)
        buffer.writeInteger(UInt8(isOwn ? 1 : 0) | (isRepair ? 2 : 0))
        buffer.write(stamp: stamp)
    }

    init(from reader: inout WireReader) throws(WireError) {
        address = try reader.objectAddress()
        let number = try reader.integer(UInt8.self)
        guard let wanted = Wanted(rawValue: number) else { throw .malformed("wanted part \(number)") }
        self.wanted = wanted
        let flags = try reader.integer(UInt8.self)
        guard flags < 4 else { throw .malformed("flags \(flags) of a read") }
        (isOwn, isRepair) = (flags & 1 != 0, flags & 2 != 0)
        stamp = try reader.trailingStamp()
    }
}

extension ReadRange {
    func encode(into buffer: inout ByteBuffer) {
        buffer.write(address)
        buffer.writeInteger(offset)
        buffer.writeInteger(UInt32(clamping: length))
        guard !further.isEmpty else { return }
        buffer.writeInteger(UInt16(clamping: further.count))
        for part in further {
            buffer.write(part.hash)
            buffer.writeMultipleIntegers(part.offset, UInt32(clamping: part.length))
        }
    }

    init(from reader: inout WireReader) throws(WireError) {
        address = try reader.objectAddress()
        offset = try reader.number()
        length = try reader.number(atMost: Self.maximumLength)
        guard reader.remaining >= Part.encodedSize else { return }
        var room = Self.maximumLength - length
        for _ in 0..<(try reader.count(limit: Self.maximumParts - 1, size: Part.encodedSize)) {
            let part = Part(hash: try reader.hash(), offset: try reader.number(), length: try reader.number(atMost: room))
            room -= part.length
            further.append(part)
        }
    }
}

extension LinkObject {
    func encode(into buffer: inout ByteBuffer) {
        buffer.write(address)
        buffer.write(timestamp)
        buffer.writeInteger(source)
        buffer.write(base)
        buffer.writeSlice(head)
    }

    init(from reader: inout WireReader) throws(WireError) {
        address = try reader.objectAddress()
        timestamp = try reader.timestamp()
        source = try reader.integer()
        base = try reader.timestamp()
        head = try reader.slice()
    }
}

extension ReadBody {
    func encode(into buffer: inout ByteBuffer) {
        buffer.writeInteger(offset)
        buffer.writeInteger(UInt32(clamping: length))
    }

    init(from reader: inout WireReader) throws(WireError) {
        offset = try reader.number()
        length = try reader.number(atMost: Self.maximumLength)
    }
}

extension DeleteObject {
    func encode(into buffer: inout ByteBuffer) {
        buffer.write(address)
        buffer.write(timestamp)
        buffer.write(row)
        buffer.writeShortBytes(name)
        if isPatient || stamp != nil { buffer.write(isPatient) }
        buffer.write(stamp: stamp)
    }

    init(from reader: inout WireReader) throws(WireError) {
        address = try reader.objectAddress()
        timestamp = try reader.timestamp()
        row = try reader.rowTarget()
        name = try reader.shortBytes()
        isPatient = reader.remaining > 0 ? try reader.flag() : false
        stamp = try reader.trailingStamp()
    }
}

extension ReserveObject {
    func encode(into buffer: inout ByteBuffer) {
        buffer.write(address)
        buffer.write(timestamp)
        buffer.write(isHeld)
        if persists || stamp != nil { buffer.write(persists) }
        buffer.write(stamp: stamp)
    }

    init(from reader: inout WireReader) throws(WireError) {
        address = try reader.objectAddress()
        timestamp = try reader.timestamp()
        isHeld = try reader.flag()
        persists = reader.remaining > 0 ? try reader.flag() : false
        stamp = try reader.trailingStamp()
    }
}

extension UpdateObject {
    func encode(into buffer: inout ByteBuffer) {
        buffer.write(address)
        buffer.write(timestamp)
        buffer.write(base)
        buffer.write(row)
        buffer.writeSlice(head)
        buffer.write(stamp: stamp)
    }

    init(from reader: inout WireReader) throws(WireError) {
        address = try reader.objectAddress()
        timestamp = try reader.timestamp()
        base = try reader.timestamp()
        row = try reader.rowTarget()
        head = try reader.slice()
        stamp = try reader.trailingStamp()
    }
}

extension ObjectReply {
    func encode(into buffer: inout ByteBuffer) -> ByteBuffer? {
        buffer.write(timestamp)
        buffer.write(dataTimestamp)
        buffer.writeInteger(bodyLength)
        buffer.writeSlice(head)
        buffer.write(body != nil)
        return body
    }

    init(from reader: inout WireReader) throws(WireError) {
        timestamp = try reader.timestamp()
        dataTimestamp = try reader.timestamp()
        bodyLength = try reader.number()
        head = try reader.slice()
        body = try reader.flag() ? reader.rest() : nil
    }
}
