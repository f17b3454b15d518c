import JSON
import PlatformKit
import SQL

/// Which services there are, and where.
enum Catalog {
    /// Where the services of this installation are.
    static let ownRegion = "RegionOne"

    /// The part of a token that tells its owner. What is for projects is left out where the token is for none.
    static func document(
        for caller: Caller, _ call: Call, _ local: LocalEndpoints, _ rows: SQLConnection
    ) throws -> JSONValue {
        let host = LocalEndpoints.clientHost(of: call)
        let shown = try caller.project.flatMap { try EndpointFilter.shown(to: $0.id, rows) }
        let services = try rows.rows("SELECT id, type, name FROM service WHERE enabled = 1 ORDER BY type, id")
        let endpoints = Dictionary(
            grouping: try rows.rows("SELECT * FROM endpoint WHERE enabled = 1 ORDER BY interface, id").filter { row in
                shown?.contains(row.text("id") ?? "") ?? true
            }
        ) { $0.text("service_id") ?? "" }
        return .array(
            services.map { service in
                let id = service.text("id") ?? ""
                return [
                    "id": .string(id), "type": JSONValue(service.text("type")),
                    "name": .string(service.text("name") ?? ""),
                    "endpoints": .array(
                        (endpoints[id] ?? []).compactMap { endpoint($0, local.url(of: $0, clientHost: host), for: caller) }),
                ]
            })
    }

    /// Where a service is; `nil`: there is none.
    static func url(
        of type: String, _ interface: String, in region: String, _ local: LocalEndpoints, _ rows: SQLConnection
    ) throws -> String? {
        try rows.row(
            """
            SELECT endpoint.* FROM endpoint JOIN service ON service.id = endpoint.service_id
            WHERE service.type = ? AND interface = ? AND region_id = ? AND service.enabled = 1 AND endpoint.enabled = 1
            ORDER BY endpoint.id
            """,
            [.text(type), .text(interface), .text(region)]
        ).flatMap { local.url(of: $0) }
    }

    private static func endpoint(_ row: SQLRow, _ template: String?, for caller: Caller) -> JSONValue? {
        guard let url = expand(template ?? "", for: caller) else { return nil }
        let region = JSONValue(row.text("region_id"))
        return [
            "id": JSONValue(row.text("id")), "interface": JSONValue(row.text("interface")), "region": region,
            "region_id": region, "url": .string(url),
        ]
    }

    /// `http://host/v1/AUTH_%(project_id)s`; `nil` where the token does not tell what it needs.
    static func expand(_ url: String, for caller: Caller) -> String? {
        var rest = url[...]
        var expanded = ""
        while let start = rest.firstIndex(where: { $0 == "%" || $0 == "$" }) {
            expanded += rest[..<start]
            rest = rest[start...]
            guard rest.dropFirst().first == "(", let end = rest.firstIndex(of: ")"), rest[end...].hasPrefix(")s") else {
                expanded.append(rest.removeFirst())
                continue
            }
            let name = rest[rest.index(start, offsetBy: 2)..<end]
            switch name {
            case "project_id", "tenant_id":
                guard let project = caller.project else { return nil }
                expanded += project.id
            case "user_id": expanded += caller.user.id
            default: return nil
            }
            rest = rest[rest.index(end, offsetBy: 2)...]
        }
        return expanded + rest
    }
}

extension Resources {
    /// The endpoints of the catalog, as the API manages them.
    static func endpoints(in database: Database) -> Resources {
        var endpoints = Resources(kind: .endpoint, database: database)
        endpoints.amend = { columns, call, rows in
            // Older clients call it so, and expect it to be made.
            guard columns["region_id"]?.text == nil, let region = call.body["endpoint"]?[nonEmpty: "region"]?.string
            else { return }
            try rows.run(
                "INSERT OR IGNORE INTO region (id, description, extra) VALUES (?, '', '{}')", [.text(region)])
            columns["region_id"] = .text(region)
        }
        endpoints.details = { [JSONMember("region", JSONValue($0.text("region_id")))] }
        return endpoints
    }
}
