import PlatformKit
import XML

/// An element of an OVF descriptor. Names are without their namespace prefixes, which differ between products.
struct OVFElement {
    let name: String
    let attributes: [String: String]
    let children: [OVFElement]
    /// Without white space around it.
    let text: String

    private static let maxElements = 50_000

    /// Returns the root element.
    static func parse(_ document: [UInt8]) throws -> OVFElement {
        do {
            return OVFElement(try XMLElement(parsing: document, maxElements: maxElements))
        } catch {
            guard case .malformed(let problem) = error else {
                throw Fault(503, "There is no memory for the OVF descriptor.")
            }
            throw Fault.invalidOVA("its descriptor is not valid XML at line \(problem.line) (\(problem.cause))")
        }
    }

    private init(_ element: XMLElement) {
        func string(_ bytes: [UInt8]) -> String { String(decoding: bytes, as: UTF8.self) }
        name = string(element.name)
        attributes = Dictionary(element.attributes.map { (string($0.name), string($0.value)) }) { _, last in last }
        children = element.children.map(OVFElement.init)
        text = string(element.trimmedText)
    }

    /// The text of the first child with this name.
    subscript(child: String) -> String? { children.first { $0.name == child }?.text }

    /// The elements at a path of names below this one.
    func all(_ path: String...) -> [OVFElement] {
        path.reduce([self]) { parents, name in parents.flatMap(\.children).filter { $0.name == name } }
    }
}
