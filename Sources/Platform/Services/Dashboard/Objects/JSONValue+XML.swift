import JSON
import NIOCore
import PlatformKit
import S3Protocol

/// The S3 API's documents as JSON: an element is a member, a repeated one an array, and one without children a string.
extension JSONValue {
    /// An object whose only member is the root element.
    init(xml: [UInt8]) throws {
        guard let root = try? XMLElement.parse(xml) else { throw Fault(502, "The S3 API's response is not XML.") }
        self = .object([JSONMember(String(decoding: root.name, as: UTF8.self), JSONValue(content: root))])
    }

    /// The document whose root element is the first member.
    var xml: String {
        (members?.first).flatMap { Self.xmlElements($0).first }.map { String(buffer: $0.written()) } ?? ""
    }

    private init(content element: XMLElement) {
        guard !element.children.isEmpty else {
            self = .string(String(decoding: element.text, as: UTF8.self))
            return
        }
        var names: [[UInt8]] = []
        for child in element.children where !names.contains(child.name) { names.append(child.name) }
        self = .object(
            names.map { name in
                let values = element.children.filter { $0.name == name }.map { JSONValue(content: $0) }
                return JSONMember(String(decoding: name, as: UTF8.self), values.count == 1 ? values[0] : .array(values))
            })
    }

    private static func xmlElements(_ member: JSONMember) -> [XMLElement] {
        (member.value.array ?? [member.value]).map { value in
            var element = XMLElement(Array(member.name.utf8))
            if let members = value.members {
                element.children = members.flatMap(xmlElements)
            } else {
                element.text = Array(value.plain.utf8)
            }
            return element
        }
    }
}
