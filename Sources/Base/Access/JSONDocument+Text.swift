package import JSON

extension JSONDocument {
    /// Removes the white space between the tokens of a JSON text. AWS does not count it toward the size of a policy.
    package static func compacted(_ text: [UInt8]) -> [UInt8] {
        var (isInString, isEscaped) = (false, false)
        return text.filter { byte in
            if isEscaped {
                isEscaped = false
            } else if byte == UInt8(ascii: "\"") {
                isInString.toggle()
            } else if isInString {
                isEscaped = byte == UInt8(ascii: "\\")
            } else {
                return byte != 32 && byte != 9 && byte != 10 && byte != 13
            }
            return true
        }
    }

    /// The highest number of times that one key occurs in one object; 1 if no key is repeated.
    package static func maxKeyOccurrences(in document: JSONValue) -> Int {
        switch document {
        case .null, .bool, .integer, .number, .string: return 1
        case .array(let elements): return elements.reduce(1) { max($0, maxKeyOccurrences(in: $1)) }
        case .object(let members):
            var counts: [[UInt8]: Int] = [:]
            for member in members { counts[member.key, default: 0] += 1 }
            return members.reduce(counts.values.max() ?? 1) { max($0, maxKeyOccurrences(in: $1.value)) }
        }
    }

    /// Returns the document with one value for each repeated key: the one at `index`, or the last if there are fewer.
    package static func keeping(occurrence index: Int, in document: JSONValue) -> JSONValue {
        switch document {
        case .null, .bool, .integer, .number, .string: return document
        case .array(let elements): return .array(elements.map { keeping(occurrence: index, in: $0) })
        case .object(let members):
            var values: [[UInt8]: [JSONValue]] = [:]
            for member in members { values[member.key, default: []].append(member.value) }
            var kept: [JSONMember] = []
            for member in members {
                guard let all = values.removeValue(forKey: member.key) else { continue }
                kept.append(JSONMember(member.name, keeping(occurrence: index, in: all[min(index, all.count - 1)])))
            }
            return .object(kept)
        }
    }
}

extension JSONMember {
    /// The name's bytes. Unlike strings, they differ between Unicode's normal forms.
    package var key: [UInt8] { Array(name.utf8) }
}
