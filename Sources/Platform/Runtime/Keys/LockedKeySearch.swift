import Access
package import NIOCore
import PlatformKit
package import Proxy
import StorageWire

/// Finds the encryption keys that a project's locked objects need. Blocks.
package struct LockedKeySearch: Sendable {
    private let proxy: (eventLoop: any EventLoop, proxy: NIOLoopBound<ProxyLoop>)

    /// Of 256 rows each, in all buckets that have object lock or versions.
    private static let maxPages = 4000

    package init(proxy: (eventLoop: any EventLoop, proxy: NIOLoopBound<ProxyLoop>)) { self.proxy = proxy }

    /// `nil` if that cannot be established.
    package func keys(of project: String, while goesOn: () -> Bool) throws -> Set<String>? {
        var needed: Set<String> = []
        var pages = 0
        var nextBuckets: [UInt8]? = []
        while let marker = nextBuckets {
            let buckets = try run(in: project) { try await $0.buckets(after: marker) }
            nextBuckets = buckets.next
            for bucket in buckets.names {
                guard goesOn() else { return nil }
                guard try run(in: project, { try await $0.mayHaveLocks(bucket) }) else { continue }
                var keys = LockedKeys()
                var nextRows: [UInt8]? = []
                while let marker = nextRows {
                    pages += 1
                    guard pages <= Self.maxPages, goesOn() else { return nil }
                    let known = keys
                    (keys, nextRows) = try run(in: project) {
                        try await $0.add(to: known, from: bucket, after: marker)
                    }
                }
                guard let ids = keys.ids else { return nil }
                needed.formUnion(ids)
            }
        }
        return needed
    }

    private func run<Value: Sendable>(
        in project: String, _ step: nonisolated(nonsending) @escaping @Sendable (AccountPurge) async throws -> Value
    ) throws -> Value {
        let (eventLoop, loop) = proxy
        let account = StorageAccount.name(of: project.utf8)
        do {
            return try eventLoop.flatSubmit {
                loop.value.future { try await step(AccountPurge(loop.value, account: account)) }
            }.wait()
        } catch {
            throw ((error as? OperationError)?.failure).map(ServiceObjects.fault) ?? Fault.ending
        }
    }
}
