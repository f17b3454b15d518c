extension RegularExpression {
    /// Compiles a POSIX extended regular expression, with GNU's escapes, that is matched against bytes.
    package static func posixExtended(_ pattern: String) throws(InvalidPattern) -> RegularExpression {
        // In POSIX, `.` also matches a newline.
        var translated = "(?s)".unicodeScalars
        var rest = pattern.unicodeScalars[...]
        while let scalar = rest.popFirst() {
            switch scalar {
            case "\\": translated += escape(rest.popFirst()).unicodeScalars
            case "[": translated += bracketExpression(&rest).unicodeScalars
            case "{" where rest.first == ",": translated += "{0".unicodeScalars
            default: translated.append(scalar)
            }
        }
        return try RegularExpression(String(translated), isUnicode: false)
    }

    private static func escape(_ scalar: Unicode.Scalar?) -> String {
        guard let scalar else { return "\\" }
        switch scalar {
        case "<": return #"\b(?=\w)"#
        case ">": return #"\b(?<=\w)"#
        case "`": return #"\A"#
        case "'": return #"\z"#
        case "w", "W", "s", "S", "b", "B": return "\\\(scalar)"
        // Other letters stand for themselves.
        case "a"..."z", "A"..."Z": return String(scalar)
        default: return "\\\(scalar)"
        }
    }

    /// Consumes a bracket expression after its `[`. A backslash is an ordinary character there.
    private static func bracketExpression(_ rest: inout Substring.UnicodeScalarView) -> String {
        var text = "["
        for opening: Unicode.Scalar in ["^", "]"] where rest.first == opening {
            text.unicodeScalars.append(rest.removeFirst())
        }
        var isInClassName = false
        while let scalar = rest.popFirst() {
            text += scalar == "\\" ? #"\\"# : String(scalar)
            if scalar == "[", rest.first == ":" { isInClassName = true }
            guard scalar == "]" else { continue }
            guard isInClassName else { break }
            isInClassName = false
        }
        return text
    }
}
