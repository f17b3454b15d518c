import Glibc
import PlatformKit
import Ring
import SQL
import TestDatabases
import Testing

@testable import Identity

extension ServiceTests {
    private static let place = "/v3/OS-FEDERATION"
    private static let signIn = "\(place)/identity_providers/corporate/protocols/openid/auth"

    /// An identity provider whose group `staff` is one here, which may work in the project `web`.
    private func meetProvider(_ admin: String, _ client: OpenIDClient?) async throws -> (project: String, group: String)
    {
        web.publish(try JSONValue(parsing: RecordedTokens.keys.utf8))
        let project = try await make("project", "projects", ["name": "web"], token: admin)
        let group = try await make("group", "groups", ["name": "staff"], token: admin)
        let roles = try await ask("GET", "/v3/roles?name=member", token: admin).body?["roles"]?.array
        let role = try #require(roles?.first?["id"]?.string)
        #expect(
            try await ask("PUT", "/v3/projects/\(project)/groups/\(group)/roles/\(role)", token: admin).status == 204)
        let rules: JSONValue = [
            [
                "remote": [["type": "sub"], ["type": "preferred_username"], ["type": "groups"]],
                "local": [["user": ["id": "{0}", "name": "{1}"]], ["groups": "{2}", "domain": ["id": "default"]]],
            ]
        ]
        let provider: JSONValue = ["remote_ids": [.string(SimulatedProvider.issuer)], "enabled": true]
        for (path, body) in [
            ("mappings/corporate", ["mapping": ["rules": rules]]),
            ("identity_providers/corporate", ["identity_provider": provider]),
            ("identity_providers/corporate/protocols/openid", ["protocol": ["mapping_id": "corporate"]]),
        ] as [(String, JSONValue)] {
            let answer = try await ask("PUT", "\(Self.place)/\(path)", token: admin, body: body)
            #expect(answer.status == 201, "\(answer)")
        }
        try configure(client)
        return (project, group)
    }

    private func configure(_ client: OpenIDClient?) throws {
        _ = try OpenIDClient.use(
            path: database.path, secrets: "\(directory)/secrets", provider: "corporate",
            protocol: "openid",
            now: Int64(time(nil))
        ) { $0 = client }
    }

    private func bring(
        _ token: String
    ) async throws -> (status: UInt16, headers: [String: String], body: JSONValue?) {
        try await ask("POST", Self.signIn, headers: ["Authorization: Bearer \(token)"])
    }

    private func rescope(_ token: String, _ scope: JSONValue) async throws -> (status: UInt16, token: String, JSONValue)
    {
        let identity: JSONValue = ["methods": ["token"], "token": ["id": .string(token)]]
        let answer = try await ask(
            "POST", "/v3/auth/tokens", body: ["auth": ["identity": identity, "scope": scope]])
        return (answer.status, answer.headers["X-Subject-Token"] ?? "", answer.body?["token"] ?? .null)
    }

    @Test func whoIsKnownElsewhereSignsIn() async throws {
        let admin = try await token("admin", "secret")
        let (project, group) = try await meetProvider(admin, nil)
        #expect(try await bring(RecordedTokens.rsa).status == 403)
        try configure(OpenIDClient(audience: "cloud"))
        var answers: [JSONValue] = []
        for text in [RecordedTokens.rsa, RecordedTokens.elliptic] {
            let answer = try await bring(text)
            #expect(answer.status == 201, "\(answer)")
            answers.append(answer.body?["token"] ?? .null)
        }
        let user = try #require(answers[0]["user"])
        #expect(user["id"] == answers[1]["user"]?["id"])
        #expect(user["name"] == "jane")
        #expect(user["OS-FEDERATION"]?["groups"] == [["id": .string(group)]])
        // Keys are asked for once.
        #expect(web.questions == 2)

        let unscoped = try #require(try await bring(RecordedTokens.rsa).headers["X-Subject-Token"])
        let reach = try await ask("GET", "\(Self.place)/projects", token: unscoped)
        #expect(reach.body?["projects"]?.array?.compactMap { $0["id"]?.string } == [project])
        let scoped = try await rescope(unscoped, ["project": ["id": .string(project)]])
        #expect(scoped.status == 201)
        #expect(scoped.2["roles"]?.array?.compactMap { $0["name"]?.string } == ["member", "reader"])
        #expect(scoped.2["user"]?["OS-FEDERATION"]?["identity_provider"] == ["id": "corporate"])
        #expect(try await ask("GET", "/v3/auth/catalog", token: scoped.token).status == 200)
        #expect(try await rescope(unscoped, ["project": ["id": "admin"]]).status == 401)

        let off: JSONValue = ["identity_provider": ["enabled": false]]
        #expect(
            try await ask("PATCH", "\(Self.place)/identity_providers/corporate", token: admin, body: off).status == 200)
        #expect(try await ask("GET", "/v3/auth/catalog", token: scoped.token).status == 401)
        #expect(try await bring(RecordedTokens.rsa).status == 403)
    }

    @Test(arguments: ["sign-in", "grant", "membership", "rule"])
    func whatWasDelegatedEndsWithTheGroupsOfAProvider(regained: String) async throws {
        let admin = try await token("admin", "secret")
        let (project, group) = try await meetProvider(admin, OpenIDClient(audience: "cloud"))
        let first = try await bring(RecordedTokens.rsa)
        let user = try #require(first.body?["token"]?["user"]?["id"]?.string)
        let guest = try await make("role", "roles", ["name": "guest"], token: admin)
        let grants = "/v3/projects/\(project)/users/\(user)/roles"
        #expect(try await ask("PUT", "\(grants)/\(guest)", token: admin).status == 204)
        let own = try await rescope(first.headers["X-Subject-Token"] ?? "", ["project": ["id": .string(project)]]).token
        let (doomed, kept) = (
            try await delegate(["member", "guest"], with: own), try await delegate(["guest"], with: own)
        )
        // Who comes again in time loses nothing.
        #expect(try await bring(RecordedTokens.rsa).status == 201)
        #expect(try await opens(doomed, admin) == [true, true])

        try identity.database.write { try $0.run("UPDATE expiring_membership SET until = 1") }
        #expect(try await opens(doomed, admin) == [false, false])
        let roles = try await ask("GET", "/v3/roles?name=member", token: admin).body?["roles"]?.array
        let member = try #require(roles?.first?["id"]?.string)
        let paths = [
            "grant": "\(grants)/\(member)", "membership": "/v3/groups/\(group)/users/\(user)",
            "rule": "/v3/roles/\(guest)/implies/\(member)",
        ]
        if let path = paths[regained] {
            #expect(try await ask("PUT", path, token: admin).status < 300)
        } else {
            #expect(try await bring(RecordedTokens.rsa).status == 201)
        }
        #expect(try await opens(doomed, admin) == [false, false])
        #expect(try await opens(kept, admin) == [true, true])
    }

    @Test func tokensOfProvidersAreLookedAtClosely() async throws {
        let admin = try await token("admin", "secret")
        _ = try await meetProvider(admin, OpenIDClient(audience: "cloud"))
        for text in [
            RecordedTokens.ofOthers, RecordedTokens.expired, RecordedTokens.foreign, "opaque", "",
            RecordedTokens.rsa + "A",
        ] {
            #expect(try await bring(text).status == 401, "\(text)")
        }
        #expect(try await ask("POST", Self.signIn).status == 401)
        // Opaque ones are shown to their issuer.
        try configure(OpenIDClient(audience: "cloud", id: "cloud", secret: "pa&ss"))
        web.know(
            "opaque", ["active": true, "aud": "cloud", "sub": "8", "preferred_username": "joe", "groups": "staff"])
        web.know("other", ["active": true, "aud": "other", "sub": "8", "preferred_username": "joe", "groups": "staff"])
        #expect(try await bring("opaque").body?["token"]?["user"]?["name"] == "joe")
        for text in ["other", "unknown"] { #expect(try await bring(text).status == 401) }
        // Nobody becomes somebody else by his name.
        let providers = try await ask("GET", "\(Self.place)/identity_providers", token: admin).body
        let domain = try #require(providers?["identity_providers"]?.array?.first?["domain_id"])
        _ = try await make("user", "users", ["name": "boss", "domain_id": domain], token: admin)
        web.know("boss", ["active": true, "aud": "cloud", "sub": "9", "preferred_username": "boss", "groups": "staff"])
        #expect(try await bring("boss").status == 409)
    }

    @Test func somebodyIsKnownBeforeHeComes() async throws {
        let admin = try await token("admin", "secret")
        _ = try await meetProvider(admin, OpenIDClient(audience: "cloud"))
        let links: JSONValue = [
            ["idp_id": "corporate", "protocols": [["protocol_id": "openid", "unique_id": "248289761001"]]]
        ]
        let jane = try await make("user", "users", ["name": "jane", "federated": links], token: admin)
        #expect(try await bring(RecordedTokens.rsa).body?["token"]?["user"]?["id"]?.string == jane)
        #expect(try await ask("GET", "/v3/users/\(jane)", token: admin).body?["user"]?["federated"] == links)
        let found = try await ask("GET", "/v3/users?idp_id=corporate&unique_id=248289761001", token: admin).body
        #expect(found?["users"]?.array?.compactMap { $0["id"]?.string } == [jane])
        let double: JSONValue = ["user": ["name": "other", "federated": links]]
        #expect(try await ask("POST", "/v3/users", token: admin, body: double).status == 409)
    }

    @Test func aDeadProviderIsNotAskedAllTheTime() async throws {
        let admin = try await token("admin", "secret")
        _ = try await meetProvider(admin, OpenIDClient(audience: "cloud"))
        web.end()
        for _ in 0..<3 { #expect(try await bring(RecordedTokens.rsa).status == 503) }
        #expect(web.questions == 1)
        try configure(OpenIDClient(audience: "cloud", keys: try JSONValue(parsing: RecordedTokens.keys.utf8)))
        #expect(try await bring(RecordedTokens.rsa).status == 201)
    }

    @Test func accountsGoWithWhatTheyWereMadeFor() async throws {
        let admin = try await token("admin", "secret")
        _ = try await meetProvider(admin, OpenIDClient(audience: "cloud"))
        let way = "\(Self.place)/identity_providers/corporate/protocols/openid"
        var users: Set<String> = []
        for _ in 0..<2 {
            let jane = try #require(try await bring(RecordedTokens.rsa).body?["token"]?["user"]?["id"]?.string)
            users.insert(jane)
            #expect(try await ask("DELETE", way, token: admin).status == 204)
            #expect(try await ask("GET", "/v3/users/\(jane)", token: admin).status == 404)
            let again: JSONValue = ["protocol": ["mapping_id": "corporate"]]
            #expect(try await ask("PUT", way, token: admin, body: again).status == 201)
            try configure(OpenIDClient(audience: "cloud"))
        }
        #expect(users.count == 2)
    }

    @Test func providersAreManaged() async throws {
        let admin = try await token("admin", "secret")
        _ = try await meetProvider(admin, nil)
        let path = "\(Self.place)/identity_providers/other"
        let taken: JSONValue = ["identity_provider": ["remote_ids": [.string(SimulatedProvider.issuer)]]]
        for (path, body, status) in [
            (path, taken, 409), (path, ["identity_provider": ["remote_ids": "x"]], 400),
            (path, ["identity_provider": ["color": "red"]], 400),
            (path, ["identity_provider": ["domain_id": "nowhere"]], 404),
            (path, ["identity_provider": ["authorization_ttl": -1]], 400),
            ("\(Self.place)/identity_providers/corporate", ["identity_provider": [:]], 409),
            ("\(Self.place)/mappings/x", ["mapping": ["rules": []]], 400),
            ("\(path)/protocols/openid", ["protocol": ["mapping_id": "corporate"]], 404),
            ("\(Self.place)/identity_providers/corporate/protocols/x", ["protocol": ["mapping_id": "x"]], 400),
            (
                "\(Self.place)/identity_providers/corporate/protocols/openid",
                ["protocol": ["mapping_id": "corporate"]], 409
            ),
        ] as [(String, JSONValue, UInt16)] {
            let answer = try await ask("PUT", path, token: admin, body: body)
            #expect(answer.status == status, "\(path) \(body.text): \(answer)")
        }
        #expect(try await ask("DELETE", "\(Self.place)/mappings/corporate", token: admin).status == 403)
        let provider = "\(Self.place)/identity_providers/corporate"
        for path in ["\(provider)/protocols/openid", provider, "\(Self.place)/mappings/corporate"] {
            #expect(try await ask("GET", path, token: admin).status == 200)
            #expect(try await ask("DELETE", path, token: admin).status == 204)
            #expect(try await ask("GET", path, token: admin).status == 404)
        }
    }
}
