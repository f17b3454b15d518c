import JSON
import PlatformKit
import SQL

/// Which policy document is for which endpoint: that of the endpoint itself, of its service in its region (or one above it), or of its service.
struct EndpointPolicies: Sendable {
    let database: Database

    /// What a policy is for. An empty text stands for none.
    private struct Target {
        var endpoint = ""
        var service = ""
        var region = ""

        static let condition =
            "coalesce(endpoint_id, '') = ? AND coalesce(service_id, '') = ? AND coalesce(region_id, '') = ?"

        var values: [SQLValue] { [.text(endpoint), .text(service), .text(region)] }
    }

    var routes: [Route] {
        let policy = "/v3/policies/{policy}/OS-ENDPOINT-POLICY"
        let targets = [
            "\(policy)/endpoints/{endpoint}", "\(policy)/services/{service}",
            "\(policy)/services/{service}/regions/{region}",
        ]
        return targets.flatMap { path in
            [
                Route("PUT", path, Rule("identity:create_policy_association_for_endpoint"), add),
                Route("GET", path, Rule("identity:check_policy_association_for_endpoint"), check),
                Route("DELETE", path, Rule("identity:delete_policy_association_for_endpoint"), remove),
            ]
        } + [
            Route("GET", "\(policy)/endpoints", Rule("identity:list_endpoints_for_policy"), listEndpoints),
            Route(
                "GET", "/v3/endpoints/{endpoint}/OS-ENDPOINT-POLICY/policy", Rule("identity:get_policy_for_endpoint"),
                showPolicy),
        ]
    }

    /// Throws for things that are not there.
    private func expect(_ call: Call, _ rows: SQLConnection) throws -> Target {
        for kind in [Kind.policy, .endpoint, .service, .region] where !call[kind.singular].isEmpty {
            _ = try Resources(kind: kind, database: database).find(call[kind.singular], rows)
        }
        return Target(endpoint: call["endpoint"], service: call["service"], region: call["region"])
    }

    private func add(_ call: Call) throws -> Reply {
        try database.write { rows in
            let target = try expect(call, rows)
            // One for each.
            try rows.run("DELETE FROM policy_association WHERE \(Target.condition)", target.values)
            try rows.run(
                "INSERT INTO policy_association (policy_id, endpoint_id, service_id, region_id) VALUES (?, ?, ?, ?)",
                [.text(call["policy"])] + target.values.map { $0 == "" ? .null : $0 })
            return .done
        }
    }

    private func check(_ call: Call) throws -> Reply {
        try database.read { rows in
            let target = try expect(call, rows)
            let row = try rows.row(
                "SELECT 1 FROM policy_association WHERE policy_id = ? AND \(Target.condition)",
                [.text(call["policy"])] + target.values)
            guard row != nil else { throw Fault.missing("policy association", call["policy"]) }
            return .done
        }
    }

    private func remove(_ call: Call) throws -> Reply {
        try database.write { rows in
            let target = try expect(call, rows)
            try rows.run(
                "DELETE FROM policy_association WHERE policy_id = ? AND \(Target.condition)",
                [.text(call["policy"])] + target.values)
            return .done
        }
    }

    private func listEndpoints(_ call: Call) throws -> Reply {
        _ = try database.read { try expect(call, $0) }
        return try Resources(kind: .endpoint, database: database).list(
            call,
            where: """
                id IN (
                    WITH RECURSIVE target(endpoint_id, service_id, region_id) AS (
                        SELECT endpoint_id, service_id, region_id FROM policy_association WHERE policy_id = ?
                        UNION SELECT NULL, target.service_id, region.id FROM region
                            JOIN target ON region.parent_region_id = target.region_id)
                    SELECT endpoint.id FROM endpoint JOIN target ON endpoint.id = target.endpoint_id
                        OR endpoint.service_id = target.service_id
                            AND (target.region_id IS NULL OR endpoint.region_id = target.region_id))
                """, [.text(call["policy"])])
    }

    private func showPolicy(_ call: Call) throws -> Reply {
        try database.read { rows in
            let endpoint = try Resources(kind: .endpoint, database: database).find(call["endpoint"], rows)
            let service = endpoint.text("service_id") ?? ""
            var targets = [Target(endpoint: call["endpoint"])]
            let regions = try rows.rows(
                """
                WITH RECURSIVE above(id, distance) AS (
                    SELECT id, 0 FROM region WHERE id = ?
                    UNION SELECT parent_region_id, distance + 1 FROM region JOIN above ON region.id = above.id
                        WHERE parent_region_id IS NOT NULL AND distance < \(Self.deepest))
                SELECT id FROM above ORDER BY distance
                """, [.text(endpoint.text("region_id") ?? "")])
            targets += regions.compactMap { $0.text("id") }.map { Target(service: service, region: $0) }
            targets.append(Target(service: service))
            for target in targets {
                let row = try rows.row(
                    "SELECT policy_id FROM policy_association WHERE \(Target.condition)", target.values)
                guard let id = row?.text("policy_id") else { continue }
                let policies = Resources(kind: .policy, database: database)
                return Reply(200, ["policy": policies.view(try policies.find(id, rows), call)])
            }
            throw Fault(404, "No policy is associated with endpoint \(call["endpoint"]).")
        }
    }

    /// Regions above each other that are looked at.
    private static let deepest = 100
}
