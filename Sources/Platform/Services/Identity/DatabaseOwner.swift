import Glibc
import SQL

/// Records which cluster a PostgreSQL database belongs to. Image data and token keys make sense in that cluster only.
package struct DatabaseOwner: Sendable {
    /// The database cannot be used by this node.
    package struct Refusal: Error, CustomStringConvertible {
        package let description: String
    }

    static let migration = """
        -- At most one row, and only on PostgreSQL.
        CREATE TABLE database_owner (
            cluster_id TEXT PRIMARY KEY, database_id TEXT NOT NULL,
            -- The node whose URLs the endpoint table holds.
            catalog_node TEXT NOT NULL);
        """

    private let cluster: String
    private let node: String
    private let members: Set<String>

    /// - Parameter members: the IDs of the cluster's nodes.
    package init(cluster: String, node: String, members: Set<String>) {
        self.cluster = cluster
        self.node = node
        self.members = members
    }

    /// Claims an unowned database for the cluster, and returns its ID. Throws `Refusal` if it is another cluster's.
    ///
    /// A database that an earlier release filled names no owner. Only a node that has used it may claim it.
    ///
    /// - Parameters:
    ///   - hasUsedServer: whether this node's last start was on PostgreSQL.
    ///   - file: this node's SQLite database, which may have been imported into the server.
    func claim(_ database: Database, hasUsedServer: Bool, file: String) throws -> String {
        let newID = try Resources.makeID()
        return try database.write { rows in
            if let owner = try rows.row("SELECT * FROM database_owner") {
                guard owner.text("cluster_id") == cluster else {
                    throw Refusal(
                        description: "the database belongs to another cluster (\(owner.text("cluster_id") ?? "")). "
                            + "Join that cluster with `ringfort join`, or name another database")
                }
                if !members.contains(owner.text("catalog_node") ?? "") {
                    try rows.run("UPDATE database_owner SET catalog_node = ?", [.text(node)])
                }
                return owner.text("database_id") ?? ""
            }
            let roles = Set(try rows.rows("SELECT id FROM role").compactMap { $0.text("id") })
            guard try roles.isEmpty || hasUsedServer || !roles.isDisjoint(with: Self.roles(inFile: file)) else {
                throw Refusal(
                    description: "the database was filled by an earlier release on another node. "
                        + "Upgrade and start that node first, so that its keys reach the other nodes")
            }
            try rows.run("INSERT INTO database_owner VALUES (?, ?, ?)", [.text(cluster), .text(newID), .text(node)])
            return newID
        }
    }

    /// Role IDs are random, so a shared one shows that the server's rows came from the file.
    private static func roles(inFile path: String) throws -> [String] {
        guard access(path, F_OK) == 0 else { return [] }
        return try Database(path: path, migrations: Schema.migrations).read { rows in
            try rows.rows("SELECT id FROM role").compactMap { $0.text("id") }
        }
    }

    /// Whether a start of `node` updates the URLs in the endpoint table.
    static func catalogFollows(_ node: String?, _ rows: SQLConnection) throws -> Bool {
        try rows.row("SELECT catalog_node FROM database_owner").map { $0.text("catalog_node") == node } ?? true
    }
}
