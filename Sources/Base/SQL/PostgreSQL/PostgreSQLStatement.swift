/// A statement that was written for SQLite, as PostgreSQL understands it. `Database` says what can be translated.
struct PostgreSQLStatement {
    /// What a value is. NULL has no type: it stands in the statement itself.
    enum Kind: Hashable {
        case null, integer, text, blob

        init(_ value: SQLValue) {
            self =
                switch value {
                case .null: .null
                case .integer: .integer
                case .text: .text
                case .blob: .blob
                }
        }

        var type: UInt32 {
            switch self {
            case .null: 0
            case .integer: PostgreSQLType.integer
            case .text: PostgreSQLType.text
            case .blob: PostgreSQLType.blob
            }
        }
    }

    /// What a translation has to know of the tables.
    struct Catalog {
        /// Of a table, and whether each is part of its primary key.
        let columns: (_ table: String) throws(SQLFailure) -> [(name: String, isKey: Bool)]
        /// Names of columns that may be NULL, in any table.
        let nullable: () throws(SQLFailure) -> Set<String>
    }

    /// Something in brackets, or all of it.
    private struct Level {
        /// Where it begins in `words`.
        let start: Int
        /// What stood there last of `SELECT`, `FROM` and the like.
        var clause = ""
    }

    private(set) var text = ""
    /// Which value each `$1`, `$2` is.
    private(set) var parameters: [Int] = []

    private let tokens: [SQLToken]
    private let kinds: [Kind]
    /// Whether it makes or changes a table.
    private let isDefinition: Bool
    private var words: [String] = []
    /// The innermost last.
    private var levels = [Level(start: 0)]
    /// What is to follow a token.
    private var additions: [Int: [String]] = [:]
    /// The highest number of a question mark so far.
    private var highest = 0
    /// Of the last value that was placed.
    private var lastKind = Kind.null

    /// - Parameter kinds: of the values that it is given.
    init(_ sql: String, _ kinds: [Kind], _ catalog: Catalog) throws(SQLFailure) {
        tokens = SQLToken.split(sql)
        self.kinds = kinds
        isDefinition = ["CREATE", "ALTER"].contains(tokens.first?.text)
        var index = 0
        while index < tokens.count {
            let next = try translate(index, catalog)
            for more in additions[next - 1] ?? [] { words.append(more) }
            index = next
        }
        guard highest == kinds.count else {
            throw SQLFailure(kind: .other, message: "\(kinds.count) values for \(highest) places in: \(sql)")
        }
        text = words.joined(separator: " ")
    }

    // MARK: Token by token

    /// Of functions that are there under another name.
    private static let functions = ["ifnull": "coalesce", "group_concat": "string_agg", "char": "chr"]

    /// Names that mean something to PostgreSQL (its documentation, "SQL Key Words"), and nothing to SQLite.
    private static let reserved: Set<String> = [
        "analyse", "any", "array", "asymmetric", "authorization", "binary", "both", "concurrently", "current_catalog",
        "current_role", "current_schema", "current_user", "fetch", "for", "freeze", "grant", "ilike", "lateral",
        "leading",
        "localtime", "localtimestamp", "only", "overlaps", "placing", "session_user", "similar", "some", "symmetric",
        "system_user", "tablesample", "trailing", "user", "variadic", "verbose",
    ]

    private static let clauses: Set<String> = [
        "SELECT", "FROM", "ON", "WHERE", "GROUP", "HAVING", "ORDER", "LIMIT", "VALUES", "SET",
    ]

    /// - Returns: where the next one is.
    private mutating func translate(_ index: Int, _ catalog: Catalog) throws(SQLFailure) -> Int {
        let token = tokens[index]
        switch token.kind {
        case .number, .quoted, .parameter:
            words.append(token.kind == .parameter ? place(token) : token.text)
            if isCondition(index) { words.append("<> 0") }
            if isColumnOfText(index) { words.append("COLLATE \"C\"") }
        case .sign:
            if token.text == "(" { levels.append(Level(start: words.count)) }
            if token.text == ")", levels.count > 1 { levels.removeLast() }
            words.append(token.text)
        case .word:
            if Self.clauses.contains(token.text) { levels[levels.count - 1].clause = token.text }
            return try translate(word: token.text, index, catalog)
        }
        return index + 1
    }

    /// `?` is the next value, `?2` the second one.
    private mutating func place(_ token: SQLToken) -> String {
        let number = Int(token.text.dropFirst()) ?? highest + 1
        highest = max(highest, number)
        lastKind = number <= kinds.count ? kinds[number - 1] : .null
        guard lastKind != .null else { return "NULL" }
        if !parameters.contains(number - 1) { parameters.append(number - 1) }
        return "$\((parameters.firstIndex(of: number - 1) ?? 0) + 1)"
    }

    private mutating func translate(word: String, _ index: Int, _ catalog: Catalog) throws(SQLFailure) -> Int {
        let (next, second) = (text(index + 1), text(index + 2))
        switch word {
        case "TEXT", "INTEGER", "BLOB": words.append(type(word, index))
        case "AS" where next == "BLOB" && !isDefinition:
            // PostgreSQL would look for escapes in a text that becomes bytes.
            if let start = levels.last?.start, start > 0 { words[start - 1] = "convert_to" }
            words.append(", 'UTF8'")
            return index + 2
        case "COLLATE" where next == "BINARY":
            words.append("COLLATE \"C\"")
            return index + 2
        case "IS" where !["NULL", "DISTINCT", "TRUE", "FALSE"].contains(next == "NOT" ? second : next):
            words.append(next == "NOT" ? "IS DISTINCT FROM" : "IS NOT DISTINCT FROM")
            return index + (next == "NOT" ? 2 : 1)
        case "LIKE":
            words.append("ILIKE")
            finishPattern(index + 1)
        case "json_contains", "json_has":
            // jsonb cannot hold U+0000.
            let cast = #", '\u0000', '\ufffd')::jsonb"#
            let comma = end(index + 2, before: [","])
            words.append(word == "json_has" ? "jsonb_exists(replace" : "jsonb_contains(replace")
            additions[comma - 1, default: []].append(cast)
            guard word == "json_contains" else { break }
            additions[comma, default: []].append("replace(")
            additions[end(comma + 1, before: []) - 1, default: []].append(cast)
        case "IN" where next == "(" && second == ")":
            words.append("IN (SELECT NULL WHERE false)")
            return index + 3
        case "INSERT" where next == "OR":
            words.append("INSERT")
            try settleConflicts(by: second, index, catalog)
            return index + 3
        default:
            if next == "(", let name = Self.functions[word.lowercased()] {
                words.append(name)
            } else {
                words.append(Self.reserved.contains(word) ? "\"\(word)\"" : word)
                if levels.last?.clause == "ORDER" { try sort(index, catalog) }
            }
        }
        return index + 1
    }

    private func text(_ index: Int) -> String { tokens.indices.contains(index) ? tokens[index].text : "" }

    // MARK: Parts

    /// Whether a value or a number is a condition by itself, as in `WHERE ? OR ...`. PostgreSQL has a type for that.
    private func isCondition(_ index: Int) -> Bool {
        let (last, next) = (text(index - 1), text(index + 1))
        guard ["", ")", "AND", "OR", "GROUP", "ORDER", "LIMIT", "UNION"].contains(next) else { return false }
        return switch last {
        case "WHERE", "ON", "OR", "HAVING": true
        case "AND": text(index - 3) != "BETWEEN"
        case "NOT": text(index - 2) != "IS"
        case "(": ["AND", "OR"].contains(next)
        default: false
        }
    }

    /// Whether a text is a column of an answer. It has to compare as those of tables do, with which a recursion may go on.
    private func isColumnOfText(_ index: Int) -> Bool {
        let isText = tokens[index].kind == .parameter ? lastKind == .text : tokens[index].text.hasPrefix("'")
        return isText && levels.last?.clause == "SELECT" && ["SELECT", "DISTINCT", ","].contains(text(index - 1))
            && ["", ")", ",", "AS", "FROM", "WHERE", "UNION"].contains(text(index + 1))
    }

    /// SQLite has NULL before everything else.
    private mutating func sort(_ index: Int, _ catalog: Catalog) throws(SQLFailure) {
        let direction = text(index + 1)
        let end = ["ASC", "DESC"].contains(direction) ? index + 1 : index
        guard ["BY", ",", "."].contains(text(index - 1)), ["", ")", ",", "LIMIT"].contains(text(end + 1)),
            try catalog.nullable().contains(text(index))
        else { return }
        additions[end, default: []].append(direction == "DESC" ? "NULLS LAST" : "NULLS FIRST")
    }

    /// Texts are compared byte by byte, unless the column says something else.
    private func type(_ word: String, _ index: Int) -> String {
        switch word {
        case "BLOB": return "bytea"
        case "INTEGER":
            let isNumbered = isDefinition && text(index + 1) == "PRIMARY"
            return isNumbered ? "bigint GENERATED BY DEFAULT AS IDENTITY" : "bigint"
        default:
            let column = tokens[index..<end(index, before: [","])]
            return isDefinition && !column.contains { $0.text == "COLLATE" } ? "text COLLATE \"C\"" : "text"
        }
    }

    /// Where something ends that begins at a token: at one of these words, or with the brackets that it is in.
    private func end(_ start: Int, before ends: Set<String>) -> Int {
        var depth = 0
        for index in start..<tokens.count {
            let text = tokens[index].text
            if depth == 0, ends.contains(text) || text == ")" { return index }
            if text == "(" { depth += 1 }
            if text == ")" { depth -= 1 }
        }
        return tokens.count
    }

    /// SQLite compares patterns without regard to case in ASCII, and has no escapes unless they are named. PostgreSQL can't do that with a collation that ignores case.
    private mutating func finishPattern(_ start: Int) {
        let end = end(start, before: ["AND", "OR", ",", "ORDER", "GROUP", "LIMIT", "UNION", "THEN"])
        guard start < end else { return }
        var first = start
        if tokens[start].kind == .word, text(start + 1) == "(" { first += 1 }
        if text(first) == "(" { first = self.end(first + 1, before: []) }
        additions[first, default: []].append("COLLATE \"C\"")
        if !tokens[start..<end].contains(where: { $0.text == "ESCAPE" }) {
            additions[end - 1, default: []].append("ESCAPE ''")
        }
    }

    /// `INSERT OR IGNORE` and `INSERT OR REPLACE`. The latter is about the primary key alone.
    private mutating func settleConflicts(by way: String, _ index: Int, _ catalog: Catalog) throws(SQLFailure) {
        var settlement = "ON CONFLICT DO NOTHING"
        if way == "REPLACE" {
            let columns = try catalog.columns(text(index + 4))
            let keys = columns.filter(\.isKey).map { "\"\($0.name)\"" }
            let others = columns.filter { !$0.isKey }.map { "\"\($0.name)\" = excluded.\"\($0.name)\"" }
            if !others.isEmpty {
                settlement =
                    "ON CONFLICT (\(keys.joined(separator: ", "))) DO UPDATE SET \(others.joined(separator: ", "))"
            }
        }
        additions[end(index, before: ["RETURNING"]) - 1, default: []].append(settlement)
    }

    // MARK: Scripts

    /// The statements of a migration.
    static func statements(of script: String) -> [String] {
        SQLToken.split(script).split { $0.text == ";" }.map { $0.map(\.text).joined(separator: " ") }
    }

    /// Makes what SQLite has and PostgreSQL has not, in the schema of a service: names without regard to case, and numbers that equal texts.
    ///
    /// - Parameter table: says how many migrations are done.
    static func preparation(_ table: String) -> String {
        """
        CREATE TABLE \(table) (done bigint NOT NULL);
        INSERT INTO \(table) VALUES (0);
        CREATE COLLATION nocase (provider = icu, locale = 'und-u-ks-level2', deterministic = false);
        CREATE FUNCTION iif(boolean, anycompatible, anycompatible) RETURNS anycompatible
            LANGUAGE sql IMMUTABLE AS 'SELECT CASE WHEN $1 THEN $2 ELSE $3 END';
        CREATE FUNCTION is_same(bigint, text) RETURNS boolean LANGUAGE sql IMMUTABLE AS 'SELECT $1::text = $2';
        CREATE FUNCTION is_same(text, bigint) RETURNS boolean LANGUAGE sql IMMUTABLE AS 'SELECT $1 = $2::text';
        CREATE OPERATOR = (LEFTARG = bigint, RIGHTARG = text, FUNCTION = is_same);
        CREATE OPERATOR = (LEFTARG = text, RIGHTARG = bigint, FUNCTION = is_same);
        """
    }
}
