import NIOCore

/// The fixed newstyle handshake of the NBD protocol, as a state machine without I/O.
struct Negotiation {
    struct Export {
        /// Clients may also ask for the empty name.
        var name: String
        var size: Int64
        var isReadOnly: Bool
    }

    /// What the client and the server have agreed on.
    struct Features: Equatable {
        var hasStructuredReplies = false
        /// The `base:allocation` metadata context, which block status needs.
        var hasAllocation = false
    }

    enum Step: Equatable {
        case needsMoreBytes
        case proceed
        case transmit(Features)
        case close
    }

    private enum Option: UInt32 {
        case exportName = 1
        case abort = 2
        case list = 3
        case info = 6
        case go = 7
        case structuredReply = 8
        case listMetaContext = 9
        case setMetaContext = 10
    }

    private enum Reply: UInt32 {
        case acknowledge = 1
        case server = 2
        case info = 3
        case metaContext = 4
        case unsupported = 0x8000_0001
        case invalid = 0x8000_0003
        case unknownExport = 0x8000_0006
    }

    static let allocationContext: UInt32 = 1
    private static let allocationName = "base:allocation"
    private static let serverMagic: UInt64 = 0x4E42_444D_4147_4943
    private static let optionMagic: UInt64 = 0x4948_4156_454F_5054
    private static let replyMagic: UInt64 = 0x3_E889_0455_65A9
    private static let fixedNewstyle: UInt32 = 1
    private static let noZeroes: UInt32 = 2

    private let export: Export
    private var clientFlags: UInt32?
    private var features = Features()
    private var output = ByteBuffer()
    /// The option that is being answered.
    private var option: UInt32 = 0

    init(_ export: Export) {
        self.export = export
        output.writeMultipleIntegers(Self.serverMagic, Self.optionMagic, UInt16(Self.fixedNewstyle | Self.noZeroes))
    }

    /// The bytes to send to the client.
    mutating func takeOutput() -> ByteBuffer {
        defer { output = ByteBuffer() }
        return output
    }

    /// Consumes at most one message.
    mutating func receive(_ input: inout ByteBuffer) throws(ProtocolViolation) -> Step {
        guard clientFlags != nil else {
            guard let flags = input.readInteger(as: UInt32.self) else { return .needsMoreBytes }
            guard flags & ~Self.noZeroes == Self.fixedNewstyle else { throw ProtocolViolation("bad client flags") }
            clientFlags = flags
            return .proceed
        }
        var rest = input
        guard let (magic, number, length) = rest.readMultipleIntegers(as: (UInt64, UInt32, UInt32).self) else {
            return .needsMoreBytes
        }
        guard magic == Self.optionMagic else { throw ProtocolViolation("bad option magic") }
        guard length <= NBDLimits.optionBytes else { throw ProtocolViolation("option too long") }
        guard let data = rest.readSlice(length: Int(length)) else { return .needsMoreBytes }
        input = rest
        option = number
        return try answer(data)
    }

    private mutating func answer(_ data: ByteBuffer) throws(ProtocolViolation) -> Step {
        switch Option(rawValue: option) {
        case nil: reply(.unsupported)
        case .exportName:
            // This option has no way to report an error.
            guard isExport(String(buffer: data)) else { throw ProtocolViolation("unknown export") }
            output.writeMultipleIntegers(export.size, transmissionFlags)
            if clientFlags == Self.fixedNewstyle { output.writeRepeatingByte(0, count: 124) }
            return .transmit(features)
        case .abort:
            reply(.acknowledge)
            return .close
        case .list where data.readableBytes > 0, .structuredReply where data.readableBytes > 0: reply(.invalid)
        case .list:
            reply(.server) {
                [name = export.name] in
                $0.writeInteger(UInt32(name.utf8.count))
                $0.writeString(name)
            }
            reply(.acknowledge)
        case .structuredReply:
            features.hasStructuredReplies = true
            reply(.acknowledge)
        case .info: reply(describeExport(data))
        case .go:
            let result = describeExport(data)
            reply(result)
            if result == .acknowledge { return .transmit(features) }
        case .listMetaContext: reply(matchContexts(data, selecting: false))
        case .setMetaContext: reply(matchContexts(data, selecting: true))
        }
        return .proceed
    }

    /// Sends the export's size, flags and block sizes, and returns the final reply.
    private mutating func describeExport(_ data: ByteBuffer) -> Reply {
        var data = data
        guard let name = Self.string(&data), let requests = data.readInteger(as: UInt16.self),
            data.readableBytes == 2 * Int(requests)
        else { return .invalid }
        guard isExport(name) else { return .unknownExport }
        let (size, flags) = (export.size, transmissionFlags)
        reply(.info) { $0.writeMultipleIntegers(UInt16(0), size, flags) }
        reply(.info) { $0.writeMultipleIntegers(UInt16(3), UInt32(1), UInt32(4096), UInt32(NBDLimits.payloadBytes)) }
        return .acknowledge
    }

    /// Sends the metadata context if a query names it, and returns the final reply.
    private mutating func matchContexts(_ data: ByteBuffer, selecting: Bool) -> Reply {
        if selecting { features.hasAllocation = false }
        var data = data
        guard features.hasStructuredReplies || !selecting, let name = Self.string(&data),
            let count = data.readInteger(as: UInt32.self)
        else { return .invalid }
        var matches = !selecting && count == 0
        for _ in 0..<count {
            guard let query = Self.string(&data) else { return .invalid }
            if query == Self.allocationName || (!selecting && query == "base:") { matches = true }
        }
        guard data.readableBytes == 0 else { return .invalid }
        guard isExport(name) else { return .unknownExport }
        guard matches else { return .acknowledge }
        if selecting { features.hasAllocation = true }
        reply(.metaContext) {
            $0.writeInteger(selecting ? Self.allocationContext : 0)
            $0.writeString(Self.allocationName)
        }
        return .acknowledge
    }

    private var transmissionFlags: UInt16 {
        let (hasFlags, readOnly, flush, fua): (UInt16, UInt16, UInt16, UInt16) = (1, 2, 4, 8)
        let (trim, writeZeroes, dontFragment): (UInt16, UInt16, UInt16) = (32, 64, 128)
        let (multipleConnections, fastZero): (UInt16, UInt16) = (256, 2048)
        let writing = fua | trim | writeZeroes | fastZero
        let always = hasFlags | flush | multipleConnections
        return always | (export.isReadOnly ? readOnly : writing) | (features.hasStructuredReplies ? dontFragment : 0)
    }

    private func isExport(_ name: String) -> Bool { name.isEmpty || name == export.name }

    private static func string(_ data: inout ByteBuffer) -> String? {
        data.readInteger(as: UInt32.self).flatMap { data.readString(length: Int($0)) }
    }

    private mutating func reply(_ type: Reply, _ write: (inout ByteBuffer) -> Void = { _ in }) {
        var data = ByteBuffer()
        write(&data)
        output.writeMultipleIntegers(Self.replyMagic, option, type.rawValue, UInt32(data.readableBytes))
        output.writeImmutableBuffer(data)
    }
}
