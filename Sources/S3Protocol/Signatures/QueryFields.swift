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
        return PercentEncoding.decoded(field.value ?? [])
    }

    /// The value that a presigned URL gives an `x-amz-*` header.
    /// - Parameter name: in lower case.
    func header(_ name: ArraySlice<UInt8>) -> [UInt8]? {
        guard name.starts(with: "x-amz-"),
            let field = fields.first(where: { PercentEncoding.decoded($0.name).lowercased[...] == name })
        else { return nil }
        return PercentEncoding.decoded(field.value ?? [], plusIsBlank: true)
    }
}
