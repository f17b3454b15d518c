import HostNetwork
import JSON
import Testing

@Suite struct HostPlanTests {
    /// Without the members that later releases have added.
    private let plan: JSONValue = [
        "central_node": "n", "central_address": "192.0.2.1", "peers": ["192.0.2.2", "no address"],
        "gre_keys": ["5": 70], "network_mtus": ["no ID": 1400],
    ]

    @Test func malformedAddressesAndIDsAreDropped() throws {
        let expected = HostPlan(
            centralNode: "n", centralAddress: "192.0.2.1", peers: ["192.0.2.2"], greKeys: [5: 70], networkMTUs: [:])
        #expect(try plan.read(as: HostPlan.self) == expected)
        #expect(try expected.json.read(as: HostPlan.self) == expected)
    }

    @Test(arguments: ["central_node", "peers", "gre_keys", "network_mtus", "ovn_members", "watched_ports"])
    func aMemberOfTheWrongTypeIsRefused(_ name: String) {
        let damaged = plan.with([JSONMember(name, .integer(1))])
        let error = #expect(throws: InvalidValue.self) { try damaged.read(as: HostPlan.self) }
        #expect(error?.description.hasPrefix("'\(name)' is not of type") == true)
    }
}
