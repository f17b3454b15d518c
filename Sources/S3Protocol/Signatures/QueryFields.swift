internal import Access

/// The parameters of a query as they came, without decoding.
struct QueryFields: Sendable {
    struct Field: Sendable {
        var name: ArraySlice<UInt8>
        /// Nil for a name that stands alone.
        var value: ArraySlice<UInt8>?
    }

    private(set) var fields: [Field] = []

    init(_ query: ArraySlice<UInt8>) {
        guard !query.isEmpty else { return }
        for pair in query.parts(separatedBy: UInt8(ascii: "&")) where !pair.isEmpty {
            guard let sign = pair.firstIndex(of: UInt8(ascii: "=")) else {
                fields.append(Field(name: pair, value: nil))
                continue
            }
            fields.append(Field(name: pair[..<sign], value: pair[(sign + 1)...]))
        }
    }

    func contains(_ name: StaticString) -> Bool {
        fields.contains { $0.name.elementsEqual(name) }
    }

    /// The value of the first parameter of this name, decoded. A plus stays one, as in base64.
    func first(_ name: StaticString) -> [UInt8]? {
        guard let field = fields.first(where: { $0.name.elementsEqual(name) }) else { return nil }
        return PercentText.decoded(field.value ?? [])
    }

    /// The value that a presigned URL gives an `x-amz-*` header.
    /// - Parameter name: in lower case.
    func header(_ name: ArraySlice<UInt8>) -> [UInt8]? {
        guard name.starts(with: "x-amz-"),
            let field = fields.first(where: { PercentText.decoded($0.name).lowercased[...] == name })
        else { return nil }
        return PercentText.decoded(PercentText.normalized(field.value ?? []))
    }
}

/// Percent encoding as the S3 API signs it: everything but letters, digits and `-._~`, in upper-case digits.
enum PercentText {
    private static let digits = Array("0123456789ABCDEF".utf8)

    /// Decodes once. A `%` without two digits behind it stands for itself.
    static func decoded(_ text: ArraySlice<UInt8>) -> [UInt8] {
        guard text.contains(UInt8(ascii: "%")) else { return Array(text) }
        var output = [UInt8]()
        output.reserveCapacity(text.count)
        var index = text.startIndex
        while index < text.endIndex {
            let (byte, length) = character(of: text, at: index)
            output.append(byte)
            index += length
        }
        return output
    }

    /// Appends `text` decoded once and encoded again, so that all spellings of the same become one.
    /// - Parameter isPath: a slash stays as it is; elsewhere a plus is a blank.
    static func append(normalized text: ArraySlice<UInt8>, isPath: Bool, to output: inout [UInt8]) {
        if text.allSatisfy({ isUnreserved($0) || (isPath && $0 == UInt8(ascii: "/")) }) {
            output.append(contentsOf: text)
            return
        }
        var index = text.startIndex
        while index < text.endIndex {
            var (byte, length) = character(of: text, at: index)
            if !isPath, length == 1, byte == UInt8(ascii: "+") { byte = 32 }
            if isUnreserved(byte) || (isPath && byte == UInt8(ascii: "/")) {
                output.append(byte)
            } else {
                output.append(UInt8(ascii: "%"))
                output.append(digits[Int(byte >> 4)])
                output.append(digits[Int(byte & 15)])
            }
            index += length
        }
    }

    /// A part of a query in its one spelling.
    static func normalized(_ text: ArraySlice<UInt8>) -> ArraySlice<UInt8> {
        if text.allSatisfy({ isUnreserved($0) }) { return text }
        var output = [UInt8]()
        output.reserveCapacity(text.count * 3)
        append(normalized: text, isPath: false, to: &output)
        return output[...]
    }

    /// The byte that stands at `index`, and how many it takes there.
    private static func character(of text: ArraySlice<UInt8>, at index: Int) -> (byte: UInt8, length: Int) {
        guard text[index] == UInt8(ascii: "%"), index + 2 < text.endIndex,
            let high = ByteText.hexValue(text[index + 1]), let low = ByteText.hexValue(text[index + 2])
        else { return (text[index], 1) }
        return (high << 4 | low, 3)
    }

    private static func isUnreserved(_ byte: UInt8) -> Bool {
        (byte | 32) &- 97 < 26 || byte &- 48 < 10 || byte == UInt8(ascii: "-") || byte == UInt8(ascii: ".")
            || byte == UInt8(ascii: "_") || byte == UInt8(ascii: "~")
    }
}
