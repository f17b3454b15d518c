import PlatformKit
import SQL

extension Context {
    /// What a project has in this service. An administrator does not see the names.
    var holdings: ProjectHoldings {
        let kinds = [("secret container", Container.table), ("secret", Secret.table)].map { name, table in
            ProjectHoldings.Kind(name, .last, in: database, table: table) { item, _, _ in
                item.name = nil
            } remove: { item, purge in
                try database.write(locking: ["project \(purge.project)"]) { rows in
                    if let key = try Secret.find(ResourceID(item.id), in: rows), key.keyUsage != nil {
                        try copies.delete(key.id)
                    }
                    try rows.run("DELETE FROM \(table) WHERE id = ?", [.text(item.id)])
                }
            }
        }
        return ProjectHoldings(kinds + [.settings(of: "key manager", in: database, [.init("quota")])])
    }
}
