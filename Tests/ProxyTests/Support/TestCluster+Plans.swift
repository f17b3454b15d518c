import StorageWire

@testable import Proxy

extension TestCluster {
    /// The plan for a key, whatever its container's stored settings are.
    func plan(for key: String, keepsVersions: Bool) -> WritePlan {
        let table = container()
        var head = TableHead(
            account: table.account, container: table.container, policy: 0, created: .never, put: .never)
        if keepsVersions {
            head.metadata = [TableHead.Item(name: "X-Versions-Enabled".bytes, value: "True".bytes, timestamp: .never)]
        }
        let plan = ContainerFacts(of: table.hash, head: head).plan(for: key.bytes, in: cluster)!
        precondition((plan.versioning == .kept) == keepsVersions)
        return plan
    }
}
