internal import Access

/// The elements that a request document may have, so that none is skipped or read as something else.
package struct XMLSchema: Sendable {
    /// What an element holds.
    enum Content: Sendable {
        /// Text that is taken as it is, such as a key or a prefix. Empty text is a value.
        case literal
        /// Text whose surrounding white space does not count.
        case token
        case choice([String])
        case integer(ClosedRange<Int64>)
        case bool
        case date
        case elements([XMLSchema])
        /// Not looked at, because the feature is refused as a whole.
        case unchecked
    }

    /// How often an element occurs in its parent. An optional element that is empty counts as absent.
    enum Occurrence: Sendable {
        case optional, required, zeroOrMore, oneOrMore
        /// Optional, and means something even when it is empty.
        case marker
    }

    private let name: [UInt8]
    private let content: Content
    private let occurrence: Occurrence
    /// Another spelling of the name.
    private let alias: [UInt8]?
    /// Children of which at most one may be present.
    private let alternatives: [[UInt8]]

    /// In bytes. No value of the S3 API is nearly as long.
    private static let maxTextLength = 64 << 10

    init(_ name: String, _ content: Content, _ occurrence: Occurrence = .optional, alias: String? = nil) {
        self.name = Array(name.utf8)
        self.content = content
        self.occurrence = occurrence
        self.alias = alias.map { Array($0.utf8) }
        alternatives = []
    }

    init(_ name: String, _ occurrence: Occurrence = .optional, oneOf: [String] = [], of children: [XMLSchema]) {
        self.name = Array(name.utf8)
        content = .elements(children)
        self.occurrence = occurrence
        alias = nil
        alternatives = oneOf.map { Array($0.utf8) }
    }

    /// Returns the document without empty optional elements, and with dates and Booleans in one spelling.
    ///
    /// - Throws: `MalformedXML` (`MalformedACLError` for an ACL) that names the element, its line and the cause.
    package func validate(_ document: XMLElement?) throws(S3Error) -> XMLElement {
        do throws(S3Error) {
            guard let document else {
                throw S3Error(.malformedXML, "The request has no body; expected \(Self.tag(name))")
            }
            guard document.name == name else { throw Self.malformed(document, "should be \(Self.tag(name))") }
            return try normalized(document)
        } catch {
            guard error.code == .malformedXML, name.matches("AccessControlPolicy") else { throw error }
            throw S3Error(.malformedACLError, error.message)
        }
    }

    /// Returns why a stored document would be refused today.
    package func problem(in document: XMLElement?) -> String? {
        do {
            _ = try validate(document)
            return nil
        } catch {
            return error.message
        }
    }

    /// Reads the `Rule` elements of a stored document, leaving out those that would be refused today. If anything
    /// beside them can't be placed, it could have been meant for any rule, and none is read.
    func rules<Rule>(
        ofStored stored: XMLElement, parse: (XMLElement) throws(S3Error) -> Rule
    ) -> (rules: [Rule], document: XMLElement, problems: [String]) {
        var document = stored
        var rules: [Rule] = []
        var problems: [String] = []
        for (index, child) in stored.children.enumerated() {
            guard let schema = children.first(where: { $0.name == child.name }) else {
                return ([], stored, ["All rules are ignored: \(unexpected(child).message)"])
            }
            guard child.has("Rule") else { continue }
            do throws(S3Error) {
                document.children[index] = try schema.normalized(child)
                rules.append(try parse(document.children[index]))
            } catch {
                let id = child.value(of: "ID").map { SavedText.quoted($0) } ?? "without an ID"
                problems.append("The rule \(id) is ignored: \(error.message)")
            }
        }
        return (rules, document, problems)
    }

    private var children: [XMLSchema] { if case .elements(let children) = content { children } else { [] } }
    private var isRequired: Bool { occurrence == .required || occurrence == .oneOrMore }
    private var isRepeated: Bool { occurrence == .zeroOrMore || occurrence == .oneOrMore }

    private func normalized(_ given: XMLElement) throws(S3Error) -> XMLElement {
        var element = given
        element.name = name
        if case .unchecked = content { return element }
        guard element.text.count <= Self.maxTextLength else {
            throw S3Error(.maxMessageLengthExceeded, "\(Self.tag(name)) has more than \(Self.maxTextLength) bytes")
        }
        guard case .elements(let schemas) = content else {
            if let child = element.children.first { throw unexpected(child) }
            element.text = try value(of: element)
            return element
        }
        guard element.trimmedText.isEmpty else {
            let text = SavedText.quoted(element.trimmedText)
            throw Self.malformed(element, "has the text \(text), but takes only elements\(expectedChildren)")
        }
        element.text = []
        element.children = try normalizedChildren(of: element, schemas)
        return element
    }

    private func normalizedChildren(of element: XMLElement, _ schemas: [XMLSchema]) throws(S3Error) -> [XMLElement] {
        var kept: [XMLElement] = []
        var isPresent = [Bool](repeating: false, count: schemas.count)
        for child in element.children {
            guard let index = schemas.firstIndex(where: { $0.name == child.name || $0.alias == child.name }) else {
                throw unexpected(child)
            }
            if schemas[index].countsAsAbsent(child) { continue }
            guard !isPresent[index] || schemas[index].isRepeated else {
                throw Self.malformed(child, "is repeated in \(Self.tag(name))")
            }
            isPresent[index] = true
            kept.append(try schemas[index].normalized(child))
        }
        for (schema, isPresent) in zip(schemas, isPresent) where schema.isRequired && !isPresent {
            throw Self.malformed(element, "needs \(Self.tag(schema.name))")
        }
        let chosen = kept.filter { alternatives.contains($0.name) }
        guard chosen.count <= 1 else {
            throw Self.malformed(chosen[1], "can't be combined with \(Self.tag(chosen[0].name))")
        }
        return kept
    }

    private func countsAsAbsent(_ element: XMLElement) -> Bool {
        switch content {
        case .literal: return false
        // An empty item of a list, such as a tag of a filter, is a mistake: without it the filter would match more.
        case .elements where occurrence == .zeroOrMore: return false
        case .token, .choice, .integer, .bool, .date, .elements, .unchecked:
            return (occurrence == .optional || occurrence == .zeroOrMore) && element.children.isEmpty
                && element.trimmedText.isEmpty
        }
    }

    private func value(of element: XMLElement) throws(S3Error) -> [UInt8] {
        let text = element.trimmedText
        func wrong(_ expected: String) -> S3Error {
            Self.malformed(element, "takes \(expected), not \(SavedText.quoted(text))")
        }
        switch content {
        case .literal, .elements, .unchecked: return element.text
        case .token: return text
        case .choice(let words):
            guard words.contains(where: { $0.utf8.elementsEqual(text) }) else {
                throw wrong(words.joined(separator: " or "))
            }
            return text
        case .integer(let range):
            guard let number = Int64(String(decoding: text, as: UTF8.self)) else { throw wrong("a whole number") }
            guard range.contains(number) else {
                throw wrong("a number from \(range.lowerBound) to \(range.upperBound)")
            }
            return Array("\(number)".utf8)
        case .bool:
            switch String(decoding: text.lowercased, as: UTF8.self) {
            case "true", "1": return Array("true".utf8)
            case "false", "0": return Array("false".utf8)
            default: throw wrong("true or false")
            }
        case .date:
            guard let seconds = S3Date.seconds(text) else { throw wrong("a date such as 2030-01-31T00:00:00Z") }
            return S3Date.text(seconds)
        }
    }

    private var expectedChildren: String {
        children.isEmpty ? "" : "; expected " + children.map { Self.tag($0.name) }.joined(separator: ", ")
    }

    private func unexpected(_ child: XMLElement) -> S3Error {
        Self.malformed(child, "is not allowed in \(Self.tag(name))\(expectedChildren)")
    }

    private static func tag(_ name: [UInt8]) -> String { "<\(String(decoding: name.prefix(100), as: UTF8.self))>" }

    private static func malformed(_ element: XMLElement, _ cause: String) -> S3Error {
        // An element that was made from JSON has no line.
        S3Error(.malformedXML, "\(tag(element.name))\(element.line > 0 ? " at line \(element.line)" : "") \(cause)")
    }
}

extension S3Error {
    /// Returns the error with the rule that it is about added to its message.
    func located(in rule: XMLElement, number: Int) -> S3Error {
        S3Error(code, "\(message) (rule \(number)\(rule.line > 0 ? ", line \(rule.line)" : ""))", details: details)
    }
}
