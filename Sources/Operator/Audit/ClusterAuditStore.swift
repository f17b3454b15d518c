import Daemon
package import LocalNode
import Logging
package import NIOCore
package import Proxy
import StorageWire
import StoreClient
import Synchronization

/// The audit log's container, in the store's own account and the first storage policy, which cannot be removed.
package struct ClusterAuditStore: AuditStore {
    private let objects: NIOLoopBound<OwnObjects>
    private let isCancelled: @Sendable () -> Bool

    /// Where a call leaves its result, even after the caller has stopped waiting.
    private final class Outcome<Value: Sendable>: Sendable {
        let result = Mutex<Result<Value, StorageFailure>?>(nil)
        let arrival = Wakeup()
    }

    private static let timeout = Duration.seconds(60)

    /// Blocks.
    package init(_ loop: NIOLoopBound<ProxyLoop>, isCancelled: @escaping @Sendable () -> Bool = { false }) throws {
        objects = try loop.eventLoop.submit {
            NIOLoopBound(OwnObjects(loop.value, container: "audit", policy: 0), eventLoop: loop.eventLoop)
        }.wait()
        self.isCancelled = isCancelled
    }

    /// For a process without a proxy: a command, or a node that only stores.
    package static func with<Value>(
        _ directory: ClusterDirectory, isCancelled: @escaping @Sendable () -> Bool = { false },
        _ body: (any AuditStore) throws -> Value
    ) throws -> Value {
        let proxy = try DetachedProxy(
            directory: directory, logger: Logger(label: "audit") { _ in SwiftLogNoOpLogHandler() })
        defer { proxy.close() }
        return try body(ClusterAuditStore(proxy.loop, isCancelled: isCancelled))
    }

    package func create(_ name: String, _ bytes: [UInt8]) throws -> Bool {
        try wait { $0.put(name, [ByteBuffer(bytes: bytes)], replacing: nil, then: $1) }
    }

    package func read(_ name: String) throws -> [UInt8]? {
        let body: ByteBuffer? = try wait { $0.get(name, range: { 0..<$0 }, then: $1) }
        return body?.withUnsafeReadableBytes { Array($0) }
    }

    package func names(prefix: String, after marker: String, limit: Int) throws -> [String] {
        let rows: [TableRow] = try wait { $0.list(prefix: prefix, after: marker, limit: limit, then: $1) }
        return rows.map { String(decoding: $0.name, as: UTF8.self) }
    }

    package func remove(_ name: String) throws {
        try wait { objects, done in objects.remove(name) { done($0.map { .failure($0) } ?? .success(())) } }
    }

    private func wait<Value: Sendable>(
        _ call: @escaping @Sendable (OwnObjects, @escaping (Result<Value, StorageFailure>) -> Void) -> Void
    ) throws -> Value {
        let (outcome, deadline) = (Outcome<Value>(), ContinuousClock.now + Self.timeout)
        objects.eventLoop.execute { [objects] in
            call(objects.value) { result in
                outcome.result.withLock { $0 = result }
                outcome.arrival.change()
            }
        }
        while !isCancelled(), ContinuousClock.now < deadline {
            outcome.arrival.wait(after: 0, nanoseconds: 100_000_000)
            switch outcome.result.withLock({ $0 }) {
            case .success(let value)?: return value
            case .failure(let failure)?:
                throw CommandError("the store has failed (\(failure.reason) \(failure.detail))")
            case nil: continue
            }
        }
        throw CommandError("the store does not respond")
    }
}
