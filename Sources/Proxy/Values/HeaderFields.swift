import HTTPServer

/// The header of a request, whatever parsed it. Pure code reads it through this.
package protocol HeaderFields {
    /// Calls `body` for every field in order of arrival. Names come in any case; values without surrounding blanks.
    /// The memory is valid only during the call.
    func forEachField(_ body: (_ name: UnsafeRawBufferPointer, _ value: UnsafeRawBufferPointer) -> Void)
    /// The value of the first field of this name.
    /// - Parameter name: in lower case.
    func value(of name: StaticString) -> [UInt8]?
}

extension HeaderFields {
    package func value(of name: StaticString) -> [UInt8]? {
        var found: [UInt8]?
        forEachField { candidate, value in
            if found == nil, candidate.equalsIgnoringCase(name) { found = Array(value) }
        }
        return found
    }
}

/// One name and value: a header field, or an item of stored metadata.
package struct MetadataItem: Sendable, Hashable {
    package var name: [UInt8]
    package var value: [UInt8]

    package init(name: [UInt8], value: [UInt8]) {
        self.name = name
        self.value = value
    }

    package init(_ name: String, _ value: String) {
        self.init(name: Array(name.utf8), value: Array(value.utf8))
    }
}

extension [MetadataItem] {
    /// Whether all of them could have come as headers of a request, which those in a form or an archive have not.
    ///
    /// - Throws: 400 if not.
    package func checkFields() throws(OperationError) {
        for item in self {
            let isName = item.name.withUnsafeBytes { ResponseHeaders.isName($0) }
            guard isName, item.value.allSatisfy({ $0 >= 32 && $0 != 127 || $0 == 9 }) else {
                throw OperationError(.invalid, "Invalid header")
            }
        }
    }
}

/// Stored metadata looks like a header to code that merges the two, as COPY does.
extension [MetadataItem]: HeaderFields {
    package func forEachField(_ body: (_ name: UnsafeRawBufferPointer, _ value: UnsafeRawBufferPointer) -> Void) {
        for item in self {
            item.name.withUnsafeBytes { name in item.value.withUnsafeBytes { body(name, $0) } }
        }
    }
}
