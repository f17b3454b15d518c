package import JSON

/// Why a document is refused. The service's `Dialect` makes a `Fault` of it.
package struct InvalidField: Error {
    package enum Problem: Sendable, Equatable {
        /// A sentence about the value.
        case value(String)
        // The others name members of the object at `path`.
        case missing(String)
        case unknown([String])
        case readOnly(String)
        case adminOnly(String)
    }

    package let problem: Problem
    /// The names from the body down to the value.
    package var path: [String] = []
    /// Of the document as a whole.
    package var use = Coding.Use.request

    package init(_ problem: Problem) { self.problem = problem }

    /// `reason` is a sentence.
    package init(_ reason: String) { problem = .value(reason) }

    /// `expected` is such as "a UUID".
    package init(_ value: JSONValue, isNot expected: String) {
        self.init("\(value.text.prefix(100)) is not \(expected).")
    }

    /// The innermost name.
    package var field: String { String(path.last?.prefix(100) ?? (use == .query ? "query" : "body")) }

    /// The problem as a sentence.
    package var reason: String {
        switch problem {
        case .value(let reason): reason
        case .missing(let name): "'\(name)' is a required property."
        case .unknown(let names):
            "Additional properties are not allowed ('\(names.joined(separator: "', '").prefix(100))' was unexpected)."
        case .readOnly(let name): "'\(name)' is read-only."
        case .adminOnly(let name): "Only administrators can set '\(name)'."
        }
    }

    /// In the words of Nova and Cinder.
    package var fault: Fault {
        if case .adminOnly = problem { return Fault(403, reason) }
        guard path.isEmpty else { return .invalid("Invalid input for field/attribute \(field). \(reason)") }
        return .invalid("Invalid input\(use == .query ? " for query parameters" : ""): \(reason)")
    }

    /// Adds `name` to the path of what `body` throws.
    package static func within<Value>(_ name: String, _ body: () throws -> Value) rethrows -> Value {
        do { return try body() } catch var error as InvalidField {
            error.path.insert(name, at: 0)
            throw error
        }
    }
}
