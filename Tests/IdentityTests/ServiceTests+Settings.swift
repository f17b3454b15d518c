import PlatformKit
import Ring
import Testing

extension ServiceTests {
    @Test func domainsHaveOptions() async throws {
        let admin = try await token("admin", "secret")
        let path = "/v3/domains/default/config"
        func change(_ method: String, _ place: String, _ config: JSONValue) async throws -> (UInt16, JSONValue) {
            let answer = try await ask(method, path + place, token: admin, body: ["config": config])
            return (answer.status, answer.body?["config"] ?? .null)
        }
        #expect(try await ask("GET", path, token: admin).status == 404)
        let first: JSONValue = [
            "identity": ["driver": "ldap"], "ldap": ["url": "ldap://here", "user": "cn=x", "password": "hidden"],
        ]
        let shown: JSONValue = ["identity": ["driver": "ldap"], "ldap": ["url": "ldap://here", "user": "cn=x"]]
        #expect(try await change("PUT", "", first) == (201, shown))
        #expect(try await change("PUT", "", first) == (200, shown))
        #expect(try await ask("GET", "\(path)/ldap/password", token: admin).status == 404)
        #expect(try await ask("GET", "\(path)/ldap/url", token: admin).body == ["config": ["url": "ldap://here"]])
        let changed: JSONValue = ["identity": ["driver": "ldap"], "ldap": ["url": "ldap://there", "user": "cn=x"]]
        #expect(try await change("PATCH", "/ldap/url", ["url": "ldap://there"]) == (200, changed))
        for (method, place, config, status) in [
            ("PUT", "", ["other": ["a": 1]], 403), ("PUT", "", ["ldap": ["a": 1]], 403), ("PUT", "", [:], 403),
            ("PUT", "", ["ldap": "a"], 403), ("PATCH", "/ldap", ["identity": ["driver": "a"]], 403),
            ("PATCH", "/ldap/url", ["user": "a"], 403), ("PATCH", "/identity/list_limit", ["list_limit": 1], 404),
        ] as [(String, String, JSONValue, UInt16)] {
            #expect(try await change(method, place, config).0 == status, "\(place) \(config.text)")
        }
        for place in ["/ldap/password", "/ldap", ""] {
            #expect(try await ask("DELETE", path + place, token: admin).status == 204)
            #expect(try await ask("GET", path + place, token: admin).status == 404)
        }
        let option = try await ask("GET", "/v3/domains/config/ldap/page_size/default", token: admin)
        #expect(option.body == ["config": ["page_size": 0]])
        #expect(try await ask("GET", "/v3/domains/config/ldap/password/default", token: admin).status == 403)
        let rules = try await ask("GET", "\(path)/security_compliance/password_regex", token: admin)
        #expect(rules.body == ["config": ["password_regex": .null]])
    }

    @Test func theNearestPolicyIsThatOfAnEndpoint() async throws {
        let admin = try await token("admin", "secret")
        _ = try await make("region", "regions", ["id": "north"], token: admin)
        _ = try await make("region", "regions", ["id": "pole", "parent_region_id": "north"], token: admin)
        let service = try await make("service", "services", ["type": "compute", "name": "nova"], token: admin)
        let endpoint = try await make(
            "endpoint", "endpoints",
            ["service_id": .string(service), "region_id": "pole", "interface": "public", "url": "http://here"],
            token: admin)
        var policies: [String] = []
        let places = ["services/\(service)", "services/\(service)/regions/north", "endpoints/\(endpoint)"]
        for place in places {
            let policy = try await make("policy", "policies", ["type": "json", "blob": "{}"], token: admin)
            let path = "/v3/policies/\(policy)/OS-ENDPOINT-POLICY"
            #expect(try await ask("GET", "\(path)/\(place)", token: admin).status == 404)
            for _ in 0..<2 { #expect(try await ask("PUT", "\(path)/\(place)", token: admin).status == 204) }
            #expect(try await ask("GET", "\(path)/\(place)", token: admin).status == 204)
            let found = try await ask("GET", "/v3/endpoints/\(endpoint)/OS-ENDPOINT-POLICY/policy", token: admin)
            #expect(found.body?["policy"]?["id"]?.string == policy)
            let endpoints = try await ask("GET", "\(path)/endpoints", token: admin).body?["endpoints"]?.array
            #expect(endpoints?.compactMap { $0["id"]?.string } == [endpoint])
            policies.append(policy)
        }
        for (place, policy) in zip(places, policies).reversed() {
            let path = "/v3/policies/\(policy)/OS-ENDPOINT-POLICY/\(place)"
            #expect(try await ask("DELETE", path, token: admin).status == 204)
        }
        let none = try await ask("GET", "/v3/endpoints/\(endpoint)/OS-ENDPOINT-POLICY/policy", token: admin)
        #expect(none.status == 404)
    }
}
