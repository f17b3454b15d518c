/// The percent-encoding of RFC 3986 2.1. A `%` without two hexadecimal digits stands for itself, as in Python's
/// `unquote`.
///
/// The generic functions are inlined and only find the bytes, so that no caller pays for an unspecialized loop.
@usableFromInline
package enum PercentEncoding {
    private static let digits: StaticString = "0123456789ABCDEF"

    /// Appends `text` decoded once. Returns whether every `%` began an escape.
    /// - Parameter plusIsBlank: in query strings and forms, `+` is a space.
    @inlinable @discardableResult
    package static func decode(
        _ text: some Collection<UInt8>, plusIsBlank: Bool = false, into output: inout [UInt8]
    ) -> Bool {
        text.withContiguousStorageIfAvailable { decode(buffer: $0, plusIsBlank: plusIsBlank, into: &output) }
            ?? Array(text).withUnsafeBufferPointer { decode(buffer: $0, plusIsBlank: plusIsBlank, into: &output) }
    }

    /// Returns `text` decoded once.
    @inlinable
    package static func decoded(_ text: some Collection<UInt8>, plusIsBlank: Bool = false) -> [UInt8] {
        var output = [UInt8]()
        output.reserveCapacity(text.count)
        decode(text, plusIsBlank: plusIsBlank, into: &output)
        return output
    }

    /// Decodes a name or value of a query string; `nil` for a broken escape.
    package static func strictlyDecoded(query text: some Collection<UInt8>) -> [UInt8]? {
        var output = [UInt8]()
        return decode(text, plusIsBlank: true, into: &output) ? output : nil
    }

    /// Encodes everything but unreserved characters and, by default, `/`, as Python's `quote` does.
    @inlinable
    package static func encoded(_ bytes: some Collection<UInt8>, keepsSlashes: Bool = true) -> [UInt8] {
        bytes.withContiguousStorageIfAvailable { encoded(buffer: $0, keepsSlashes: keepsSlashes) }
            ?? Array(bytes).withUnsafeBufferPointer { encoded(buffer: $0, keepsSlashes: keepsSlashes) }
    }

    /// Appends `text` decoded once and encoded again, so that all its spellings become the one that S3 signs.
    /// - Parameter isPath: a slash stays as it is; elsewhere a plus is a space.
    package static func append(normalized text: ArraySlice<UInt8>, isPath: Bool, to output: inout [UInt8]) {
        text.withUnsafeBufferPointer { text in
            if text.allSatisfy({ isPlain($0, keepsSlashes: isPath) }) { return output.append(contentsOf: text) }
            var index = 0
            while index < text.count {
                append(next(in: text, at: &index, plusIsBlank: !isPath), keepsSlashes: isPath, to: &output)
            }
        }
    }

    /// The same for a name or value of a query string.
    package static func normalized(_ text: ArraySlice<UInt8>) -> ArraySlice<UInt8> {
        if text.allSatisfy({ isPlain($0, keepsSlashes: false) }) { return text }
        var output = [UInt8]()
        output.reserveCapacity(text.count * 3)
        append(normalized: text, isPath: false, to: &output)
        return output[...]
    }

    @usableFromInline
    static func decode(buffer text: UnsafeBufferPointer<UInt8>, plusIsBlank: Bool, into output: inout [UInt8]) -> Bool {
        guard plusIsBlank || text.contains(UInt8(ascii: "%")) else {
            output.append(contentsOf: text)
            return true
        }
        var (index, isWellFormed) = (0, true)
        while index < text.count {
            let start = index
            output.append(next(in: text, at: &index, plusIsBlank: plusIsBlank))
            if text[start] == UInt8(ascii: "%"), index == start + 1 { isWellFormed = false }
        }
        return isWellFormed
    }

    @usableFromInline
    static func encoded(buffer bytes: UnsafeBufferPointer<UInt8>, keepsSlashes: Bool) -> [UInt8] {
        var output = [UInt8]()
        output.reserveCapacity(bytes.count)
        for byte in bytes { append(byte, keepsSlashes: keepsSlashes, to: &output) }
        return output
    }

    /// Returns the byte that the text spells at `index`, and moves `index` past it.
    @inline(__always)
    private static func next(in text: UnsafeBufferPointer<UInt8>, at index: inout Int, plusIsBlank: Bool) -> UInt8 {
        let byte = text[index]
        index += 1
        guard byte == UInt8(ascii: "%"), index + 1 < text.count, let high = ByteText.hexValue(text[index]),
            let low = ByteText.hexValue(text[index + 1])
        else { return plusIsBlank && byte == UInt8(ascii: "+") ? UInt8(ascii: " ") : byte }
        index += 2
        return high << 4 | low
    }

    @inline(__always)
    private static func append(_ byte: UInt8, keepsSlashes: Bool, to output: inout [UInt8]) {
        if isPlain(byte, keepsSlashes: keepsSlashes) { return output.append(byte) }
        output.append(UInt8(ascii: "%"))
        output.append(digits.utf8Start[Int(byte >> 4)])
        output.append(digits.utf8Start[Int(byte & 15)])
    }

    @inline(__always)
    private static func isPlain(_ byte: UInt8, keepsSlashes: Bool) -> Bool {
        (byte | 32) &- 97 < 26 || byte &- 48 < 10 || byte == UInt8(ascii: "-") || byte == UInt8(ascii: ".")
            || byte == UInt8(ascii: "_") || byte == UInt8(ascii: "~") || keepsSlashes && byte == UInt8(ascii: "/")
    }
}
