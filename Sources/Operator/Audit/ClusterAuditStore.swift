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
    private let loop: NIOLoopBound<ProxyLoop>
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
        self.loop = loop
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
        try wait { try await $0.put(name, [ByteBuffer(bytes: bytes)], replacing: nil) }
    }

    package func read(_ name: String) throws -> [UInt8]? {
        let body: ByteBuffer? = try wait { try await $0.get(name) }
        return body?.withUnsafeReadableBytes { Array($0) }
    }

    package func names(prefix: String, after marker: String, limit: Int) throws -> [String] {
        let rows: [TableRow] = try wait { try await $0.list(prefix: prefix, after: marker, limit: limit) }
        return rows.map { String(decoding: $0.name, as: UTF8.self) }
    }

    package func remove(_ name: String) throws {
        try wait { try await $0.remove(name) }
    }

    private func wait<Value: Sendable>(
        _ call: nonisolated(nonsending) @escaping @Sendable (OwnObjects) async throws -> Value
    ) throws -> Value {
        let (outcome, deadline) = (Outcome<Value>(), ContinuousClock.now + Self.timeout)
        objects.eventLoop.execute { [loop, objects] in
            loop.value.future { try await call(objects.value) }.whenComplete { result in
                outcome.result.withLock { $0 = result.mapError { OperationError(wrapping: $0).asFailure } }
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
