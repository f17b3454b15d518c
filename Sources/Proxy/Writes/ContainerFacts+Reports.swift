import Ring
import StorageWire

/// A bucket that gets access logs or inventories. They obey its quotas as a client's uploads do.
extension ContainerFacts {
    /// The facts with the quotas of the bucket and of its account; `nil` if the account cannot be read.
    static func forReports(_ table: TableTarget, head: TableHead, _ loop: ProxyLoop) async -> ContainerFacts? {
        let accountTable = TableTarget(cluster: loop.cluster, account: head.account)
        guard let account = try? await loop.replicas.read(accountTable) else { return nil }
        let quotas = Quotas(container: head, account: account.head, policy: loop.cluster.policyName(head.policy))
        return ContainerFacts(
            of: table.hash, head: head, account: account.head, quotas: quotas.isEmpty ? nil : quotas,
            encryption: loop.defaultEncryption(of: head))
    }

    /// `nil` if the bucket's storage policy is not known.
    func reportPlan(_ object: [UInt8], _ loop: ProxyLoop) -> WritePlan? {
        let plan = ownPlan(for: dialect.key(object), in: loop.cluster)
        guard quotas != nil else { return plan }
        return plan?.limited(by: QuotaCheck(loop, commits: QuotaCommits(), ignoresAccount: false))
    }
}
