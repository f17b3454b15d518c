import NIOCore
import Ring
import StorageWire

/// A bucket that gets access logs or inventories. They obey its quotas as a client's uploads do.
extension ContainerFacts {
    /// Adds the quotas of the bucket and of its account. Yields `nil` if the account cannot be read.
    static func readForReports(
        _ table: TableTarget, head: TableHead, _ loop: ProxyLoop, then: @escaping (ContainerFacts?) -> Void
    ) {
        TableRead.run(loop, TableTarget(cluster: loop.cluster, account: head.account)) { outcome in
            guard case .state(let account) = outcome else { return then(nil) }
            let quotas = Quotas(container: head, account: account.head, policy: loop.cluster.policyName(head.policy))
            then(
                ContainerFacts(
                    of: table.hash, head: head, account: account.head, quotas: quotas.isEmpty ? nil : quotas,
                    encryption: loop.defaultEncryption(of: head)))
        }
    }

    /// `nil` if the bucket's storage policy is not known.
    func reportTarget(_ object: [UInt8], _ loop: ProxyLoop) -> ObjectTarget? {
        var target = ownTarget(dialect.key(object), in: loop.cluster)
        if quotas != nil {
            target?.quotaCheck = QuotaCheck.bound(to: loop, commits: QuotaCommits(), ignoresAccount: false)
        }
        return target
    }
}
