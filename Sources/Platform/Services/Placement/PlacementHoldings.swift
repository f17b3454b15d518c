import PlatformKit
import SQL

extension ProjectHoldings {
    /// The allocations in a project's name that its servers have not taken with them.
    static func allocations(in database: Database) -> ProjectHoldings {
        @Sendable func consumers(of project: String) throws -> [String] {
            try database.read { try $0.rows("SELECT id FROM consumer WHERE project_id = ?", [.text(project)]) }
                .compactMap { $0.text("id") }
        }
        @Sendable func list(_ project: String) throws -> [ProjectResource] {
            var resource = ProjectResource(kind: "settings", id: "placement")
            resource.isSetting = true
            return try consumers(of: project).isEmpty ? [] : [resource]
        }
        let kind = Kind("settings", .last, list: list, owners: { [] }) { _, purge in
            for id in try consumers(of: purge.project) { try purge.send("DELETE", to: "placement", "allocations", id) }
        }
        return ProjectHoldings([kind])
    }
}
