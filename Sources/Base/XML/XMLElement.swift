internal import CExpat

/// One element of a document that a client sent, with what is in it. Namespaces are dropped: clients send them or not.
///
/// Documents are read by expat. Those with a document type are refused, so that no entity grows.
package struct XMLElement: Equatable, Sendable {
    /// Without prefix.
    package var name: [UInt8]
    /// Character data of the element itself, as it came.
    package var text: [UInt8] = []
    package var children: [XMLElement] = []
    /// Without prefix.
    package var attributes: [Attribute] = []
    /// The line of the start tag; 0 for an element that was not parsed.
    package var line = 0

    package struct Attribute: Equatable, Sendable {
        package var name: [UInt8]
        package var value: [UInt8]
    }

    private static let maximumDepth = 32

    package init(_ name: [UInt8]) { self.name = name }

    /// Reads the root element of a document.
    package init(parsing document: [UInt8], maxElements: Int) throws(XMLError) {
        guard let parser = XML_ParserCreate(nil) else { throw .outOfMemory }
        defer { XML_ParserFree(parser) }
        let reader = Reader(parser, maxElements: maxElements)
        XML_SetUserData(parser, Unmanaged.passUnretained(reader).toOpaque())
        XML_SetElementHandler(
            parser, { Reader.of($0)?.begin($1, $2) },
            { data, _ in Reader.of(data)?.end() })
        XML_SetCharacterDataHandler(parser) { Reader.of($0)?.add($1, $2) }
        XML_SetStartDoctypeDeclHandler(parser) { data, _, _, _, _ in Reader.of(data)?.refuse("DOCTYPE is not allowed") }
        let status = withExtendedLifetime(reader) {
            document.withUnsafeBytes { bytes in
                XML_Parse(
                    parser, bytes.baseAddress?.assumingMemoryBound(to: CChar.self), Int32(clamping: bytes.count), 1)
            }
        }
        guard status == XML_STATUS_OK, let root = reader.root else { throw .malformed(reader.problem) }
        self = root
    }

    /// The first child of this name.
    package func child(_ name: StaticString) -> XMLElement? { children.first { $0.has(name) } }

    package func all(_ name: StaticString) -> [XMLElement] { children.filter { $0.has(name) } }

    /// The text of the first child of this name.
    package func value(of name: StaticString) -> [UInt8]? { child(name)?.text }

    package func has(_ name: StaticString) -> Bool { name.withUTF8Buffer { self.name.elementsEqual($0) } }

    /// The text without white space around it.
    package var trimmedText: [UInt8] {
        let isBlank = { (byte: UInt8) in byte == 32 || 9...13 ~= byte }
        guard let first = text.firstIndex(where: { !isBlank($0) }), let last = text.lastIndex(where: { !isBlank($0) })
        else { return [] }
        return Array(text[first...last])
    }

    /// Hears of the elements one by one. Lives as long as the parser.
    private final class Reader {
        private let parser: XML_Parser
        private let maxElements: Int
        private var open: [XMLElement] = []
        private var count = 0
        private var refusal: String?
        private(set) var root: XMLElement?

        init(_ parser: XML_Parser, maxElements: Int) {
            self.parser = parser
            self.maxElements = maxElements
        }

        static func of(_ data: UnsafeMutableRawPointer?) -> Reader? {
            data.map { Unmanaged<Reader>.fromOpaque($0).takeUnretainedValue() }
        }

        func refuse(_ reason: String) {
            refusal = refusal ?? reason
            XML_StopParser(parser, XML_Bool(XML_FALSE))
        }

        /// Where parsing stopped, and why.
        var problem: XMLError.Problem {
            let code = XML_GetErrorCode(parser)
            return XMLError.Problem(
                cause: refusal ?? XML_ErrorString(code).map { String(cString: $0) } ?? "unknown error",
                line: Int(clamping: expat_line(parser)),
                column: Int(clamping: expat_column(parser) + 1), element: open.last?.name,
                isInvalidText: code == XML_ERROR_INVALID_TOKEN || code == XML_ERROR_UNDEFINED_ENTITY)
        }

        func begin(_ name: UnsafePointer<CChar>?, _ attributes: UnsafeMutablePointer<UnsafePointer<CChar>?>?) {
            count += 1
            guard open.count < XMLElement.maximumDepth, count <= maxElements else {
                return refuse("more than \(XMLElement.maximumDepth) levels or \(maxElements) elements")
            }
            var element = XMLElement(Self.local(name))
            element.line = Int(clamping: expat_line(parser))
            var index = 0
            while let attributes, let name = attributes[index] {
                element.attributes.append(Attribute(name: Self.local(name), value: Self.bytes(attributes[index + 1])))
                index += 2
            }
            open.append(element)
        }

        func add(_ text: UnsafePointer<CChar>?, _ length: Int32) {
            guard let text, !open.isEmpty else { return }
            open[open.count - 1].text += UnsafeRawBufferPointer(start: text, count: Int(length))
        }

        func end() {
            guard let element = open.popLast() else { return }
            if open.isEmpty { root = element } else { open[open.count - 1].children.append(element) }
        }

        private static func bytes(_ text: UnsafePointer<CChar>?) -> [UInt8] {
            text.map { Array(String(cString: $0).utf8) } ?? []
        }

        private static func local(_ name: UnsafePointer<CChar>?) -> [UInt8] {
            let name = bytes(name)
            return name.lastIndex(of: UInt8(ascii: ":")).map { Array(name[($0 + 1)...]) } ?? name
        }
    }
}
