import Testing

@testable import ServiceAssemblies

struct CommandBrokerTests {
    private func policy(isRequested: Bool, hasAgentOnlyNodes: Bool = false, hasRelease1Nodes: Bool = false)
        -> CommandBroker.Policy
    {
        CommandBroker.Policy(
            isRequested: isRequested,
            hasAgentOnlyNodes: hasAgentOnlyNodes, hasRelease1Nodes: hasRelease1Nodes)
    }

    @Test func aBrokerForNotificationsNeitherCarriesNorGivesCommands() {
        #expect(!policy(isRequested: false).sends)
        #expect(!policy(isRequested: false).listens)
    }

    @Test func duringAnUpgradeAHostStillTakesTheCommandsOfOlderNodes() {
        let policy = policy(isRequested: false, hasRelease1Nodes: true)
        #expect(!policy.sends)
        #expect(policy.listens)
    }

    @Test func onRequestItCarriesThemIfAllHostsCanListen() {
        #expect(policy(isRequested: true).sends)
        #expect(policy(isRequested: true).listens)
        #expect(!policy(isRequested: true, hasAgentOnlyNodes: true).sends)
    }
}
