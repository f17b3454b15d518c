internal import CExpat
import PlatformKit

/// An element of an OVF descriptor. Names are without their namespace prefixes, which differ between products.
struct OVFElement {
    let name: String
    let attributes: [String: String]
    private(set) var children: [OVFElement] = []
    private var bytes: [UInt8] = []

    private static let maxDepth = 32
    private static let maxElements = 50_000

    /// Returns the root element.
    static func parse(_ document: [UInt8]) throws -> OVFElement {
        guard let parser = XML_ParserCreate(nil) else { throw Fault(503, "There is no memory for the OVF descriptor.") }
        defer { XML_ParserFree(parser) }
        let builder = Builder(parser)
        XML_SetUserData(parser, Unmanaged.passUnretained(builder).toOpaque())
        XML_SetElementHandler(
            parser, { data, name, attributes in Builder.of(data)?.begin(name, attributes) },
            { data, _ in Builder.of(data)?.end() })
        XML_SetCharacterDataHandler(parser) { data, text, count in Builder.of(data)?.add(text, count) }
        // Entities could make a small document large.
        XML_SetStartDoctypeDeclHandler(parser) { data, _, _, _, _ in Builder.of(data)?.refuse("it has a DOCTYPE") }
        let status = document.withUnsafeBytes { bytes in
            XML_Parse(parser, bytes.baseAddress?.assumingMemoryBound(to: CChar.self), Int32(clamping: bytes.count), 1)
        }
        if status == XML_STATUS_OK, let root = builder.root { return root }
        let cause = builder.refusal ?? XML_ErrorString(XML_GetErrorCode(parser)).map { String(cString: $0) }
        throw Fault.invalidOVA(
            "its descriptor is not valid XML at line \(XML_GetCurrentLineNumber(parser)) (\(cause ?? "unknown error"))")
    }

    /// Without white space around it.
    var text: String {
        guard let first = bytes.firstIndex(where: { $0 > 32 }), let last = bytes.lastIndex(where: { $0 > 32 }) else {
            return ""
        }
        return String(decoding: bytes[first...last], as: UTF8.self)
    }

    /// The text of the first child with this name.
    subscript(child: String) -> String? { children.first { $0.name == child }?.text }

    /// The elements at a path of names below this one.
    func all(_ path: String...) -> [OVFElement] {
        path.reduce([self]) { parents, name in parents.flatMap(\.children).filter { $0.name == name } }
    }

    private final class Builder {
        private let parser: XML_Parser
        private var open: [OVFElement] = []
        private var count = 0
        private(set) var refusal: String?
        private(set) var root: OVFElement?

        init(_ parser: XML_Parser) { self.parser = parser }

        static func of(_ data: UnsafeMutableRawPointer?) -> Builder? {
            data.map { Unmanaged<Builder>.fromOpaque($0).takeUnretainedValue() }
        }

        func refuse(_ reason: String) {
            refusal = reason
            XML_StopParser(parser, XML_Bool(XML_FALSE))
        }

        func begin(_ name: UnsafePointer<CChar>?, _ list: UnsafeMutablePointer<UnsafePointer<CChar>?>?) {
            count += 1
            guard let name, open.count < OVFElement.maxDepth, count <= OVFElement.maxElements else {
                return refuse("more than \(OVFElement.maxElements) elements or \(OVFElement.maxDepth) levels")
            }
            var attributes: [String: String] = [:]
            var index = 0
            while let key = list?[index], let value = list?[index + 1] {
                attributes[Self.localName(key)] = String(cString: value)
                index += 2
            }
            open.append(OVFElement(name: Self.localName(name), attributes: attributes))
        }

        func add(_ text: UnsafePointer<CChar>?, _ count: Int32) {
            guard !open.isEmpty else { return }
            open[open.count - 1].bytes += UnsafeRawBufferPointer(start: text, count: Int(count))
        }

        func end() {
            guard let element = open.popLast() else { return }
            if open.isEmpty { root = element } else { open[open.count - 1].children.append(element) }
        }

        private static func localName(_ name: UnsafePointer<CChar>) -> String {
            let text = String(cString: name)
            return text.split(separator: ":").last.map(String.init) ?? text
        }
    }
}
