import JSON
import PlatformKit
import SQL
import TestDatabases
import Testing

@testable import Images

/// An event is stored with its change, so the end of the process loses none.
struct ImageEventTests {
    private let ask: ImageCaller
    private let relay = TestDatabase()

    init() throws { ask = try ImageCaller(MemoryStores(), ["http://a/disk": .success([1, 2, 3])]) }

    /// The types of the events that a new process finds.
    private func eventsAfterRestart() throws -> [String] {
        try ask.restart()
        let leases = try Leases(database: Database(path: relay.path, migrations: [Leases.migration]), node: "n")
        defer { leases.close() }
        var types: [String] = []
        try ask.service.outbox.deliver(leases: leases) { notification in
            types.append(notification["event_type"]?.string ?? "")
            return true
        }
        return types
    }

    @Test func theEventsOfAnImageSurviveARestart() throws {
        let image = try ask.make()
        let path = "/v2/images/\(image)"
        try ask.send([1, 2, 3], to: image)
        #expect(try eventsAfterRestart() == ["image.create", "image.prepare", "image.upload", "image.activate"])
        _ = try ask("PUT", "\(path)/tags/red")
        _ = try ask("POST", "\(path)/members", ["member": "y"])
        _ = try ask("DELETE", "\(path)/members/y")
        _ = try ask("POST", "\(path)/actions/deactivate")
        #expect(try ask.status("DELETE", "\(path)/tags/blue") == 404)
        _ = try ask("DELETE", path)
        let types = ["update", "member.create", "member.delete", "deactivate", "delete"]
        #expect(try eventsAfterRestart() == types.map { "image.\($0)" })
    }

    @Test func theEventsOfAnImportSurviveARestart() throws {
        let method: JSONValue = ["name": "web-download", "uri": "http://a/disk"]
        _ = try ask("POST", "/v2/images/\(ask.make())/import", ["method": method])
        let types = [
            "image.create", "task.create", "task.run", "task.processing", "image.prepare", "image.upload",
            "image.activate", "task.success",
        ]
        #expect(try eventsAfterRestart() == types)
    }

    @Test func anImageIsNotDeletedWithoutItsEvent() throws {
        let image = try ask.make()
        try ask.service.images.database.write { try $0.run("DROP TABLE \(AddedOutbox.table)") }
        #expect(throws: SQLFailure.self) { try ask("DELETE", "/v2/images/\(image)") }
        #expect(try ask.show(image)["status"] == "queued")
    }
}
