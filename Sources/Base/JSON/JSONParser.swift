extension JSONValue {
    /// Containers inside containers, at most, where nobody says otherwise.
    package static let depthLimit = 16
    /// Values in one text, at most: a device has about eleven.
    package static let valueLimit = 2 << 20

    /// Reads one JSON text (RFC 8259). The caller bounds its length; depth and number of values are bounded here.
    package init(parsing bytes: some Collection<UInt8>, depthLimit: Int = Self.depthLimit) throws(JSONError) {
        var parser = JSONParser(bytes: Array(bytes), depthLimit: depthLimit)
        self = try parser.document()
    }
}

/// Reads a JSON array one element after the other, so that only one of them is in memory as values.
package struct JSONElements: Sendable {
    private var parser: JSONParser
    private var isFirst = true
    private var isOver = false

    /// Nil when the text does not begin as an array.
    package init?(of bytes: [UInt8]) {
        parser = JSONParser(bytes: bytes)
        parser.skipSpace()
        guard parser.take(UInt8(ascii: "[")) else { return nil }
    }

    /// The next element; nil after the last one, when nothing but white space follows.
    package mutating func next() throws(JSONError) -> JSONValue? {
        guard !isOver else { return nil }
        parser.skipSpace()
        if parser.take(UInt8(ascii: "]")) {
            isOver = true
            try parser.expectEnd()
            return nil
        }
        guard isFirst || parser.take(UInt8(ascii: ",")) else { throw parser.error(.expectedArrayEnd) }
        isFirst = false
        parser.values = 0
        return try parser.value(depth: 1)
    }
}

/// Reads a JSON text (RFC 8259).
package struct JSONParser: Sendable {
    let bytes: [UInt8]
    let depthLimit: Int
    var offset = 0
    var values = 0
    /// Whether an object may have the same name twice.
    package var allowsRepeatedNames = true
    /// Whether numbers may also have the forms `+1`, `.5` and `1.`, and be infinite.
    package var allowsLooseNumbers = false
    /// Within members of these lower-case names, a number that would be written differently, such as `1.10` or `007`,
    /// is read as a string.
    package var membersWithSpelledNumbers: [String] = []
    private var keepsSpelling = false

    package init(bytes: [UInt8], depthLimit: Int = JSONValue.depthLimit) {
        self.bytes = bytes
        self.depthLimit = depthLimit
        // Some editors save a byte order mark; RFC 8259 8.1 lets parsers ignore it.
        if bytes.starts(with: [0xEF, 0xBB, 0xBF]) { offset = 3 }
    }

    /// Reads the whole text as one value.
    package mutating func document() throws(JSONError) -> JSONValue {
        let result = try value(depth: 0)
        try expectEnd()
        return result
    }

    mutating func expectEnd() throws(JSONError) {
        skipSpace()
        guard offset == bytes.count else { throw error(.trailingText) }
    }

    func error(_ kind: JSONError.Kind) -> JSONError {
        JSONError(kind: kind, offset: offset)
    }

    mutating func skipSpace() {
        while offset < bytes.count {
            switch bytes[offset] {
            case 0x20, 0x09, 0x0A, 0x0D: offset += 1
            default: return
            }
        }
    }

    mutating func take(_ byte: UInt8) -> Bool {
        guard offset < bytes.count, bytes[offset] == byte else { return false }
        offset += 1
        return true
    }

    mutating func value(depth: Int) throws(JSONError) -> JSONValue {
        values += 1
        guard depth <= depthLimit else { throw error(.nestedTooDeeply) }
        guard values <= JSONValue.valueLimit else { throw error(.tooManyValues) }
        skipSpace()
        guard offset < bytes.count else { throw error(.endsEarly) }
        switch bytes[offset] {
        case UInt8(ascii: "{"): return try object(depth: depth)
        case UInt8(ascii: "["): return try array(depth: depth)
        case UInt8(ascii: "\""): return .string(try string())
        case UInt8(ascii: "t"): return try word("true", .bool(true))
        case UInt8(ascii: "f"): return try word("false", .bool(false))
        case UInt8(ascii: "n"): return try word("null", .null)
        default: return try number()
        }
    }

    private mutating func word(_ word: StaticString, _ value: JSONValue) throws(JSONError) -> JSONValue {
        let matches = word.withUTF8Buffer { bytes[offset...].starts(with: $0) }
        guard matches else { throw error(.notAValue) }
        offset += word.utf8CodeUnitCount
        return value
    }

    private mutating func object(depth: Int) throws(JSONError) -> JSONValue {
        offset += 1
        var members = [JSONMember]()
        var names = Set<[UInt8]>()
        skipSpace()
        if take(UInt8(ascii: "}")) { return .object(members) }
        while true {
            skipSpace()
            guard offset < bytes.count, bytes[offset] == UInt8(ascii: "\"") else { throw error(.expectedName) }
            let start = offset
            let name = try string()
            guard allowsRepeatedNames || names.insert(Array(name.utf8)).inserted else {
                throw JSONError(kind: .repeatedName(name), offset: start)
            }
            skipSpace()
            guard take(UInt8(ascii: ":")) else { throw error(.expectedColon) }
            let outer = keepsSpelling
            if membersWithSpelledNumbers.contains(where: { $0 == name.lowercased() }) { keepsSpelling = true }
            members.append(JSONMember(name, try value(depth: depth + 1)))
            keepsSpelling = outer
            skipSpace()
            if take(UInt8(ascii: "}")) { return .object(members) }
            guard take(UInt8(ascii: ",")) else { throw error(.expectedObjectEnd) }
        }
    }

    private mutating func array(depth: Int) throws(JSONError) -> JSONValue {
        offset += 1
        var elements = [JSONValue]()
        skipSpace()
        if take(UInt8(ascii: "]")) { return .array(elements) }
        while true {
            elements.append(try value(depth: depth + 1))
            skipSpace()
            if take(UInt8(ascii: "]")) { return .array(elements) }
            guard take(UInt8(ascii: ",")) else { throw error(.expectedArrayEnd) }
        }
    }

    private mutating func string() throws(JSONError) -> String {
        offset += 1
        // Most strings have no escape and are taken as they are.
        let start = offset
        while offset < bytes.count, bytes[offset] >= 0x20, bytes[offset] != UInt8(ascii: "\""),
            bytes[offset] != UInt8(ascii: "\\")
        { offset += 1 }
        if take(UInt8(ascii: "\"")) {
            guard let string = String(validating: bytes[start..<offset - 1], as: UTF8.self) else {
                throw error(.notUTF8)
            }
            return string
        }
        var text = Array(bytes[start..<offset])
        while offset < bytes.count {
            let byte = bytes[offset]
            offset += 1
            switch byte {
            case UInt8(ascii: "\""):
                guard let string = String(validating: text, as: UTF8.self) else { throw error(.notUTF8) }
                return string
            case UInt8(ascii: "\\"): try escape(into: &text)
            case 0..<0x20: throw error(.controlCharacter)
            default: text.append(byte)
            }
        }
        throw error(.unterminatedString)
    }

    private mutating func escape(into text: inout [UInt8]) throws(JSONError) {
        guard offset < bytes.count else { throw error(.unterminatedEscape) }
        let byte = bytes[offset]
        offset += 1
        switch byte {
        case UInt8(ascii: "\""), UInt8(ascii: "\\"), UInt8(ascii: "/"): text.append(byte)
        case UInt8(ascii: "b"): text.append(0x08)
        case UInt8(ascii: "f"): text.append(0x0C)
        case UInt8(ascii: "n"): text.append(0x0A)
        case UInt8(ascii: "r"): text.append(0x0D)
        case UInt8(ascii: "t"): text.append(0x09)
        case UInt8(ascii: "u"):
            let unit = try hexUnit()
            var scalar = Unicode.Scalar(unit)
            if (0xD800..<0xDC00).contains(unit) {
                guard take(UInt8(ascii: "\\")), take(UInt8(ascii: "u")) else { throw error(.halfSurrogatePair) }
                let low = try hexUnit()
                guard (0xDC00..<0xE000).contains(low) else { throw error(.halfSurrogatePair) }
                scalar = Unicode.Scalar(0x10000 + (UInt32(unit - 0xD800) << 10) + UInt32(low - 0xDC00))
            }
            guard let scalar else { throw error(.halfSurrogatePair) }
            text.append(contentsOf: String(Character(scalar)).utf8)
        default: throw error(.unknownEscape)
        }
    }

    private mutating func hexUnit() throws(JSONError) -> UInt16 {
        guard offset + 4 <= bytes.count else { throw error(.unterminatedEscape) }
        var unit: UInt16 = 0
        for byte in bytes[offset..<offset + 4] {
            guard let digit = Character(Unicode.Scalar(byte)).hexDigitValue else {
                throw error(.notHexadecimal)
            }
            unit = unit << 4 | UInt16(digit)
        }
        offset += 4
        return unit
    }

    private mutating func digits() throws(JSONError) {
        let start = offset
        while offset < bytes.count, (UInt8(ascii: "0")...UInt8(ascii: "9")).contains(bytes[offset]) { offset += 1 }
        guard offset > start else { throw error(.notAValue) }
    }

    private mutating func number() throws(JSONError) -> JSONValue {
        let start = offset
        if allowsLooseNumbers { try skipLooseNumber() } else { try skipNumber() }
        let text = String(decoding: bytes[start..<offset], as: UTF8.self)
        let number: JSONValue
        if let integer = Int(text) {
            number = .integer(integer)
        } else if let double = Double(text), double.isFinite || allowsLooseNumbers {
            number = .number(double)
        } else {
            throw error(.numberOutOfRange)
        }
        return keepsSpelling && number.text != text ? .string(text) : number
    }

    private mutating func skipNumber() throws(JSONError) {
        _ = take(UInt8(ascii: "-"))
        try digits()
        if take(UInt8(ascii: ".")) { try digits() }
        if take(UInt8(ascii: "e")) || take(UInt8(ascii: "E")) {
            if !take(UInt8(ascii: "+")) { _ = take(UInt8(ascii: "-")) }
            try digits()
        }
    }

    private mutating func skipLooseNumber() throws(JSONError) {
        let text = bytes[offset...].prefix { "+-.0123456789eE".utf8.contains($0) }
        guard Double(String(decoding: text, as: UTF8.self)) != nil else { throw error(.notAValue) }
        offset = text.endIndex
    }
}
