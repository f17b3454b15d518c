import ArgumentParser
import JSON
import LocalNode
import PlatformKit
import Testing

@testable import CloudCommands
@testable import CommandKit

@Suite struct AdminRequestTests {
    private struct Change: AdminRequest, Equatable {
        static let route = AdminRoute("PUT", "/v1/things/{name}", action: "change")

        var name = "acme/a b"
        var maxSize: Int? = 5
        var other: Int?

        func run(on node: AdminNode) -> String { node.store.data }
    }

    private struct Find: AdminRequest, Equatable {
        static let route = AdminRoute("GET", "/v1/things", action: "find")

        var limit = 7

        func run(on node: AdminNode) -> Int { limit }
    }

    private func target(
        data: String? = nil, login: String? = nil, configured: String? = nil,
        packageNode: AdminTarget.PackageNode = .absent, hasCloud: Bool = true
    ) throws -> AdminTarget {
        try AdminTarget(data: data, login: login, configured: configured, packageNode: packageNode, hasCloud: hasCloud)
    }

    @Test func optionsComeFirstAndANodeComesBeforeALogin() throws {
        #expect(try target(data: "a", configured: "b") == .node(data: "a"))
        #expect(try target(login: "far", configured: "b", packageNode: .present) == .login(name: "far"))
        #expect(try target(configured: "b", packageNode: .present) == .node(data: "b"))
        #expect(try target(packageNode: .present) == .node(data: "/var/lib/ringfort"))
        #expect(try target() == .usualCloud)
    }

    @Test func anUnclearTargetIsRefused() {
        let closed = #expect(throws: ValidationError.self) { try target(packageNode: .closed) }
        #expect(closed?.message.contains("sudo") == true)
        #expect(throws: ValidationError.self) { try target(data: "a", login: "far") }
        #expect(throws: ValidationError.self) { try target(data: "") }
        let absent = #expect(throws: ValidationError.self) { try target(hasCloud: false) }
        #expect(absent?.message.contains("`ringfort init`") == true)
    }

    @Test func aRequestOnANodeRunsInTheCommand() throws {
        #expect(try AdminClient.node(data: "/srv/a").send(Change()) == "/srv/a")
    }

    @Test func propertiesTravelInThePathTheQueryOrTheBody() throws {
        let (change, find) = (try AdminMessage(Change()), try AdminMessage(Find()))
        let body: JSONValue = ["max_size": 5]
        #expect(change.path == "/v1/things/acme%2Fa%20b")
        #expect(change.body == body)
        #expect(try Change.decode(parameters: ["name": "acme/a b"], query: [], body: body) == Change())
        #expect(try Find.decode(parameters: [:], query: find.query, body: .null) == Find())
    }

    @Test func theAuditLogGetsNumbersAndNoText() {
        #expect(Change(name: "7", other: -1).auditedValues == "max_size=5,other=-1")
        #expect(Change(maxSize: nil).auditedValues == nil)
    }

    @Test func malformedRequestsAreRefused() {
        let bodies: [JSONValue] = [.null, ["max_size": "much"], ["unknown": 1]]
        for body in bodies {
            #expect(throws: Fault.self) { try Change.decode(parameters: ["name": "a"], query: [], body: body) }
        }
        #expect(throws: CommandError.self) { try AdminMessage(Change(name: "..")) }
    }
}
