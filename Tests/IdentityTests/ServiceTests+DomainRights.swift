import PlatformKit
import Ring
import Testing

extension ServiceTests {
    /// A domain with a manager, and what he may have to do with.
    private struct Acme {
        var domain = ""
        var boss = ""
        var admin = ""
        var roles: [String: String] = [:]
    }

    private func found() async throws -> Acme {
        var acme = Acme()
        acme.admin = try await token("admin", "secret")
        acme.domain = try await make("domain", "domains", ["name": "acme"], token: acme.admin)
        for role in try await ask("GET", "/v3/roles", token: acme.admin).body?["roles"]?.array ?? [] {
            acme.roles[role["name"]?.string ?? ""] = role["id"]?.string
        }
        let boss = try await make(
            "user", "users", ["name": "boss", "password": "x", "domain_id": .string(acme.domain)], token: acme.admin)
        let grant = "/v3/domains/\(acme.domain)/users/\(boss)/roles/\(acme.roles["manager"] ?? "")"
        #expect(try await ask("PUT", grant, token: acme.admin).status == 204)
        let identity: JSONValue = [
            "methods": ["password"], "password": ["user": ["id": .string(boss), "password": "x"]],
        ]
        let scope: JSONValue = ["domain": ["id": .string(acme.domain)]]
        let answer = try await ask("POST", "/v3/auth/tokens", body: ["auth": ["identity": identity, "scope": scope]])
        acme.boss = try #require(answer.headers["X-Subject-Token"], "\(answer)")
        return acme
    }

    @Test func managersLookAfterTheirDomain() async throws {
        let acme = try await found()
        // What they make is in it.
        let eve: JSONValue = ["name": "eve", "password": "x", "domain_id": .string(acme.domain)]
        let user = try await make("user", "users", eve, token: acme.boss)
        let group = try await make("group", "groups", ["name": "staff"], token: acme.boss)
        let project = try await make("project", "projects", ["name": "web"], token: acme.boss)
        _ = try await make("project", "projects", ["name": "below", "parent_id": .string(project)], token: acme.boss)
        for (kind, count) in [("users", 2), ("groups", 1), ("projects", 2), ("domains", 1), ("role_assignments", 1)] {
            let answer = try await ask("GET", "/v3/\(kind)", token: acme.boss)
            #expect(answer.body?[kind]?.array?.count == count, "\(kind): \(answer)")
        }
        let member = acme.roles["member"] ?? ""
        for (method, path, body) in [
            ("PUT", "/v3/groups/\(group)/users/\(user)", nil), ("GET", "/v3/groups/\(group)/users", nil),
            ("PUT", "/v3/projects/\(project)/groups/\(group)/roles/\(member)", nil),
            ("PUT", "/v3/domains/\(acme.domain)/users/\(user)/roles/\(member)", nil),
            ("GET", "/v3/projects/\(project)/users/\(user)/roles", nil), ("GET", "/v3/roles/\(member)", nil),
            ("PUT", "/v3/projects/\(project)/tags/blue", nil),
            ("PATCH", "/v3/users/\(user)", ["user": ["password": "y"]]),
            ("DELETE", "/v3/projects/\(project)/groups/\(group)/roles/\(member)", nil),
            ("DELETE", "/v3/users/\(user)", nil), ("DELETE", "/v3/groups/\(group)", nil),
        ] as [(String, String, JSONValue?)] {
            let status = try await ask(method, path, token: acme.boss, body: body).status
            #expect(200..<300 ~= status, "\(method) \(path): \(status)")
        }
    }

    @Test func managersHaveNoRightsElsewhere() async throws {
        let acme = try await found()
        let (domain, admin) = (acme.domain, acme.roles["admin"] ?? "")
        let eve = try await make("user", "users", ["name": "eve", "domain_id": .string(domain)], token: acme.boss)
        let other = try await make("user", "users", ["name": "other", "domain_id": "default"], token: acme.admin)
        let project = try await make("project", "projects", ["name": "web"], token: acme.boss)
        // Somebody who may do everything, and a group that makes everybody so.
        let root = try await make("user", "users", ["name": "root", "domain_id": .string(domain)], token: acme.admin)
        let roots = try await make(
            "group", "groups", ["name": "roots", "domain_id": .string(domain)], token: acme.admin)
        for actor in ["users/\(root)", "groups/\(roots)"] {
            #expect(try await ask("PUT", "/v3/projects/admin/\(actor)/roles/\(admin)", token: acme.admin).status == 204)
        }
        // And one who may look at everything.
        let auditor = try await make(
            "user", "users", ["name": "auditor", "domain_id": .string(domain)], token: acme.admin)
        let look = "/v3/system/users/\(auditor)/roles/\(acme.roles["reader"] ?? "")"
        #expect(try await ask("PUT", look, token: acme.admin).status == 204)
        let member = acme.roles["member"] ?? ""
        for (method, path, body) in [
            ("PATCH", "/v3/users/\(auditor)", ["user": ["password": "x"]]),
            ("POST", "/v3/users", ["user": ["name": "x", "domain_id": "default"]]),
            ("POST", "/v3/users", ["user": ["name": "x"]]),
            ("POST", "/v3/users", ["user": ["name": "x", "domain_id": .string(domain), "federated": []]]),
            ("POST", "/v3/projects", ["project": ["name": "x", "is_domain": true]]),
            ("POST", "/v3/projects", ["project": ["name": "x", "domain_id": "default"]]),
            ("POST", "/v3/domains", ["domain": ["name": "x"]]), ("POST", "/v3/roles", ["role": ["name": "x"]]),
            ("PATCH", "/v3/domains/\(domain)", ["domain": ["enabled": false]]),
            ("PATCH", "/v3/projects/\(domain)", ["project": ["enabled": false]]),
            ("PATCH", "/v3/users/\(other)", ["user": ["password": "x"]]), ("GET", "/v3/users/\(other)", nil),
            ("PATCH", "/v3/users/\(root)", ["user": ["password": "x"]]), ("DELETE", "/v3/users/\(root)", nil),
            ("PUT", "/v3/groups/\(roots)/users/\(eve)", nil), ("GET", "/v3/projects/admin", nil),
            ("PUT", "/v3/projects/\(project)/users/\(eve)/roles/\(admin)", nil),
            ("PUT", "/v3/projects/admin/users/\(eve)/roles/\(member)", nil),
            ("PUT", "/v3/projects/\(project)/users/\(other)/roles/\(member)", nil),
            ("PUT", "/v3/system/users/\(eve)/roles/\(member)", nil), ("GET", "/v3/roles/\(admin)", nil),
        ] as [(String, String, JSONValue?)] {
            let status = try await ask(method, path, token: acme.boss, body: body).status
            #expect(status == 403, "\(method) \(path): \(status)")
        }
        let users = try await ask("GET", "/v3/users?domain_id=default", token: acme.boss)
        #expect(users.body?["users"]?.array?.isEmpty == true)
    }
}
