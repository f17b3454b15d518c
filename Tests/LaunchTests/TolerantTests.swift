import JSON
import PlatformKit
import ServiceAPI
import Testing

@testable import Launch

/// Responses of other OpenStack clouds.
@Suite struct TolerantTests {
    private func server(with name: String, _ value: JSONValue) throws -> Received<ServerView> {
        let server: JSONValue = ["id": "a", "OS-EXT-STS:vm_state": "active", "OS-EXT-STS:power_state": 1]
        return try Received(json: server.with([JSONMember(name, value)]), Coding(.response, minor: 79))
    }

    @Test func anUnknownTaskStaysOnlyInTheDocument() throws {
        let received = try server(with: "OS-EXT-STS:task_state", "reboot_started")
        #expect(received.view.extensions.task == nil)
        #expect(received.document["OS-EXT-STS:task_state"]?.string == "reboot_started")
    }

    @Test func onlyTheInnermostMemberIsLeftOut() throws {
        let body: JSONValue = [
            "instanceAction": ["user_id": .null, "events": [["hostId": .null, "result": "Success"]]]
        ]
        let action = try Tolerant<ServerActionView>(responseBody: body).view
        #expect(action.events?.first?.result == "Success")
    }

    @Test(arguments: ["id", "OS-SRV-USG:launched_at"])
    func someMembersMustBeReadable(_ name: String) {
        #expect(throws: InvalidField.self) { try server(with: name, true) }
    }
}
