/// What a name server says to the question of which name another one is an alias (RFC 1035 4.1).
struct AliasAnswer: Equatable {
    var name: [UInt8]
    /// Seconds for which it may be kept.
    var lifetime: UInt32

    private static let alias = 5
    private static let headerLength = 12
    private static let maximumRecords = 64
    /// Bytes of a name, and pointers that are followed to read one.
    private static let maximumName = 255
    private static let maximumPointers = 16

    /// The first alias in a message; `nil` when there is none, or it can't be read.
    init?(parsing message: [UInt8]) {
        guard message.count >= Self.headerLength, message.count <= 65_535 else { return nil }
        func number(at place: Int) -> Int? {
            place + 2 <= message.count ? Int(message[place]) << 8 | Int(message[place + 1]) : nil
        }
        guard let questions = number(at: 4), let answers = number(at: 6), questions <= 1 else { return nil }
        var place = Self.headerLength
        if questions == 1 {
            guard let name = Self.name(in: message, at: place) else { return nil }
            place = name.end + 4
        }
        for _ in 0..<min(answers, Self.maximumRecords) {
            guard let owner = Self.name(in: message, at: place), let type = number(at: owner.end),
                let high = number(at: owner.end + 4), let low = number(at: owner.end + 6),
                let length = number(at: owner.end + 8)
            else { return nil }
            place = owner.end + 10 + length
            guard place <= message.count else { return nil }
            guard type == Self.alias else { continue }
            guard let target = Self.name(in: message, at: owner.end + 10), !target.name.isEmpty else { return nil }
            name = target.name
            lifetime = UInt32(high) << 16 | UInt32(low)
            return
        }
        return nil
    }

    /// A name with dots, in lower case, and where the bytes after it begin.
    private static func name(in message: [UInt8], at start: Int) -> (name: [UInt8], end: Int)? {
        var name: [UInt8] = []
        var place = start
        var end: Int?
        var pointers = 0
        while place < message.count {
            let length = Int(message[place])
            switch length {
            case 0: return (name, end ?? place + 1)
            case 1..<64:
                guard place + 1 + length < message.count, name.count + length < maximumName else { return nil }
                if !name.isEmpty { name.append(UInt8(ascii: ".")) }
                name += message[place + 1...place + length].map(ASCII.lower)
                place += 1 + length
            case 192...:
                // To a name, or the rest of one, that came before.
                guard place + 1 < message.count, pointers < maximumPointers else { return nil }
                end = end ?? place + 2
                pointers += 1
                place = (length & 63) << 8 | Int(message[place + 1])
            default: return nil
            }
        }
        return nil
    }
}
