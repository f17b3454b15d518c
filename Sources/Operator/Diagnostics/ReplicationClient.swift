import Access
import LocalNode
import Logging
import NIOCore
package import Proxy
import StoreClient

/// Reads the state of bucket replication from the storage nodes, for commands. Its calls block.
package final class ReplicationClient {
    private let proxy: DetachedProxy
    private let keys: ObjectKeys

    package init(data: String) throws {
        let directory = ClusterDirectory(data)
        keys = ObjectKeys(clusterKey: try directory.open().accessKey)
        proxy = try DetachedProxy(
            directory: directory, logger: Logger(label: "replication") { _ in SwiftLogNoOpLogHandler() })
    }

    deinit { proxy.close() }

    package func reports() throws -> [ReplicationReport] { try wait { ReplicationReport.all($0, then: $1) } }

    package func compare(
        account: [UInt8], bucket: [UInt8], remotes: [String: Remote], only: String?, repairs: Bool
    ) throws -> [BucketComparison.Summary] {
        try wait { [keys] loop, done in
            loop.objectKeys = keys
            BucketComparison.run(
                loop, account: account, bucket: bucket, remotes: remotes, only: only, repairs: repairs, then: done)
        }
    }

    private func wait<Value: Sendable>(
        _ operation: @escaping @Sendable (ProxyLoop, @escaping (Result<Value, ReplicationFailure>) -> Void) -> Void
    ) throws -> Value {
        let promise = proxy.eventLoop.makePromise(of: Value.self)
        proxy.eventLoop.execute { [proxy] in
            operation(proxy.loop.value) { promise.completeWith($0.mapError { CommandError($0.description) }) }
        }
        return try promise.futureResult.wait()
    }
}
