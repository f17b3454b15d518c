import Access
import Daemon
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

    /// What the store has lost of a bucket that has had such a base, in words; `nil` if nothing. A client's deletion
    /// is no loss.
    ///
    /// - Parameter readsObjects: whether to look for the record and the body of each row too.
    package func loss(account: String, bucket: String, readsObjects: Bool) throws -> String? {
        guard try !run(account, bucket, { try await $0.isLost() }) else { return "the bucket \(bucket)" }
        var marker: [UInt8]? = readsObjects ? [] : nil
        while let after = marker {
            let page = try run(account, bucket) { try await $0.findMissing(after: after) }
            if let name = page.missing {
                let first = ObjectName(Array(account.utf8), Array(bucket.utf8), name).label
                return "objects in \(bucket), such as \(first)"
            }
            marker = page.next
        }
        return nil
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
    /// Whether the store has neither the bucket nor its deletion.
    private func isUnknown(_ state: TableState) async throws(OperationError) -> Bool {
        guard !state.wasCreated else { return false }
        return try await loop.replicas.accountRow(of: table)?.deleted != true
    }

    fileprivate func isLost() async throws(OperationError) -> Bool {
        let state = try await loop.replicas.read(table)
        guard state.isLive, let head = state.head else { return try await isUnknown(state) }
        // A later generation follows a deletion, which needs an empty bucket.
        return head.base?.isForeign != true && head.storedItem(BucketBase.migrated.name) == nil
            && head.generation == .never
    }

    /// A row of one page whose record has neither a replica nor a tombstone, or whose body is lost.
    fileprivate func findMissing(after marker: [UInt8]) async throws(OperationError) -> (
        missing: [UInt8]?, next: [UInt8]?
    ) {
        let page = try await loop.replicas.page(table, after: marker, limit: 1_000)
        guard page.state.isLive, let head = page.state.head else { return (nil, nil) }
        let facts = ContainerFacts(of: table.hash, head: head)
        let rows = page.rows.filter { KeptName.isFrozen($0.name) && !$0.isPending }
        var missing: [UInt8]?
        try await loop.executor.forEach(rows.count, width: 32) { index async throws(OperationError) in
            guard let target = facts.target(rows[index].name, in: loop.cluster) else {
                throw OperationError(.unknownPolicy)
            }
            let read = try await loop.replicas.read(target, .head, newest: true)
            if read.reply == nil, read.deletion == .never { missing = rows[index].name }
            // Fragments and converted bodies are on other disks than their record. Opening them reads no bytes.
            guard read.reply != nil, rows[index].bytes > loop.limits.largestReplicatedBody else { return }
            do throws(OperationError) { try await loop.records.open(target)?.close() } catch {
                guard error.failure?.reason == .corrupt else { throw error }
                missing = rows[index].name
            }
        }
        return (missing, page.next)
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
