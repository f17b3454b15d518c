package import NIOCore
import StorageWire

/// Gives buckets a base outside the store, for a command that waits for each step.
package struct ForeignBuckets: Sendable {
    private let loop: NIOLoopBound<ProxyLoop>

    private static let maxAttempts = 3

    package init(_ loop: NIOLoopBound<ProxyLoop>) { self.loop = loop }

    /// `nil` if the bucket has no such base, or does not exist. Throws if only a repair can tell.
    package func base(account: String, bucket: String) throws -> (id: String, isStuck: Bool)? {
        let state = try run(account, bucket) { try await $0.loop.replicas.read($0.table) }
        if state.isLive, let head = state.head, case .foreign(let id)? = head.base {
            return (id, FillProgress(of: head).isStuck)
        }
        guard try run(account, bucket, { try await $0.hasLostCatalog() }) else { return nil }
        throw ForeignProblem("\(account)/\(bucket) has lost its settings: run `ringfort bucket repair --all`")
    }

    /// Whether the store has neither the bucket nor its deletion.
    package func isUnknown(account: String, bucket: String) throws -> Bool {
        try run(account, bucket) { try await $0.isUnknown($0.loop.replicas.read($0.table)) }
    }

    /// Returns `false` if the base is not `old`. Without `old`, the bucket must be empty.
    package func replaceBase(account: String, bucket: String, old: String?, new: String?) throws -> Bool {
        try run(account, bucket) { try await $0.replace(foreign: old, by: new) }
    }

    private func run<Value: Sendable>(
        _ account: String, _ bucket: String, _ step: @escaping @Sendable (BucketSnapshots) async throws -> Value
    ) throws -> Value {
        try BlockingProxy(loop, maxAttempts: Self.maxAttempts).run { loop in
            let table = TableTarget(cluster: loop.cluster, account: Array(account.utf8), container: Array(bucket.utf8))
            return try await step(BucketSnapshots(loop, table))
        }
    }
}

extension BucketSnapshots {
    fileprivate func isUnknown(_ state: TableState) async throws(OperationError) -> Bool {
        guard !state.wasCreated else { return false }
        return try await loop.replicas.accountRow(of: table)?.deleted != true
    }

    /// Whether the bucket's `CatalogCopy` has outlived its head.
    fileprivate func hasLostCatalog() async throws(OperationError) -> Bool {
        let state = try await loop.replicas.read(table)
        let head = state.isLive ? state.head : nil
        if head == nil, try await !isUnknown(state) { return false }
        for policy in head.map({ [$0.policy] }) ?? loop.cluster.policies.map(\.index) {
            let place = ObjectTarget(
                cluster: loop.cluster, policy: policy, account: table.account, container: table.container,
                object: CatalogCopy.name)
            guard let place, let copy = try await CatalogCopy.find(at: place, loop) else { continue }
            if head.map(copy.isMissing) ?? true { return true }
        }
        return false
    }
}
