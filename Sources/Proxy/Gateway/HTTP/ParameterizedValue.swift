/// The value of a header with parameters behind it, as browsers write it: `form-data; name="file"; filename="a \"b\".txt"`.
package struct ParameterizedValue {
    package private(set) var value: [UInt8]
    /// Names are in lower case.
    private var parameters: [(name: [UInt8], value: [UInt8])] = []

    /// A quote ends a value only where a semicolon or nothing follows: some browsers escape those in the names of files, some don't.
    package init(_ text: [UInt8]) {
        let semicolon = UInt8(ascii: ";")
        let quote = UInt8(ascii: "\"")
        value = Array(text.prefix { $0 != semicolon }.trimmed)
        var rest = text.drop { $0 != semicolon }.dropFirst()
        while let sign = rest.firstIndex(of: UInt8(ascii: "=")) {
            let name = rest[..<sign].trimmed.map(ASCII.lower)
            rest = rest[(sign + 1)...]
            let isQuoted = rest.first == quote
            if isQuoted { rest = rest.dropFirst() }
            var end = rest.startIndex
            while end < rest.endIndex, isQuoted ? !rest[end...].endsQuotation : rest[end] != semicolon { end += 1 }
            parameters.append((name, Array(isQuoted ? rest[..<end] : rest[..<end].trimmed)))
            rest = rest[end...].drop { $0 != semicolon }.dropFirst()
        }
    }

    package subscript(name: StaticString) -> [UInt8]? { parameters.last { $0.name.equals(name) }?.value }
}

extension ArraySlice<UInt8> {
    /// Whether these bytes begin with a quote that ends a value.
    fileprivate var endsQuotation: Bool {
        guard first == UInt8(ascii: "\"") else { return false }
        let next = dropFirst().first { !ASCII.isBlank($0) }
        return next == nil || next == UInt8(ascii: ";")
    }
}
