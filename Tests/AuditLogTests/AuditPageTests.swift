import AuditLog
import JSON
import LocalNode
import PlatformKit
import Testing

@Suite struct AuditPageTests {
    @Test func shortPagesAreJoinedUpToTheLimit() throws {
        var responses: [JSONValue] = [
            ["records": [1], "next": "a", "warnings": ["late"]], ["records": [], "next": "b", "warnings": ["late"]],
            ["records": [2, 3], "next": "c", "warnings": []],
        ]
        var queries: [String] = []
        let page = try AuditSearch.Page.collect(["user": "ann"], limit: 3) { query in
            queries.append(query.map(\.value).joined(separator: " "))
            return responses.removeFirst()
        }
        let expected: JSONValue = ["records": [1, 2, 3], "next": "c", "warnings": ["late"]]
        #expect(page.json == expected)
        #expect(queries == ["true 3 ann", "true 2 a ann", "true 2 b ann"])
    }

    @Test func aSearchThatDoesNotAdvanceEnds() {
        let response: JSONValue = ["records": [], "next": "a", "warnings": []]
        #expect(throws: CommandError.self) { try AuditSearch.Page.collect([:], limit: 3) { _ in response } }
    }

    @Test func aMarkerOfTheWrongTypeIsNotTheLastPage() {
        let response: JSONValue = ["records": [], "next": 1, "warnings": []]
        let error = #expect(throws: CommandError.self) {
            try AuditSearch.Page.collect([:], limit: 3) { _ in response }
        }
        #expect(error.map { "\($0)".contains("'next' is not of type 'string'") } == true)
    }
}
