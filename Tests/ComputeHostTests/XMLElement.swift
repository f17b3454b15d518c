import CExpat

/// An element as expat reads it, so that tests see what libvirt would.
final class XMLElement {
    /// The text is not well-formed XML.
    struct Malformed: Error {}

    let name: String
    private(set) var attributes: [String: String] = [:]
    private(set) var children: [XMLElement] = []
    private var bytes: [UInt8] = []

    /// The elements that have started and not ended, outermost first.
    private final class Stack {
        var open = [XMLElement(name: "")]

        static func of(_ pointer: UnsafeMutableRawPointer?) -> Stack? {
            pointer.map { Unmanaged<Stack>.fromOpaque($0).takeUnretainedValue() }
        }
    }

    private init(name: String) { self.name = name }

    static func parse(_ text: String) throws -> XMLElement {
        let stack = Stack()
        let parser = XML_ParserCreate("UTF-8")
        defer { XML_ParserFree(parser) }
        XML_SetUserData(parser, Unmanaged.passUnretained(stack).toOpaque())
        XML_SetStartElementHandler(parser) { pointer, name, attributes in
            guard let stack = Stack.of(pointer), let name, var next = attributes else { return }
            let element = XMLElement(name: String(cString: name))
            while let key = next[0], let value = next[1] {
                element.attributes[String(cString: key)] = String(cString: value)
                next += 2
            }
            stack.open.last?.children.append(element)
            stack.open.append(element)
        }
        XML_SetEndElementHandler(parser) { pointer, _ in _ = Stack.of(pointer)?.open.popLast() }
        XML_SetCharacterDataHandler(parser) { pointer, text, length in
            Stack.of(pointer)?.open.last?.bytes += UnsafeRawBufferPointer(start: text, count: Int(length))
        }
        guard XML_Parse(parser, text, Int32(text.utf8.count), 1) == XML_STATUS_OK,
            let root = stack.open.first?.children.first
        else { throw Malformed() }
        return root
    }

    var text: String { String(decoding: bytes, as: UTF8.self) }

    /// The descendants at a path such as `devices/disk/target`.
    subscript(path: String) -> [XMLElement] {
        path.split(separator: "/").reduce([self]) { found, name in found.flatMap(\.children).filter { $0.name == name }
        }
    }

    /// One attribute of the descendants at a path.
    func values(_ path: String, _ attribute: String) -> [String?] { self[path].map { $0.attributes[attribute] } }

    /// All elements and attributes, without the text.
    var outline: String {
        let pairs = attributes.map { "\($0.key)=\($0.value)" }.sorted()
        return "\(name)\(pairs)(\(children.map(\.outline).joined()))"
    }
}
