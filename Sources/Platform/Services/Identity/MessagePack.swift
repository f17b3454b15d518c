/// The values that tokens are packed from (https://github.com/msgpack/msgpack/blob/master/spec.md), as far as they use them.
enum MessagePack: Equatable {
    case null
    case bool(Bool)
    case integer(Int64)
    case double(Double)
    case string(String)
    case bytes([UInt8])
    case array([MessagePack])

    private static let deepest = 8

    var encoded: [UInt8] {
        var output: [UInt8] = []
        append(to: &output)
        return output
    }

    private func append(to output: inout [UInt8]) {
        switch self {
        case .null: output.append(0xC0)
        case .bool(let value): output.append(value ? 0xC3 : 0xC2)
        case .integer(let value):
            if (-32...127).contains(value) {
                output.append(UInt8(truncatingIfNeeded: value))
            } else {
                output.append(0xD3)
                output += value.bigEndianBytes
            }
        case .double(let value):
            output.append(0xCB)
            output += value.bitPattern.bigEndianBytes
        case .string(let text):
            let bytes = Array(text.utf8)
            Self.append(count: bytes.count, short: bytes.count < 32 ? 0xA0 : nil, (0xD9, 0xDA), to: &output)
            output += bytes
        case .bytes(let bytes):
            Self.append(count: bytes.count, short: nil, (0xC4, 0xC5), to: &output)
            output += bytes
        case .array(let values):
            if values.count < 16 {
                output.append(0x90 | UInt8(values.count))
            } else {
                output.append(0xDC)
                output += UInt16(clamping: values.count).bigEndianBytes
            }
            for value in values { value.append(to: &output) }
        }
    }

    /// - Parameter codes: before a count of one byte, and of two.
    private static func append(count: Int, short: UInt8?, _ codes: (UInt8, UInt8), to output: inout [UInt8]) {
        if let short {
            output.append(short | UInt8(count))
        } else if count < 256 {
            output += [codes.0, UInt8(count)]
        } else {
            output.append(codes.1)
            output += UInt16(clamping: count).bigEndianBytes
        }
    }

    /// Nil for anything but one whole value.
    init?(_ bytes: [UInt8]) {
        var rest = bytes[...]
        guard let value = Self.next(&rest, depth: 0), rest.isEmpty else { return nil }
        self = value
    }

    private static func next(_ rest: inout ArraySlice<UInt8>, depth: Int) -> MessagePack? {
        guard depth < deepest, let code = rest.popFirst() else { return nil }
        switch code {
        case 0x00...0x7F, 0xE0...0xFF: return .integer(Int64(Int8(bitPattern: code)))
        case 0x90...0x9F: return array(Int(code & 15), &rest, depth)
        case 0xDC: return number(&rest, 2).flatMap { array(Int($0), &rest, depth) }
        case 0xA0...0xBF: return string(Int(code & 31), &rest)
        case 0xD9, 0xDA: return number(&rest, code == 0xD9 ? 1 : 2).flatMap { string(Int($0), &rest) }
        case 0xC4, 0xC5: return number(&rest, code == 0xC4 ? 1 : 2).flatMap { take(Int($0), &rest) }.map { .bytes($0) }
        case 0xC0: return .null
        case 0xC2, 0xC3: return .bool(code == 0xC3)
        case 0xCC...0xCF:
            return number(&rest, 1 << Int(code - 0xCC)).flatMap { Int64(exactly: $0) }.map { .integer($0) }
        case 0xD0: return number(&rest, 1).map { .integer(Int64(Int8(truncatingIfNeeded: $0))) }
        case 0xD1: return number(&rest, 2).map { .integer(Int64(Int16(truncatingIfNeeded: $0))) }
        case 0xD2: return number(&rest, 4).map { .integer(Int64(Int32(truncatingIfNeeded: $0))) }
        case 0xD3: return number(&rest, 8).map { .integer(Int64(bitPattern: $0)) }
        case 0xCB: return number(&rest, 8).map { .double(Double(bitPattern: $0)) }
        default: return nil
        }
    }

    private static func array(_ count: Int, _ rest: inout ArraySlice<UInt8>, _ depth: Int) -> MessagePack? {
        // Each has a byte at least.
        guard count <= rest.count else { return nil }
        var values: [MessagePack] = []
        for _ in 0..<count {
            guard let value = next(&rest, depth: depth + 1) else { return nil }
            values.append(value)
        }
        return .array(values)
    }

    private static func string(_ count: Int, _ rest: inout ArraySlice<UInt8>) -> MessagePack? {
        take(count, &rest).flatMap { String(validating: $0, as: UTF8.self) }.map { .string($0) }
    }

    private static func number(_ rest: inout ArraySlice<UInt8>, _ length: Int) -> UInt64? {
        take(length, &rest)?.reduce(0) { $0 << 8 | UInt64($1) }
    }

    private static func take(_ count: Int, _ rest: inout ArraySlice<UInt8>) -> [UInt8]? {
        guard count <= rest.count else { return nil }
        defer { rest = rest.dropFirst(count) }
        return Array(rest.prefix(count))
    }
}

extension FixedWidthInteger {
    /// The highest byte first.
    var bigEndianBytes: [UInt8] { withUnsafeBytes(of: bigEndian) { Array($0) } }
}
