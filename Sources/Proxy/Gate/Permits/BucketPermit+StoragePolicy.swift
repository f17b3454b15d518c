import Daemon
import StorageWire

extension BucketPermit {
    /// Sends new bodies to a storage policy, and has the `bucket-conversion` worker move the others there. For the
    /// bucket's present policy, that looks for bodies that an earlier conversion has left.
    package func convert(to policy: StoragePolicy) async throws {
        let state = try await readState()
        guard state.isLive, let head = state.head else { throw OperationError(.notFound) }
        if policy.index == head.bodyPolicy {
            guard head.storedItem(ConversionItems.policy) != nil, ConversionProgress(of: head) == nil else { return }
        } else {
            let owner = try await loop.replicas.read(TableTarget(cluster: loop.cluster, account: account)).head
            guard
                policy.index == head.policy
                    || Quotas(container: head, account: owner, policy: policy.name).policy.isEmpty
            else {
                throw OperationError(
                    .conflict, "The account has a quota for \(policy.name), which would not count a converted bucket.")
            }
            var fileSystems: [UInt16: String] = [:]
            if let ask = request.gateway.fileSystems.value { fileSystems = try await loop.onWorker(ask) }
            try await ConversionPlan(loop: loop, head: head, policy: policy.index)
                .check(bytes: state.bytesWithSnapshots, fileSystems: fileSystems)
        }
        let item = ObjectHead.Header(name: ConversionItems.policy, value: Array(String(policy.index).utf8))
        try await update([item, ConversionItems.newRequest(loop.timestamps.next())], after: state)
        await waitForCaches()
    }
}
