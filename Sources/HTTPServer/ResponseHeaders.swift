private import Glibc
package import NIOCore

/// Header lines of a response, written as bytes the moment they are appended.
///
/// The encoder adds `Content-Length` or `Transfer-Encoding`, `Connection` and `Date`; do not append those. CR, LF and
/// NUL in a value become spaces, so that no value can begin a line of its own (response splitting).
package struct ResponseHeaders: Sendable {
    /// The lines, each with its CRLF.
    package private(set) var bytes: ByteBuffer

    /// Room for `capacity` bytes before the storage grows.
    package init(capacity: Int = 256) {
        bytes = ByteBuffer()
        bytes.reserveCapacity(capacity)
    }

    /// Appends a line with a constant value.
    package mutating func append(_ name: StaticString, _ value: StaticString) {
        appendLine(Self.bytes(of: name), Self.bytes(of: value))
    }

    /// Appends a line with a value of text.
    @_disfavoredOverload
    package mutating func append(_ name: StaticString, _ value: String) {
        var value = value
        value.withUTF8 { appendLine(Self.bytes(of: name), UnsafeRawBufferPointer($0)) }
    }

    /// Appends a line with the readable bytes of a buffer.
    package mutating func append(_ name: StaticString, _ value: ByteBuffer) {
        value.withUnsafeReadableBytes { appendLine(Self.bytes(of: name), $0) }
    }

    /// Appends a line with the bytes of a view, such as a header of the request.
    package mutating func append(_ name: StaticString, _ value: ByteBufferView) {
        value.withUnsafeBytes { appendLine(Self.bytes(of: name), $0) }
    }

    /// Appends a line with these bytes.
    package mutating func append(_ name: StaticString, bytes value: UnsafeRawBufferPointer) {
        appendLine(Self.bytes(of: name), value)
    }

    /// Appends a line with a decimal number, of at most 64 bits.
    package mutating func append(_ name: StaticString, _ value: some FixedWidthInteger) {
        withDecimalDigits(of: value) { appendLine(Self.bytes(of: name), $0) }
    }

    /// Appends a line whose name is not known before, such as user metadata. Returns false and appends nothing when the
    /// name is empty or has a byte that is not allowed in a name (RFC 9110 5.6.2).
    @discardableResult
    package mutating func append(name: UnsafeRawBufferPointer, value: UnsafeRawBufferPointer) -> Bool {
        guard Self.isName(name) else { return false }
        appendLine(name, value)
        return true
    }

    /// Whether a header can have this name.
    package static func isName(_ name: UnsafeRawBufferPointer) -> Bool {
        !name.isEmpty && FieldName.length(in: name) == name.count
    }

    /// Puts the value of a line into quotes, where there is such a line and it has none.
    package mutating func quoteValue(of name: StaticString) {
        let quote = UInt8(ascii: "\"")
        let found = bytes.withUnsafeReadableBytes { lines in
            Self.value(of: Self.bytes(of: name), in: lines).flatMap {
                $0.isEmpty || lines[$0.upperBound - 1] != quote ? $0 : nil
            }
        }
        guard let value = found else { return }
        bytes.writeRepeatingByte(quote, count: 2)
        bytes.withUnsafeMutableReadableBytes { lines in
            let rest = lines[value.upperBound..<lines.count - 2]
            UnsafeMutableRawBufferPointer(rebasing: lines[(value.upperBound + 2)...])
                .copyMemory(from: UnsafeRawBufferPointer(rebasing: rest))
            UnsafeMutableRawBufferPointer(rebasing: lines[(value.lowerBound + 1)...])
                .copyMemory(from: UnsafeRawBufferPointer(rebasing: lines[value]))
            lines[value.lowerBound] = quote
            lines[value.upperBound + 1] = quote
        }
    }

    /// Where the value of the first line of a name is.
    private static func value(of name: UnsafeRawBufferPointer, in lines: UnsafeRawBufferPointer) -> Range<Int>? {
        var start = 0
        while start < lines.count {
            guard let mark = memchr(lines.baseAddress! + start, 0x0D, lines.count - start) else { return nil }
            let end = UnsafeRawPointer(mark) - lines.baseAddress!
            let value = start + name.count + 2
            if value <= end, lines[value - 2] == UInt8(ascii: ":"),
                UnsafeRawBufferPointer(rebasing: lines[start..<value - 2]).elementsEqual(name)
            {
                return value..<end
            }
            start = end + 2
        }
        return nil
    }

    private static func bytes(of text: StaticString) -> UnsafeRawBufferPointer {
        UnsafeRawBufferPointer(start: text.utf8Start, count: text.utf8CodeUnitCount)
    }

    /// In one step: an answer has a dozen lines, and each step into the buffer costs as much as the bytes.
    private mutating func appendLine(_ name: UnsafeRawBufferPointer, _ value: UnsafeRawBufferPointer) {
        let start = name.count + 2
        let end = start + value.count
        bytes.writeWithUnsafeMutableBytes(minimumWritableBytes: end + 2) { line in
            line.copyMemory(from: name)
            line.storeBytes(of: UInt16(bigEndian: 0x3A20), toByteOffset: name.count, as: UInt16.self)
            UnsafeMutableRawBufferPointer(rebasing: line[start..<end]).copyMemory(from: value)
            if !CharacterClass.isFieldContent(value) {
                for index in start..<end where line[index] == 0x0D || line[index] == 0x0A || line[index] == 0 {
                    line[index] = UInt8(ascii: " ")
                }
            }
            line.storeBytes(of: UInt16(bigEndian: 0x0D0A), toByteOffset: end, as: UInt16.self)
            return end + 2
        }
    }
}
