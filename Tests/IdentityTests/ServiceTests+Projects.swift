import Access
import Glibc
import PlatformKit
import Ring
import SQL
import Testing

@testable import Identity

/// Trees of projects, what is found of them, and what nobody may change by accident.
extension ServiceTests {
    private func names(_ list: JSONValue?) -> [String] {
        (list?.array ?? []).compactMap { $0["name"]?.string }.sorted()
    }

    @Test func projectsAreShownWithThoseAboveAndBelow() async throws {
        let admin = try await token("admin", "secret")
        func project(_ name: String, in parent: String? = nil) async throws -> String {
            try await make(
                "project", "projects", ["name": .string(name), "parent_id": JSONValue(parent)], token: admin)
        }
        let top = try await project("top")
        let middle = try await project("middle", in: top)
        let (one, two) = (try await project("one", in: middle), try await project("two", in: middle))
        func show(_ id: String, _ query: String, _ token: String) async throws -> JSONValue? {
            try await ask("GET", "/v3/projects/\(id)?\(query)", token: token).body?["project"]
        }
        let both = try await show(middle, "parents_as_ids&subtree_as_ids", admin)
        #expect(both?["parents"] == .object([JSONMember(top, ["default": .null])]))
        #expect(both?["subtree"] == .object([one, two].sorted().map { JSONMember($0, .null) }))
        #expect(try await show(one, "subtree_as_ids", admin)?["subtree"] == .null)
        #expect(try await ask("GET", "/v3/projects/\(top)?subtree_as_ids&subtree_as_list", token: admin).status == 400)
        // Lists have those where the caller has a role.
        let user = try await make("user", "users", ["name": "u", "password": "x"], token: admin)
        let roles = try await ask("GET", "/v3/roles?name=member", token: admin).body?["roles"]?.array
        let role = roles?.first?["id"]?.string ?? ""
        for id in [top, one] {
            #expect(try await ask("PUT", "/v3/projects/\(id)/users/\(user)/roles/\(role)", token: admin).status == 204)
        }
        let own = try await token("u", "x", scope: ["project": ["id": .string(one)]])
        let parents = try await show(one, "parents_as_list", own)?["parents"]?.array
        #expect(parents?.compactMap { $0["project"]?["name"]?.string } == ["top"])
        // What is below counts where that is asked for.
        func assignments(_ query: String) async throws -> Int? {
            try await ask("GET", "/v3/role_assignments?scope.project.id=\(top)\(query)", token: admin)
                .body?["role_assignments"]?.array?.count
        }
        #expect(try await assignments("") == 1)
        #expect(try await assignments("&include_subtree") == 2)
        #expect(try await assignments("&scope.OS-INHERIT:inherited_to=projects") == 0)
        #expect(try await ask("GET", "/v3/role_assignments?include_subtree", token: admin).status == 400)
        // One can't be disabled above those that are not.
        func enable(_ id: String, _ value: Bool) async throws -> UInt16 {
            try await ask("PATCH", "/v3/projects/\(id)", token: admin, body: ["project": ["enabled": .bool(value)]])
                .status
        }
        #expect(try await enable(middle, false) == 403)
        for id in [one, two, middle] { #expect(try await enable(id, false) == 200) }
        #expect(try await ask("GET", "/v3/auth/projects", token: own).status == 401)
        #expect(try await enable(one, true) == 403)
        #expect(
            try await ask("PATCH", "/v3/domains/default", token: admin, body: ["domain": ["enabled": false]]).status
                == 403)
    }

    @Test func projectsAreFoundByTheirTags() async throws {
        let admin = try await token("admin", "secret")
        for (name, tags) in [("ab", ["a", "b"]), ("a", ["a"]), ("c", ["c"])] {
            let object: JSONValue = ["name": .string(name), "tags": .array(tags.map { .string($0) })]
            _ = try await make("project", "projects", object, token: admin)
        }
        for (query, found) in [
            ("tags=a,b", ["ab"]), ("tags-any=b,c", ["ab", "c"]), ("not-tags=a,b", ["a", "admin", "c", "service"]),
            ("not-tags-any=a", ["admin", "c", "service"]),
        ] {
            #expect(
                names(try await ask("GET", "/v3/projects?\(query)", token: admin).body?["projects"]) == found,
                "\(query)")
        }
    }

    @Test func whatIsImmutableStays() async throws {
        let admin = try await token("admin", "secret")
        let roles = try await ask("GET", "/v3/roles", token: admin).body?["roles"]
        for role in roles?.array ?? [] {
            let path = "/v3/roles/\(role["id"]?.string ?? "")"
            #expect(role["options"] == ["immutable": true])
            #expect(try await ask("DELETE", path, token: admin).status == 403)
            #expect(try await ask("PATCH", path, token: admin, body: ["role": ["name": "other"]]).status == 403)
        }
        let options: JSONValue = ["immutable": true]
        let id = try await make("project", "projects", ["name": "p", "options": options], token: admin)
        func change(_ project: JSONValue) async throws -> UInt16 {
            try await ask("PATCH", "/v3/projects/\(id)", token: admin, body: ["project": project]).status
        }
        #expect(try await change(["description": "x", "options": ["immutable": false]]) == 403)
        #expect(try await change(["options": ["other": true]]) == 400)
        #expect(try await change(["options": ["immutable": .null]]) == 200)
        #expect(try await change(["description": "x"]) == 200)
        #expect(try await ask("DELETE", "/v3/projects/\(id)", token: admin).status == 204)
    }

    @Test func rolesThatAreMissingComeBackWithTheNextStart() async throws {
        try identity.database.write { rows in
            try rows.run("DELETE FROM role WHERE name = 'admin'")
        }
        #expect(try await signIn("admin", "secret", scope: ["system": ["all": true]]).status == 401)
        try identity.bootstrap(password: "other", places: [])
        let admin = try await token("admin", "secret", scope: ["system": ["all": true]])
        // None opens more than it seems to.
        let roles = try await ask("GET", "/v3/roles", token: admin).body?["roles"]?.array ?? []
        let ids = Dictionary(roles.map { ($0["name"]?.string ?? "", $0["id"]?.string ?? "") }) { $1 }
        let implied = "/v3/roles/\(ids["reader"] ?? "")/implies/\(ids["admin"] ?? "")"
        #expect(try await ask("PUT", implied, token: admin).status == 403)
        // Those of domains may have the same names, and are listed with them.
        _ = try await make("role", "roles", ["name": "member", "domain_id": "default"], token: admin)
        #expect(names(try await ask("GET", "/v3/roles?name=member", token: admin).body?["roles"]) == ["member"])
        #expect(names(try await ask("GET", "/v3/roles?domain_id=default", token: admin).body?["roles"]) == ["member"])
    }

    @Test func servicesCanAskAboutTokensThatHaveJustExpired() async throws {
        let admin = try await token("admin", "secret")
        let user = try #require(identity.tokens.verify(admin.utf8, now: UInt64(time(nil)))?.user)
        func subject(expired seconds: Int64) throws -> String {
            let now = Int64(time(nil))
            return try Token(
                user: String(decoding: user, as: UTF8.self), methods: [.password], scope: .project("admin"),
                issued: now - seconds - 3600, expires: now - seconds, auditIDs: [[UInt8](repeating: 1, count: 16)]
            ).sealed(by: FernetKeys(directory: "\(directory)/keys"))
        }
        for (seconds, query, status) in [
            (1, "", 404), (1, "?allow_expired=1", 200), (180_000, "?allow_expired=1", 404),
        ] {
            let header = "X-Subject-Token: \(try subject(expired: Int64(seconds)))"
            let answer = try await ask("GET", "/v3/auth/tokens\(query)", token: admin, headers: [header])
            #expect(answer.status == UInt16(status), "\(seconds) \(query)")
        }
    }

    @Test func regionsAreInNoCircle() async throws {
        let admin = try await token("admin", "secret")
        for (id, parent) in [("r1", nil), ("r2", "r1"), ("r3", "r2")] as [(String, String?)] {
            let region: JSONValue = ["id": .string(id), "parent_region_id": JSONValue(parent)]
            #expect(try await ask("POST", "/v3/regions", token: admin, body: ["region": region]).status == 201)
        }
        for (parent, status) in [("r3", 400), ("r1", 400), ("RegionOne", 200)] {
            let change: JSONValue = ["region": ["parent_region_id": .string(parent)]]
            #expect(try await ask("PATCH", "/v3/regions/r1", token: admin, body: change).status == UInt16(status))
        }
    }
}
