package import Access
package import Daemon
package import NIOCore
import Ring
package import StorageWire

/// Makes the changes that a device must not make by itself once a container has a fence, and keeps first what snapshots
/// see (decision 115). Its calls may come from any thread.
package final class FencedRecords: @unchecked Sendable {
    // Unchecked: everything happens on `eventLoop`.

    private let eventLoop: any EventLoop
    private let loop: ProxyLoop
    private let cluster: @Sendable () -> Cluster
    private var adopting: Set<ObjectAddress> = []

    /// The replicator's next pass meets the others again.
    private static let maxAdoptions = 256

    package init(
        eventLoop: any EventLoop, workers: WorkerPool, timestamps: TimestampSource, limits: StoreLimits,
        keys: ObjectKeys? = nil, foreignSources: (any ForeignSources)? = nil,
        cluster: @escaping @Sendable () -> Cluster
    ) {
        self.eventLoop = eventLoop
        self.cluster = cluster
        loop = ProxyLoop(
            eventLoop: eventLoop, cluster: cluster(), timestamps: timestamps, workers: workers, limits: limits)
        loop.objectKeys = keys
        loop.foreignSources = foreignSources
    }

    /// The epoch in which a record was written; `nil` for one that no snapshot includes.
    package static func epoch(of head: ObjectHead) -> UInt64? {
        KeptName.isFrozen(head.object) ? head.label.epoch : nil
    }

    /// Deletes an expired object, unless it has changed since `time`.
    package func expire(_ head: ObjectHead, policy: UInt8, at time: Timestamp) -> EventLoopFuture<StorageFailure?> {
        run(on: head, policy: policy) { [self] target in
            try await loop.records.delete(try await loop.histories.target(target, reaching: 0), at: time)
        }
    }

    /// See `FailedWrite.adopt`.
    ///
    /// - Parameter head: any version's, for its name.
    @discardableResult
    package func adopt(_ head: ObjectHead, at address: ObjectAddress, fence: UInt64) -> EventLoopFuture<StorageFailure?>
    {
        run(on: head, policy: address.policy) { [self] target in
            guard adopting.count < Self.maxAdoptions, adopting.insert(address).inserted else { return }
            defer { adopting.remove(address) }
            try await FailedWrite(loop: loop, record: target, address: address).adopt(reaching: fence)
        }
    }

    private func run(
        on head: ObjectHead, policy: UInt8, _ change: @escaping @Sendable (ObjectTarget) async throws -> Void
    )
        -> EventLoopFuture<StorageFailure?>
    {
        eventLoop.flatSubmit { [self] in
            loop.future { [self] in
                loop.cluster = cluster()
                let target = ObjectTarget(
                    cluster: loop.cluster, policy: policy, account: head.account, container: head.container,
                    object: head.object)
                guard let target else { return .unknownPolicy }
                do { try await change(target.forDeletion) } catch { return OperationError(wrapping: error).asFailure }
                return nil
            }
        }
    }
}
