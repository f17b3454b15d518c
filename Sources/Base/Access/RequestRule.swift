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
                if case .anything = parts.last { continue }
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

    /// Runs the pattern as an automaton with one bit for each state: bit `n` is set when the first `n` parts match the
    /// bytes read so far. Each byte of the path costs one step for every 64 parts, and a pattern has at most 255.
    private func matches(_ text: [UInt8]) -> Bool {
        let parts = parts
        let words = parts.count / 64 + 1
        var literals = [UInt64](repeating: 0, count: 256 * words)
        var segments = [UInt64](repeating: 0, count: words)
        var anything = segments
        for (state, part) in zip(1..., parts) {
            let (word, bit) = (state / 64, UInt64(1) << (state % 64))
            switch part {
            case .byte(let byte): literals[Int(byte) * words + word] |= bit
            case .segment: segments[word] |= bit
            case .anything: anything[word] |= bit
            }
        }
        var states = [UInt64](repeating: 0, count: words)
        states[0] = 1 | (anything[0] & 2)
        for byte in text {
            var (oldCarry, newCarry, live): (UInt64, UInt64, UInt64) = (0, 0, 0)
            for word in 0..<words {
                let old = states[word]
                let segment = byte == UInt8(ascii: "/") ? 0 : segments[word]
                let advanced: UInt64 = (old << 1 | oldCarry) & (literals[Int(byte) * words + word] | segment)
                var new: UInt64 = advanced | (old & (segment | anything[word]))
                // `**` also matches nothing. Two of them are never adjacent, so one step is enough.
                new |= (new << 1 | newCarry) & anything[word]
                (oldCarry, newCarry) = (old >> 63, new >> 63)
                states[word] = new
                live |= new
            }
            if live == 0 { return false }
        }
        return states[parts.count / 64] >> (parts.count % 64) & 1 == 1
    }
}
