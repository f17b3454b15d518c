import JSON
import PlatformKit

/// Writes JSON as YAML that reads well in a diff: what is short stands in one line.
enum YAMLText {
    private static let width = 160
    /// Words that YAML 1.1 takes for something other than a string.
    private static let reserved: Set = ["null", "true", "false", "yes", "no", "on", "off", "y", "n"]

    static func lines(_ object: JSONValue, indent: String = "") -> [String] {
        (object.members ?? []).flatMap { member -> [String] in
            let key = "\(indent)\(scalar(member.name)):"
            if indent.count >= 4 || member.value.members?.isEmpty != false {
                let line = "\(key) \(flow(member.value))"
                if line.utf8.count <= width || (member.value.array?.first ?? member.value).members == nil {
                    return [line]
                }
            }
            return [key]
                + (member.value.array?.map { "\(indent)- \(flow($0))" } ?? lines(member.value, indent: indent + "  "))
        }
    }

    private static func flow(_ value: JSONValue) -> String {
        switch value {
        case .string(let text): scalar(text)
        case .array(let elements): "[\(elements.map(flow).joined(separator: ", "))]"
        case .object(let members):
            "{\(members.map { "\(scalar($0.name)): \(flow($0.value))" }.joined(separator: ", "))}"
        case .null, .bool, .integer, .number: value.text
        }
    }

    private static func scalar(_ text: String) -> String {
        func isLetter(_ byte: UInt8) -> Bool { (byte | 32) &- 97 < 26 || byte == UInt8(ascii: "$") }
        let isPlain =
            text.utf8.first.map(isLetter) == true
            && text.utf8.allSatisfy { isLetter($0) || $0 &- 48 < 10 || "-_./".utf8.contains($0) }
        return isPlain && !reserved.contains(text.lowercased()) ? text : JSONValue.string(text).text
    }
}
