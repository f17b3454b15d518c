/// Where a node that runs the OpenStack services keeps their tables.
package enum CloudDatabase: Equatable, Sendable {
    /// Files of that node, which no other node can share.
    case sqlite
    /// A PostgreSQL database, by the random ID stored in it. Nodes may reach it through different URLs.
    case postgreSQL(id: String)

    /// The form in the cluster map.
    package var text: String {
        switch self {
        case .sqlite: "sqlite"
        case .postgreSQL(let id): "postgresql:\(id)"
        }
    }

    package init?(text: String) {
        let id = String(text.dropFirst("postgresql:".count))
        if text == "sqlite" {
            self = .sqlite
        } else if text.hasPrefix("postgresql:"), MapNode.isName(id) {
            self = .postgreSQL(id: id)
        } else {
            return nil
        }
    }
}

extension ClusterMap {
    /// The nodes other than `id` that run the OpenStack services.
    package func cloudNodes(except id: String) -> [MapNode] { nodes.filter { $0.id != id && $0.cloudDatabase != nil } }

    /// A node whose services would be a separate cloud from those of node `id` on `database`.
    ///
    /// `nil` if no other node runs the services, or if one shares the database.
    package func cloudConflict(for id: String, on database: CloudDatabase) -> MapNode? {
        let others = cloudNodes(except: id)
        return database != .sqlite && others.contains { $0.cloudDatabase == database } ? nil : others.first
    }

    mutating func setCloudDatabase(_ database: CloudDatabase?, of id: String, force: Bool) throws(MapRefusal) {
        guard let index = nodes.firstIndex(where: { $0.id == id }) else {
            throw MapRefusal("this node is not in the cluster any more")
        }
        if let database, !force, let other = cloudConflict(for: id, on: database) {
            throw MapRefusal("node \(other.name) runs the OpenStack services on another database")
        }
        nodes[index].cloudDatabase = database
    }
}
