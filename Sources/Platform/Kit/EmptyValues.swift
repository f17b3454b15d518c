package import JSON

// Many clients send an empty string for an optional value that is not set.

extension JSONValue {
    /// The member with this name, unless it is `null` or an empty string.
    package subscript(nonEmpty name: String) -> JSONValue? {
        self[name].flatMap { $0 == .null || $0 == .string("") ? Optional<JSONValue>.none : .some($0) }
    }
}

extension Call {
    /// The same call without those of the named query parameters that have no value.
    ///
    /// Not for filters by name or ID: a script whose variable is empty must find nothing, rather than everything.
    package func ignoringEmpty(_ names: Set<String>) -> Call {
        with(query: query.filter { !($0.value.isEmpty && names.contains($0.name)) })
    }
}
