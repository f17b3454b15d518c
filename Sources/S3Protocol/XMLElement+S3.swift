extension XMLElement {
    private static let maxElements = 100_000

    /// Parses an S3 document, or throws `MalformedXML`.
    package static func parse(_ document: [UInt8]) throws(S3Error) -> XMLElement {
        do {
            return try XMLElement(parsing: document, maxElements: maxElements)
        } catch {
            guard case .malformed(let problem) = error else { throw S3Error(.internalError) }
            var message = "Invalid XML at line \(problem.line), column \(problem.column)"
            if let name = problem.element { message += " in <\(String(decoding: name.prefix(100), as: UTF8.self))>" }
            message += ": \(problem.cause)"
            if problem.isInvalidText { message += "; text must be UTF-8, with & written as &amp; and < as &lt;" }
            throw S3Error(.malformedXML, message)
        }
    }
}

extension [UInt8] {
    func matches(_ text: StaticString) -> Bool {
        count == text.utf8CodeUnitCount
            && withUnsafeBytes { $0.elementsEqual(UnsafeRawBufferPointer(start: text.utf8Start, count: $0.count)) }
    }
}
