import PlatformKit
import Ring
import Testing

@testable import Identity

struct MappingRulesTests {
    private static let claims: JSONValue = [
        "sub": "7", "preferred_username": "jane", "email": "jane@example.org",
        "groups": ["staff", "guests", "x-admins"],
        "verified": true,
    ]

    private func map(_ rules: JSONValue, version: String = "1.0") throws -> MappedIdentity {
        try MappingRules(rules, version: version).apply(to: Claims(Self.claims))
    }

    @Test func expensivePatternsLetNobodyIn() throws {
        func rules(_ patterns: [JSONValue]) throws -> MappingRules {
            let remote: JSONValue = ["type": "sub", "not_any_of": .array(patterns), "regex": true]
            return try MappingRules([["remote": [remote], "local": [["user": ["name": "n"]]]]], version: "1.0")
        }
        let mapping = try rules(["(a+)+$"])
        #expect(try mapping.apply(to: Claims(["sub": "aaa!"])).name == "n")
        let long = Claims(["sub": .string(String(repeating: "a", count: 200) + "!")])
        let fault = #expect(throws: Fault.self) { try mapping.apply(to: long) }
        #expect(fault?.status == 401)
        #expect(throws: Fault.self) { try rules(Array(repeating: "(ab){1000}", count: 1000)) }
    }

    @Test func valuesGoToTheirPlaces() throws {
        let mapped = try map([
            [
                "remote": [
                    ["type": "OIDC-preferred_username"], ["type": "verified", "any_one_of": ["true"]],
                    ["type": "HTTP_OIDC_EMAIL"],
                ],
                "local": [["user": ["name": "{0} ({1})", "email": "{1}", "domain": ["name": "People"]]]],
            ]
        ])
        #expect(mapped.name == "jane (jane@example.org)")
        #expect(mapped.email == "jane@example.org")
        #expect(mapped.domain == .name("People"))
        #expect(!mapped.isLocal)
    }

    @Test func listsAreFiltered() throws {
        func groups(_ condition: [JSONMember]) throws -> Set<String> {
            let remote: JSONValue = .object([JSONMember("type", "groups")] + condition)
            let mapped = try map([["remote": [remote], "local": [["groups": "{0}", "domain": ["id": "d"]]]]])
            return Set(
                mapped.groups.compactMap { group in
                    if case .name(let name) = group.reference, group.domain == .id("d") { name } else { nil }
                })
        }
        #expect(try groups([]) == ["staff", "guests", "x-admins"])
        #expect(try groups([JSONMember("whitelist", ["staff", "other"])]) == ["staff"])
        #expect(try groups([JSONMember("blacklist", ["staff"])]) == ["guests", "x-admins"])
        let pattern = JSONMember("regex", true)
        #expect(try groups([JSONMember("whitelist", ["^x-"]), pattern]) == ["x-admins"])
        #expect(try groups([JSONMember("blacklist", ["s$"]), pattern]) == ["staff"])
    }

    @Test func eachRuleCountsWhoseRequirementsAreMet() throws {
        func rule(_ condition: String, _ value: JSONValue, _ group: JSONValue) -> JSONValue {
            [
                "remote": [.object([JSONMember("type", "groups"), JSONMember(condition, [value])])],
                "local": [["group": ["id": group]]],
            ]
        }
        let mapped = try map([
            rule("any_one_of", "staff", "1"), rule("any_one_of", "nobody", "2"), rule("not_any_of", "nobody", "3"),
            rule("not_any_of", "staff", "4"),
            ["remote": [["type": "absent"]], "local": [["group": ["id": "5"]]]],
        ])
        #expect(Set(mapped.groups.map(\.reference)) == [.id("1"), .id("3")])
        #expect(throws: Fault.self) { try map([rule("any_one_of", "nobody", "2")]) }
        // One name can't be several.
        #expect(throws: Fault.self) {
            try map([["remote": [["type": "groups"]], "local": [["user": ["name": "{0}"]]]]])
        }
    }

    @Test func laterVersionsShareTheDomain() throws {
        let rules: JSONValue = [
            [
                "remote": [["type": "sub"]],
                "local": [
                    [
                        "user": ["name": "{0}"], "domain": ["id": "d"],
                        "projects": [["name": "of {0}", "roles": [["name": "member"]]]],
                    ]
                ],
            ]
        ]
        let (first, second) = (try map(rules), try map(rules, version: "2.0"))
        #expect(first.domain == nil && first.projects.map(\.domain) == [nil])
        #expect(second.domain == .id("d"))
        #expect(second.projects == [.init(name: "of 7", domain: .id("d"), roles: ["member"])])
    }

    @Test func whatIsNoRuleIsRefused() {
        let remote: JSONValue = [["type": "sub"]]
        for rules in [
            .null, [], ["x"], [["remote": [], "local": []]], [["local": []]],
            [["remote": remote, "local": [["user": ["name": "{1}"]]]]],
            [["remote": remote, "local": [["user": ["name": "{x}"]]]]],
            [["remote": remote, "local": [["user": ["nick": "x"]]]]],
            [["remote": remote, "local": [["groups": "{0}"]]]],
            [["remote": remote, "local": [["group": ["name": "x"]]]]],
            [["remote": [["type": "sub", "any_one_of": ["a"], "blacklist": ["b"]]], "local": []]],
            [["remote": [["type": "sub", "any_one_of": ["("], "regex": true]], "local": []]],
            [["remote": remote, "local": [["projects": ["x"]]]]],
        ] as [JSONValue] {
            #expect(throws: Fault.self, "\(rules.text)") { try MappingRules(rules, version: "1.0") }
        }
    }
}
