import NIOCore

/// A request of the transmission phase that has been checked against the export.
struct Request: Equatable, Sendable {
    enum Operation: Equatable, Sendable {
        case read(Range<Int64>)
        case write(ByteBuffer, at: Int64)
        /// Trim or write-zeroes.
        case zero(Range<Int64>)
        case flush
        case blockStatus(Range<Int64>, onlyFirst: Bool)
        case disconnect
        /// Gets this error, and the connection goes on.
        case refused(NBDError)
    }

    var cookie: UInt64
    var operation: Operation
    /// Force unit access: the reply waits until the change is durable.
    var isDurable = false

    /// The memory that the request holds while it is in progress. A write is also copied into the device.
    var cost: Int {
        switch operation {
        case .read(let range): range.count
        case .write(let bytes, _): 2 * bytes.readableBytes
        case .zero, .flush, .blockStatus, .disconnect, .refused: 0
        }
    }
}

/// Turns a client's bytes into requests. A state machine without I/O.
struct RequestDecoder {
    private enum Command: UInt16 {
        case read = 0
        case write = 1
        case disconnect = 2
        case flush = 3
        case trim = 4
        case writeZeroes = 6
        case blockStatus = 7
    }

    private enum Flag {
        static let forceUnitAccess: UInt16 = 1
        static let noHole: UInt16 = 2
        static let dontFragment: UInt16 = 4
        static let onlyFirst: UInt16 = 8
        static let fastZero: UInt16 = 16
    }

    private struct Header {
        var flags: UInt16
        var command: Command?
        var cookie: UInt64
        var offset: UInt64
        var length: Int
    }

    private static let magic: UInt32 = 0x2560_9513

    let features: Negotiation.Features
    private let export: Negotiation.Export
    /// A write whose payload is still arriving.
    private var unfinished: Header?
    private var payload = ByteBuffer()

    init(_ export: Negotiation.Export, _ features: Negotiation.Features) {
        self.export = export
        self.features = features
    }

    /// Consumes at most one request; `nil` if it needs more bytes.
    mutating func next(_ input: inout ByteBuffer) throws(ProtocolViolation) -> Request? {
        if unfinished == nil {
            guard let header = try Self.header(&input) else { return nil }
            guard header.command == .write else { return request(header, payload: ByteBuffer()) }
            guard header.length <= NBDLimits.payloadBytes else { throw ProtocolViolation("write too long") }
            if let whole = input.readSlice(length: header.length) { return request(header, payload: whole) }
            unfinished = header
            payload.reserveCapacity(header.length)
        }
        guard let header = unfinished,
            let part = input.readSlice(length: min(input.readableBytes, header.length - payload.readableBytes))
        else { return nil }
        payload.writeImmutableBuffer(part)
        guard payload.readableBytes == header.length else { return nil }
        defer { (unfinished, payload) = (nil, ByteBuffer()) }
        return request(header, payload: payload)
    }

    private static func header(_ input: inout ByteBuffer) throws(ProtocolViolation) -> Header? {
        guard
            let (magic, flags, command, cookie, offset, length) = input.readMultipleIntegers(
                as: (UInt32, UInt16, UInt16, UInt64, UInt64, UInt32).self)
        else { return nil }
        guard magic == Self.magic else { throw ProtocolViolation("bad request magic") }
        return Header(
            flags: flags, command: Command(rawValue: command), cookie: cookie, offset: offset, length: Int(length))
    }

    private func request(_ header: Header, payload: ByteBuffer) -> Request {
        Request(
            cookie: header.cookie, operation: operation(header, payload: payload),
            isDurable: header.flags & Flag.forceUnitAccess != 0)
    }

    private func operation(_ header: Header, payload: ByteBuffer) -> Request.Operation {
        guard let command = header.command, header.flags & ~allowedFlags(command) == 0 else {
            return .refused(.invalid)
        }
        let range = range(header)
        switch command {
        case .disconnect: return .disconnect
        case .flush: return header.offset == 0 && header.length == 0 ? .flush : .refused(.invalid)
        case .read:
            guard let range, range.count <= NBDLimits.payloadBytes else { return .refused(.invalid) }
            return .read(range)
        case .blockStatus:
            guard let range, !range.isEmpty, features.hasAllocation else { return .refused(.invalid) }
            return .blockStatus(range, onlyFirst: header.flags & Flag.onlyFirst != 0)
        case .write, .writeZeroes, .trim:
            guard !export.isReadOnly else { return .refused(.notPermitted) }
            // The protocol has these two errors for a request that goes past the end.
            guard let range else { return .refused(command == .trim ? .invalid : .noSpace) }
            return command == .write ? .write(payload, at: range.lowerBound) : .zero(range)
        }
    }

    private func range(_ header: Header) -> Range<Int64>? {
        guard let start = Int64(exactly: header.offset), start <= export.size - Int64(header.length) else { return nil }
        return start..<start + Int64(header.length)
    }

    /// The protocol allows force unit access on every command.
    private func allowedFlags(_ command: Command) -> UInt16 {
        switch command {
        case .read: Flag.forceUnitAccess | (features.hasStructuredReplies ? Flag.dontFragment : 0)
        case .writeZeroes: Flag.forceUnitAccess | Flag.noHole | Flag.fastZero
        case .blockStatus: Flag.forceUnitAccess | Flag.onlyFirst
        case .write, .disconnect, .flush, .trim: Flag.forceUnitAccess
        }
    }
}
