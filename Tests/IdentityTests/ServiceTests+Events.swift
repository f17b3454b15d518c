import JSON
import PlatformKit
import SQL
import TestDatabases
import Testing

@testable import Identity

extension ServiceTests {
    /// Empties the outbox. Returns the types of its events, without `identity.`.
    private func takeEvents() throws -> [String] {
        let relay = TestDatabase()
        defer { withExtendedLifetime(relay) {} }
        let leases = try Leases(database: Database(path: relay.path, migrations: [Leases.migration]), node: "n")
        defer { leases.close() }
        var types: [String] = []
        try identity.outbox.deliver(leases: leases) { notification in
            types.append(String((notification["event_type"]?.string ?? "").dropFirst("identity.".count)))
            return true
        }
        return types
    }

    @Test func everyKindOfChangeLeavesItsEventInTheOutbox() async throws {
        let admin = try await token("admin", "secret")
        let project = try await make("project", "projects", ["name": "p"], token: admin)
        let user = try await make("user", "users", ["name": "u", "password": "x"], token: admin)
        let group = try await make("group", "groups", ["name": "g"], token: admin)
        let role = try await make("role", "roles", ["name": "r"], token: admin)
        let implied = try await make("role", "roles", ["name": "i"], token: admin)
        let credential = try await make(
            "credential", "credentials", ["type": "cert", "blob": "b", "user_id": .string(user)], token: admin)
        let kinds = ["project", "user", "group", "role", "role", "credential"]
        #expect(try takeEvents() == kinds.map { "\($0).created" })

        let grant = "projects/\(project)/users/\(user)/roles/\(role)"
        let changes: [(method: String, path: String, body: JSONValue?, event: String)] = [
            ("PUT", grant, nil, "role_assignment.created"),
            ("DELETE", grant, nil, "role_assignment.deleted"),
            ("PUT", "groups/\(group)/users/\(user)", nil, "group.updated"),
            ("DELETE", "groups/\(group)/users/\(user)", nil, "group.updated"),
            ("PUT", "roles/\(role)/implies/\(implied)", nil, "role.updated"),
            ("DELETE", "roles/\(role)/implies/\(implied)", nil, "role.updated"),
            ("PUT", "projects/\(project)/tags", ["tags": ["a"]], "project.updated"),
            ("PUT", "projects/\(project)/tags/b", nil, "project.updated"),
            ("DELETE", "projects/\(project)/tags/b", nil, "project.updated"),
            ("DELETE", "projects/\(project)/tags", nil, "project.updated"),
            ("PATCH", "credentials/\(credential)", ["credential": ["blob": "c"]], "credential.updated"),
            ("DELETE", "credentials/\(credential)", nil, "credential.deleted"),
            ("POST", "users/\(user)/credentials/OS-EC2", ["tenant_id": .string(project)], "credential.created"),
            ("POST", "users/\(user)/password", ["user": ["original_password": "x", "password": "y"]], "user.updated"),
            ("PATCH", "users/\(user)", ["user": ["name": "v"]], "user.updated"),
            ("DELETE", "users/\(user)", nil, "user.deleted"),
        ]
        for change in changes {
            let response = try await ask(change.method, "/v3/\(change.path)", token: admin, body: change.body)
            #expect(try takeEvents() == [change.event], "\(change.method) \(change.path): \(response.status)")
        }
        #expect(try await ask("DELETE", "/v3/projects/\(project)/tags/b", token: admin).status == 404)
        #expect(try takeEvents().isEmpty)
    }

    @Test func aUserIsNotDeletedWithoutTheEvent() async throws {
        let admin = try await token("admin", "secret")
        let path = "/v3/users/\(try await make("user", "users", ["name": "u"], token: admin))"
        try identity.database.write { try $0.run("DROP TABLE \(AddedOutbox.table)") }
        #expect(try await ask("DELETE", path, token: admin).status == 500)
        #expect(try await ask("GET", path, token: admin).status == 200)
    }
}
