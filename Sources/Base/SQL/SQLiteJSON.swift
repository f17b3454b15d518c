internal import CSQLite
import JSON

/// The conditions on JSON text that `Database` offers, for SQLite. They follow PostgreSQL's `@>` and `?`.
enum SQLiteJSON {
    private static let maxDepth = 128

    static func register(with handle: OpaquePointer) {
        let flags = SQLITE_UTF8 | SQLITE_DETERMINISTIC
        sqlite3_create_function(handle, "json_contains", 2, flags, nil, { SQLiteJSON.contains($0, $2) }, nil, nil)
        sqlite3_create_function(handle, "json_has", 2, flags, nil, { SQLiteJSON.has($0, $2) }, nil, nil)
    }

    private typealias Arguments = UnsafeMutablePointer<OpaquePointer?>?

    private static func contains(_ context: OpaquePointer?, _ arguments: Arguments) {
        answer(context, arguments) { document, text in
            let part = try JSONValue(parsing: text, depthLimit: maxDepth)
            if case .array(let elements) = document, part.array == nil {
                if case .object = part { return false }
                return elements.contains { $0.contains(part) }
            }
            return document.contains(part)
        }
    }

    private static func has(_ context: OpaquePointer?, _ arguments: Arguments) {
        answer(context, arguments) { document, name in
            if case .object(let members) = document { return members.contains { $0.name.utf8.elementsEqual(name) } }
            return (document.array ?? [document]).contains { $0.string?.utf8.elementsEqual(name) == true }
        }
    }

    /// The result is NULL if either argument is.
    private static func answer(
        _ context: OpaquePointer?, _ arguments: Arguments, _ test: (JSONValue, [UInt8]) throws -> Bool
    ) {
        guard let document = bytes(arguments?[0]), let other = bytes(arguments?[1]) else { return }
        do {
            sqlite3_result_int(context, try test(JSONValue(parsing: document, depthLimit: maxDepth), other) ? 1 : 0)
        } catch {
            sqlite3_result_error(context, "malformed JSON", -1)
        }
    }

    private static func bytes(_ value: OpaquePointer?) -> [UInt8]? {
        sqlite3_value_text(value).map { Array(UnsafeBufferPointer(start: $0, count: Int(sqlite3_value_bytes(value)))) }
    }
}

extension JSONValue {
    fileprivate func contains(_ part: JSONValue) -> Bool {
        switch (self, part) {
        case (.object, .object(let wanted)): wanted.allSatisfy { self[$0.name]?.contains($0.value) == true }
        case (.array(let all), .array(let wanted)): wanted.allSatisfy { one in all.contains { $0.contains(one) } }
        case (.string(let text), .string(let wanted)): text.utf8.elementsEqual(wanted.utf8)
        case (.integer, .number), (.number, .integer): double == part.double
        default: self == part
        }
    }
}
