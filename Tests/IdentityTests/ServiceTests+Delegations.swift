import PlatformKit
import Ring
import SQL
import Testing

@testable import Identity

extension ServiceTests {
    /// An application credential and a trust with the same roles.
    struct Delegated {
        let credential: JSONValue
        let trust: JSONValue
    }

    /// Gives roles to a program, and lends them to the administrator.
    func delegate(_ roles: [String], with own: String) async throws -> Delegated {
        let facts = try await ask("GET", "/v3/auth/tokens", token: own, headers: ["X-Subject-Token: \(own)"])
        let (user, project) = (facts.body?["token"]?["user"]?["id"], facts.body?["token"]?["project"]?["id"])
        let named = JSONValue.array(roles.map { ["name": .string($0)] })
        let credential: JSONValue = ["name": .string(roles.joined()), "roles": named, "secret": "x"]
        let id = try await make(
            "application_credential", "users/\(user?.string ?? "")/application_credentials", credential, token: own)
        let admin = try identity.database.read { try $0.row("SELECT id FROM user WHERE name = 'admin'")?.text("id") }
        let trust: JSONValue = [
            "trustor_user_id": user ?? .null, "trustee_user_id": JSONValue(admin), "project_id": project ?? .null,
            "impersonation": false, "roles": named,
        ]
        return Delegated(
            credential: ["id": .string(id), "secret": "x"],
            trust: ["id": .string(try await make("trust", "OS-TRUST/trusts", trust, token: own))])
    }

    /// Whether the credential makes a token, and whether the trust does.
    func opens(_ delegated: Delegated, _ admin: String) async throws -> [Bool] {
        let requests: [JSONValue] = [
            ["identity": ["methods": ["application_credential"], "application_credential": delegated.credential]],
            [
                "identity": ["methods": ["token"], "token": ["id": .string(admin)]],
                "scope": ["OS-TRUST:trust": delegated.trust],
            ],
        ]
        var answers: [Bool] = []
        for auth in requests {
            answers.append(try await ask("POST", "/v3/auth/tokens", body: ["auth": auth]).status == 201)
        }
        return answers
    }

    @Test(arguments: ["grant", "rule", "implying role", "role"])
    func whatWasDelegatedDoesNotComeBackWithItsRole(lost: String) async throws {
        let admin = try await token("admin", "secret")
        let user = try await make("user", "users", ["name": "u", "password": "x"], token: admin)
        var roles: [String] = []
        for name in ["pilot", "steward", "guest"] {
            roles.append(try await make("role", "roles", ["name": .string(name)], token: admin))
        }
        let grants = roles.map { "/v3/projects/admin/users/\(user)/roles/\($0)" }
        let rule = "/v3/roles/\(roles[0])/implies/\(roles[1])"
        for path in [grants[0], grants[2], rule] { #expect(try await ask("PUT", path, token: admin).status < 300) }
        let own = try await token("u", "x", scope: ["project": ["id": "admin"]])
        let (doomed, kept) = (
            try await delegate(["steward", "guest"], with: own), try await delegate(["guest"], with: own)
        )
        try identity.database.write { rows in
            try rows.run("INSERT INTO consumer (id, secret, extra) VALUES ('c', '', '{}')")
            try rows.run("INSERT INTO oauth_token VALUES ('t', '', 'c', 'admin', ?, '', 1, 9000000000)", [.text(user)])
            try rows.run("INSERT INTO oauth_token_role VALUES ('t', ?)", [.text(roles[1])])
        }
        let access = "/v3/users/\(user)/OS-OAUTH1/access_tokens/t"
        #expect(try await ask("GET", access, token: admin).status == 200)
        #expect(try await opens(doomed, admin) == [true, true])

        let paths = [
            "grant": grants[0], "rule": rule, "implying role": "/v3/roles/\(roles[0])", "role": "/v3/roles/\(roles[1])",
        ]
        #expect(try await ask("DELETE", paths[lost] ?? "", token: admin).status == 204)
        #expect(try await ask("GET", access, token: admin).status == 404)
        if lost != "role" { #expect(try await ask("PUT", grants[1], token: admin).status == 204) }
        #expect(try await opens(doomed, admin) == [false, false])
        #expect(try await opens(kept, admin) == [true, true])
    }
}
