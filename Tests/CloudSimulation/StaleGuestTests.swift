import Hypervisor
import JSON
import PlatformKit
import TestWorld
import Testing

@testable import Compute

/// A host that returns still has the guests of its evacuated servers, until its next pass removes them.
struct StaleGuestTests {
    @Test(arguments: ["migrate", "os-migrateLive", "evacuate", "unshelve"])
    func aServerThatMovesBackAtOnceDoesNotGetItsOldGuest(action: String) throws {
        let tenant = try Tenant(seed: 1)
        let cloud = tenant.cloud
        defer { cloud.close() }
        let id = try tenant.newServer()
        let home = try cloud.server(id).host
        let first = try #require(cloud.nodes.first { $0.name == home })
        let second = try #require(cloud.nodes.first { $0.name != home })
        let stale = try #require(first.host.domains[id])
        try first.kill()
        try cloud.force(first.name, down: true)
        try cloud.act(on: id, "evacuate", [:])
        try cloud.finishOperations()
        if action == "unshelve" {
            try cloud.act(on: id, "shelve")
            try cloud.finishOperations()
        }
        try first.start()
        try cloud.force(first.name, down: false)
        cloud.time.run(upTo: .seconds(2))
        // As if that pass had not come yet.
        first.host.putBack(stale, as: id)
        if action == "evacuate" || action == "unshelve" {
            try second.kill()
            second.host.crashGuests()
            try cloud.force(second.name, down: true)
        }

        let arguments: [String: JSONValue] = ["os-migrateLive": Scenario.liveMigration, "evacuate": [:]]
        try cloud.act(on: id, action, arguments[action] ?? .null)
        try cloud.finishOperations()

        let server = try cloud.server(id)
        let guest = try #require(first.host.domains[id])
        #expect(server.host == first.name)
        #expect(guest.state == .running)
        #expect(guest.disks.map(\.attachmentID) == server.disks.map(\.attachmentID.text))
    }
}
