package import Access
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

    package func reports() throws -> [ReplicationReport] {
        try wait { loop in loop.future { try await ReplicationReport.all(loop) } }
    }

    package func siteStatus() throws -> SiteStatus? {
        try wait { [keys] loop in
            loop.objectKeys = keys
            return loop.future { try await SiteStatus.read(loop) }
        }
    }

    package func survey(users: UserFile, settings: [String: String]) throws -> SiteSurvey {
        try SiteSurvey(proxy.loop, users: users, settings: settings)
    }

    package func compare(
        account: [UInt8], bucket: [UInt8], remotes: [String: Remote], only: String?, repairs: Bool
    ) throws -> [BucketComparison.Summary] {
        try wait { [keys] loop in
            loop.objectKeys = keys
            return loop.future {
                try await BucketComparison.run(
                    loop, account: account, bucket: bucket, remotes: remotes, only: only, repairs: repairs)
            }
        }
    }

    private func wait<Value: Sendable>(_ start: @escaping @Sendable (ProxyLoop) -> EventLoopFuture<Value>) throws
        -> Value
    {
        do {
            return try proxy.eventLoop.flatSubmit { [proxy] in start(proxy.loop.value) }.wait()
        } catch let failure as ReplicationFailure {
            throw CommandError(failure.description)
        }
    }
}
