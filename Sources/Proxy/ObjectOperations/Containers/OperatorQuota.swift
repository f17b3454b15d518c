package import NIOCore
import StorageWire

/// Reads and changes the quota of an account or a bucket that its owner cannot change. Bound to its event loop.
package struct OperatorQuota {
    /// The quotas are `nil` where there is none.
    package struct Usage: Sendable {
        package let exists: Bool
        package let bytes, objects: Int64
        package let maxBytes, maxObjects: UInt64?
    }

    private let loop: ProxyLoop
    private let target: TableTarget

    package init(_ loop: ProxyLoop, account: [UInt8], bucket: [UInt8]?) {
        self.loop = loop
        target =
            bucket.map { TableTarget(cluster: loop.cluster, account: account, container: $0) }
            ?? TableTarget(cluster: loop.cluster, account: account)
    }

    private var names: (bytes: [StaticString], objects: StaticString) {
        target.isContainer
            ? ([Quotas.imposedBytes], Quotas.imposedCount)
            : (["X-Account-Quota-Bytes", Quotas.legacy], "X-Account-Quota-Count")
    }

    /// Asks a majority of the replicas.
    package func usage() -> EventLoopFuture<Usage> {
        let promise = loop.eventLoop.makePromise(of: Usage.self)
        TableRead.run(loop, target) { outcome in
            switch outcome {
            case .unavailable(let failure): promise.fail(failure)
            case .state(let state):
                promise.succeed(
                    Usage(
                        exists: state.isLive, bytes: state.bytes, objects: state.count,
                        maxBytes: names.bytes.compactMap { state.head?.value(of: $0)?.decimal }.first,
                        maxObjects: state.head?.value(of: names.objects)?.decimal))
            }
        }
        return promise.futureResult
    }

    /// `nil` leaves a quota as it is, and a negative number removes it. Returns false for what has been deleted.
    package func set(bytes: Int64?, objects: Int64?) -> EventLoopFuture<Bool> {
        func item(_ name: StaticString, _ value: Int64) -> ObjectHead.Header {
            ObjectHead.Header(name: Array("\(name)".utf8), value: value < 0 ? [] : Array("\(value)".utf8))
        }
        var items: [ObjectHead.Header] = []
        if let bytes { items = [item(names.bytes[0], bytes)] + names.bytes.dropFirst().map { item($0, -1) } }
        if let objects { items.append(item(names.objects, objects)) }
        let promise = loop.eventLoop.makePromise(of: Bool.self)
        // An account has no table before its first bucket.
        TableChanges.update(loop, target, creates: !target.isContainer, policy: UpdateTable.anyPolicy, metadata: items)
        {
            (outcome: TableChanges.Outcome) in
            switch outcome {
            case .stored: promise.succeed(true)
            case .unavailable(let failure): promise.fail(failure)
            case .deleted, .missing, .notEmpty, .policyConflict: promise.succeed(false)
            }
        }
        return promise.futureResult
    }
}
