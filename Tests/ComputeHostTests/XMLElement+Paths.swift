import XML

extension XMLElement {
    var string: String { String(decoding: text, as: UTF8.self) }

    /// The descendants at a path such as `devices/disk/target`.
    subscript(path: String) -> [XMLElement] {
        path.split(separator: "/").reduce([self]) { found, name in
            found.flatMap(\.children).filter { $0.name.elementsEqual(name.utf8) }
        }
    }

    /// One attribute of the descendants at a path.
    func values(_ path: String, _ attribute: String) -> [String?] { self[path].map { $0.attributeValues[attribute] } }

    /// All elements and attributes, without the text.
    var outline: String {
        let pairs = attributeValues.map { "\($0.key)=\($0.value)" }.sorted()
        return "\(String(decoding: name, as: UTF8.self))\(pairs)(\(children.map(\.outline).joined()))"
    }

    private var attributeValues: [String: String] {
        attributes.reduce(into: [:]) {
            $0[String(decoding: $1.name, as: UTF8.self)] = String(decoding: $1.value, as: UTF8.self)
        }
    }
}
