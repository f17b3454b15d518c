package import NIOCore
import StorageWire

/// Gives buckets a base outside the store, for a command that waits for each step.
package struct ForeignBuckets: Sendable {
    private let loop: NIOLoopBound<ProxyLoop>

    private static let maxAttempts = 3

    package init(_ loop: NIOLoopBound<ProxyLoop>) { self.loop = loop }

    /// `nil` if the bucket has no such base, or does not exist.
    package func base(account: String, bucket: String) throws -> (id: String, isStuck: Bool)? {
        let state = try run(account, bucket) { try await $0.loop.replicas.read($0.table) }
        guard state.isLive, let head = state.head, case .foreign(let id)? = head.base else { return nil }
        return (id, FillProgress(of: head).isStuck)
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
