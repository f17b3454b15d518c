import PlatformKit
import Ring
import Testing

extension ServiceTests {
    @Test func whatWasLentIsPassedOnAndNeverMore() async throws {
        let admin = try await token("admin", "secret")
        let project = try await make("project", "projects", ["name": "lent"], token: admin)
        var people: [String] = []
        for name in ["a", "b", "c", "d"] {
            people.append(try await make("user", "users", ["name": .string(name), "password": "x"], token: admin))
        }
        let roles = try await ask("GET", "/v3/roles", token: admin).body?["roles"]?.array ?? []
        for name in ["member", "manager"] {
            let role = try #require(roles.first { $0["name"]?.string == name }?["id"]?.string)
            let grant = "/v3/projects/\(project)/users/\(people[0])/roles/\(role)"
            #expect(try await ask("PUT", grant, token: admin).status == 204)
        }

        func lend(
            _ trustor: Int, _ trustee: Int, with token: String, _ more: [JSONMember] = []
        ) async throws -> (status: UInt16, trust: JSONValue) {
            let trust: JSONValue = [
                "trustor_user_id": .string(people[trustor]), "trustee_user_id": .string(people[trustee]),
                "project_id": .string(project), "impersonation": false, "roles": [["name": "member"]],
                "allow_redelegation": true,
            ]
            let answer = try await ask("POST", "/v3/OS-TRUST/trusts", token: token, body: ["trust": trust.with(more)])
            return (answer.status, answer.body?["trust"] ?? .null)
        }
        func borrow(_ user: String, by trust: JSONValue) async throws -> String {
            let scope: JSONValue = ["OS-TRUST:trust": ["id": trust["id"] ?? .null]]
            return try await token(user, "x", scope: scope)
        }

        let own = try await token("a", "x", scope: ["project": ["id": .string(project)]])
        #expect(try await lend(0, 1, with: own, [JSONMember("redelegation_count", 4)]).status == 403)
        #expect(try await lend(0, 1, with: own, [JSONMember("remaining_uses", 4)]).status == 400)
        let first = try await lend(0, 1, with: own, [JSONMember("expires_at", "2100-01-01T00:00:00.000000Z")]).trust
        #expect(first["redelegation_count"] == 3)
        let ofB = try await borrow("b", by: first)
        for (more, status) in [
            ([JSONMember("roles", [["name": "manager"]])], 403), ([JSONMember("impersonation", true)], 403),
            ([JSONMember("expires_at", "2100-01-02T00:00:00.000000Z")], 403), ([JSONMember("remaining_uses", 1)], 403),
            ([JSONMember("redelegation_count", 1)], 403), ([JSONMember("project_id", "other")], 403),
        ] as [([JSONMember], UInt16)] {
            #expect(try await lend(1, 2, with: ofB, more).status == status, "\(more)")
        }
        let second = try await lend(1, 2, with: ofB).trust
        #expect(second["redelegation_count"] == 2)
        #expect(second["redelegated_trust_id"] == first["id"])
        #expect(second["expires_at"] == first["expires_at"])
        // The roles are still those of the first trustor.
        let ofC = try await borrow("c", by: second)
        #expect(try await ask("GET", "/v3/auth/catalog", token: ofC).status == 200)
        let last = try await lend(2, 3, with: ofC, [JSONMember("allow_redelegation", false)]).trust
        #expect(last["redelegation_count"] == 0)
        let ofD = try await borrow("d", by: last)
        #expect(try await lend(3, 0, with: ofD).status == 403)
        // Each link counts.
        let locked: JSONValue = ["user": ["enabled": false]]
        #expect(try await ask("PATCH", "/v3/users/\(people[1])", token: admin, body: locked).status == 200)
        #expect(try await ask("GET", "/v3/auth/catalog", token: ofD).status == 401)
        let path = "/v3/OS-TRUST/trusts/"
        #expect(try await ask("DELETE", path + (first["id"]?.string ?? ""), token: admin).status == 204)
        #expect(try await ask("GET", path + (last["id"]?.string ?? ""), token: admin).status == 404)
    }
}
