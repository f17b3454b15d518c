import SQL

/// Translates between names and ids.
extension IdentityService {
    /// The user with this id, or up to two users with this name.
    package func userIDs(named name: String) throws -> [String] { try ids(of: name, in: "user WHERE") }

    /// The same for projects.
    package func projectIDs(named name: String) throws -> [String] {
        try ids(of: name, in: "project WHERE is_domain = 0 AND")
    }

    /// `nil` if there is no such user.
    package func name(ofUser id: String) throws -> String? {
        try database.read { try $0.row("SELECT name FROM user WHERE id = ?", [.text(id)])?.text("name") }
    }

    private func ids(of name: String, in source: String) throws -> [String] {
        try database.read { rows in
            if try rows.row("SELECT 1 FROM \(source) id = ?", [.text(name)]) != nil { return [name] }
            return try rows.rows("SELECT id FROM \(source) name = ? LIMIT 2", [.text(name)]).compactMap {
                $0.text("id")
            }
        }
    }
}
