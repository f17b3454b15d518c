import PlatformKit
import SQL

extension IdentityService {
    /// Where a service is reached.
    package struct Place: Sendable {
        let type: String
        let name: String
        let url: String
        let isOnEveryAddress: Bool

        /// - Parameter url: may have `%(project_id)s` in it.
        /// - Parameter isOnEveryAddress: each client gets the host that it has used in place of the one in `url`.
        package init(type: String, name: String, url: String, isOnEveryAddress: Bool = false) {
            self.isOnEveryAddress = isOnEveryAddress
            self.type = type
            self.name = name
            self.url = url
        }
    }

    /// The first project has this id, so that the store's first user and the first one here share an account.
    package static let firstProject = "admin"

    /// Makes what a new installation needs, and tells the catalog where the services are now. What is there stays.
    ///
    /// - Parameter password: of the first user, `admin`, if he has to be made.
    /// - Parameter node: the ID of this node. Of the nodes that share a database, only one updates the stored URLs.
    package func bootstrap(password: String, node: String? = nil, places: [Place]) throws {
        let isNew = try database.read { try $0.row("SELECT 1 FROM project WHERE id = 'default'") } == nil
        let hash = isNew ? try hashes.make(password) : ""
        try database.write { rows in
            // Another node may have started at the same time.
            if isNew, try rows.row("SELECT 1 FROM project WHERE id = 'default'") == nil { try found(hash, rows) }
            try repair(rows)
            let updatesURLs = try DatabaseOwner.catalogFollows(node, rows)
            for place in places { try register(place, updatesURLs: updatesURLs, rows) }
        }
    }

    private func found(_ password: String, _ rows: SQLConnection) throws {
        let project = """
            INSERT INTO project (id, name, domain_id, parent_id, is_domain, enabled, description, extra)
            VALUES (?, ?, ?, ?, ?, 1, ?, '{}')
            """
        try rows.run(project, ["default", "Default", nil, nil, 1, "The default domain"])
        try rows.run(
            project, [.text(Self.firstProject), "admin", "default", "default", 0, "Made with the installation"])
        try rows.run(project, [.text(try Resources.makeID()), "service", "default", "default", 0, "For services"])
        try rows.run(
            """
            INSERT INTO user (id, name, domain_id, enabled, default_project_id, password, extra)
            VALUES (?, 'admin', 'default', 1, ?, ?, '{}')
            """, [.text(try Resources.makeID()), .text(Self.firstProject), .text(password)])
    }

    /// Makes the roles that every installation has, as far as they are missing. The first user gets `admin` where nobody has it.
    private func repair(_ rows: SQLConnection) throws {
        var prior: SQLValue?
        for name in ["admin", "manager", "member", "reader", "service"] {
            let known = try rows.row("SELECT id FROM role WHERE name = ? AND domain_id IS NULL", [.text(name)])
            let role = SQLValue.text(try known?.text("id") ?? Resources.makeID())
            if known == nil {
                try rows.run(
                    "INSERT INTO role (id, name, immutable, extra) VALUES (?, ?, 1, '{}')", [role, .text(name)])
                // Each includes what the next one may; `service` stands beside them.
                if let prior, name != "service" {
                    try rows.run("INSERT OR IGNORE INTO implied_role VALUES (?, ?)", [prior, role])
                }
            }
            if name == "admin" { try appoint(role, rows) }
            prior = role
        }
    }

    private func appoint(_ role: SQLValue, _ rows: SQLConnection) throws {
        // The role on a domain itself does not make anybody an administrator of the cloud.
        let cloudAdmin = "SELECT 1 FROM assignment WHERE role_id = ? AND (target_kind <> 'domain' OR is_inherited = 1)"
        guard try rows.row(cloudAdmin, [role]) == nil,
            let user = try rows.row("SELECT id FROM user WHERE name = 'admin' AND domain_id = 'default'")
        else { return }
        for target in [("project", Self.firstProject), ("domain", "default"), ("system", "")] {
            try rows.run(
                """
                INSERT OR IGNORE INTO assignment (actor_kind, actor_id, target_kind, target_id, role_id)
                VALUES ('user', ?, ?, ?, ?)
                """, [user["id"], .text(target.0), .text(target.1), role])
        }
    }

    /// Enters a service the first time. From then on its endpoints follow its address, and all else is the administrators'.
    private func register(_ place: Place, updatesURLs: Bool, _ rows: SQLConnection) throws {
        let known = try rows.row("SELECT service_id FROM own_service WHERE type = ?", [.text(place.type)])
        let service = SQLValue.text(
            try known?.text("service_id") ?? earlierEntry(of: place, rows) ?? enter(place, rows))
        if known == nil { try rows.run("INSERT INTO own_service VALUES (?, ?)", [.text(place.type), service]) }
        localEndpoints.set(place, forService: service.text ?? "")
        guard updatesURLs else { return }
        try rows.run(
            """
            UPDATE endpoint SET url = CASE WHEN url = usual_url THEN ?1 ELSE url END, usual_url = ?1
            WHERE service_id = ?2 AND region_id = ?3
            """, [.text(place.url), service, .text(Catalog.ownRegion)])
    }

    /// The id of the service that a version without `own_service` has entered, under whatever name it has now.
    private func earlierEntry(of place: Place, _ rows: SQLConnection) throws -> String? {
        try rows.row(
            """
            SELECT id FROM service WHERE type = ?1 AND (name = ?2
                OR id IN (SELECT service_id FROM endpoint WHERE usual_url IS NOT NULL AND region_id = ?3))
            ORDER BY CASE WHEN name = ?2 THEN 0 ELSE 1 END, id
            """, [.text(place.type), .text(place.name), .text(Catalog.ownRegion)])?.text("id")
    }

    /// - Returns: the id of the new service.
    private func enter(_ place: Place, _ rows: SQLConnection) throws -> String {
        let (service, region) = (try Resources.makeID(), SQLValue.text(Catalog.ownRegion))
        try rows.run("INSERT OR IGNORE INTO region (id, description, extra) VALUES (?, '', '{}')", [region])
        try rows.run(
            "INSERT INTO service (id, type, name, enabled, extra) VALUES (?, ?, ?, 1, '{}')",
            [.text(service), .text(place.type), .text(place.name)])
        for interface in ["public", "internal", "admin"] {
            try rows.run(
                """
                INSERT INTO endpoint (id, service_id, region_id, interface, url, usual_url, enabled, extra)
                VALUES (?1, ?2, ?3, ?4, ?5, ?5, 1, '{}')
                """, [.text(try Resources.makeID()), .text(service), region, .text(interface), .text(place.url)])
        }
        return service
    }
}
