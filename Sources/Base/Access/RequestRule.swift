/// A kind of request that a program may make whose credential is good for nothing else (Keystone's access rules).
package struct RequestRule: Hashable, Sendable {
    /// The type of the service, such as `object-store`.
    package let service: String
    package let method: String
    /// `*` and `{name}` stand for what is between two slashes, `**` for anything.
    package let path: String

    package init(service: String, method: String, path: String) {
        self.service = service
        self.method = method
        self.path = path
    }

    package func allows(_ service: String, method: some Sequence<UInt8>, path: [UInt8]) -> Bool {
        service == self.service && self.method.utf8.elementsEqual(method) && matches(path)
    }

    private enum Part {
        case byte(UInt8)
        /// One or more bytes without a slash.
        case segment
        case anything
    }

    private var parts: [Part] {
        var parts: [Part] = []
        var rest = Array(path.utf8)[...]
        while let byte = rest.popFirst() {
            switch byte {
            case UInt8(ascii: "*") where rest.first == byte:
                rest.removeFirst()
                parts.append(.anything)
            case UInt8(ascii: "*"): parts.append(.segment)
            case UInt8(ascii: "{"):
                rest = rest.drop { $0 != UInt8(ascii: "}") }.dropFirst()
                parts.append(.segment)
            default: parts.append(.byte(byte))
            }
        }
        return parts
    }

    /// Keeps all places that the pattern can have reached, so that no path takes long.
    private func matches(_ text: [UInt8]) -> Bool {
        let slash = UInt8(ascii: "/")
        var reached = [Bool](repeating: false, count: text.count + 1)
        reached[0] = true
        for part in parts {
            var next = [Bool](repeating: false, count: text.count + 1)
            if case .anything = part { next[0] = reached[0] }
            for (index, byte) in text.enumerated() {
                switch part {
                case .byte(let wanted): next[index + 1] = reached[index] && byte == wanted
                case .segment: next[index + 1] = (reached[index] || next[index]) && byte != slash
                case .anything: next[index + 1] = next[index] || reached[index + 1]
                }
            }
            reached = next
        }
        return reached[text.count]
    }
}
