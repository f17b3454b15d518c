/// A part of a statement. Comments and blanks are none.
struct SQLToken: Equatable {
    enum Kind {
        /// A name or a keyword.
        case word
        case number
        /// With its quotes, as a name in quotes has them.
        case quoted
        /// `?` or `?2`
        case parameter
        case sign
    }

    let kind: Kind
    let text: String

    static func split(_ sql: String) -> [SQLToken] {
        var tokens: [SQLToken] = []
        var rest = Substring(sql)
        func take(while belongs: (Character) -> Bool) -> String {
            let part = rest.prefix(while: belongs)
            rest = rest[part.endIndex...]
            return String(part)
        }
        while let first = rest.first {
            if first.isWhitespace {
                rest.removeFirst()
            } else if rest.hasPrefix("--") {
                _ = take { !$0.isNewline }
            } else if first == "'" || first == "\"" {
                var text = ""
                repeat {
                    rest.removeFirst()
                    text += "\(first)" + take { $0 != first } + "\(first)"
                    rest = rest.dropFirst()
                    // A quote in a text is there twice.
                } while rest.first == first
                tokens.append(SQLToken(kind: .quoted, text: text))
            } else if first == "?" {
                rest.removeFirst()
                tokens.append(SQLToken(kind: .parameter, text: "?" + take { $0.isNumber }))
            } else if first.isLetter || first == "_" {
                tokens.append(SQLToken(kind: .word, text: take { $0.isLetter || $0.isNumber || $0 == "_" }))
            } else if first.isNumber {
                tokens.append(SQLToken(kind: .number, text: take { $0.isNumber || $0 == "." }))
            } else {
                let pair = ["<=", ">=", "<>", "!=", "||", "::"].first { rest.hasPrefix($0) }
                tokens.append(SQLToken(kind: .sign, text: pair ?? String(first)))
                rest = rest.dropFirst(pair?.count ?? 1)
            }
        }
        return tokens
    }
}
