package import NIOCore
import Ring
package import StorageWire

/// An event loop that runs only while somebody waits for it, as that of a simulation does.
package protocol DrivenEventLoop {
    func run<Value: Sendable>(until future: EventLoopFuture<Value>) throws -> Value
}

extension EventLoopFuture where Value: Sendable {
    fileprivate func block() throws -> Value {
        guard let driven = eventLoop as? any DrivenEventLoop else { return try wait() }
        return try driven.run(until: self)
    }
}

/// Runs the operations of a proxy for a command, which waits for each. Not for use on an event loop.
struct BlockingProxy {
    typealias Operation<Item, Value> = @Sendable (ProxyLoop, Item) async throws -> Value

    let cluster: Cluster
    private let loop: NIOLoopBound<ProxyLoop>
    private let maxAttempts: Int

    private static let width = 16
    private static let retryDelay = TimeAmount.milliseconds(250)

    /// - Parameter maxAttempts: of an operation that fails.
    init(_ loop: NIOLoopBound<ProxyLoop>, maxAttempts: Int) throws {
        self.loop = loop
        self.maxAttempts = maxAttempts
        cluster = try loop.eventLoop.submit { loop.value.cluster }.block()
    }

    func now() throws -> Timestamp { try loop.eventLoop.submit { [loop] in loop.value.timestamps.next() }.block() }

    func pause(for time: TimeAmount) throws { try loop.eventLoop.scheduleTask(in: time) {}.futureResult.block() }

    /// - Throws: the `StorageFailure` of the last attempt.
    @discardableResult
    func run<Value: Sendable>(_ operation: @escaping @Sendable (ProxyLoop) async throws -> Value) throws -> Value {
        try map([0]) { loop, _ in try await operation(loop) }[0]
    }

    /// Runs an operation for each item, several at a time.
    func map<Item: Sendable, Value: Sendable>(
        _ items: [Item], _ operation: @escaping Operation<Item, Value>
    ) throws -> [Value] {
        var values: [Value] = []
        for first in stride(from: 0, to: items.count, by: Self.width) {
            let running = items[first...].prefix(Self.width).map { start($0, operation) }
            // None is left running when this throws.
            _ = try EventLoopFuture.whenAllComplete(running, on: loop.eventLoop).block()
            values += try running.map { try $0.block() }
        }
        return values
    }

    private func start<Item: Sendable, Value: Sendable>(_ item: Item, _ operation: @escaping Operation<Item, Value>)
        -> EventLoopFuture<Value>
    {
        loop.eventLoop.flatScheduleTask(in: .zero) { [loop, maxAttempts] in
            let loop = loop.value
            return loop.future {
                for _ in 1..<maxAttempts {
                    do { return try await operation(loop, item) } catch { await loop.sleep(Self.retryDelay) }
                }
                do { return try await operation(loop, item) } catch { throw StorageFailure(reporting: error) }
            }
        }.futureResult
    }

    /// The reply of one device. A failure is thrown.
    func ask(_ request: StorageRequest, of device: UInt16) throws -> StorageReply {
        try run { try await $0.replicas.reply(to: request, from: device) }
    }

    /// What a majority holds of a table, even if it is lost.
    func state(of table: TableTarget) throws -> TableState { try states(of: [table])[0] }

    func states(of tables: [TableTarget]) throws -> [TableState] {
        try map(tables) { loop, table in try await loop.replicas.readUnchecked(table) }
    }

    /// Visits each page of a listing.
    func forEachPage(of table: TableTarget, includesDeleted: Bool = false, _ visit: (TablePage) throws -> Void) throws {
        var next: [UInt8]? = []
        while let marker = next {
            let page = try run {
                try await $0.replicas.page(table, after: marker, limit: 1_000, includesDeleted: includesDeleted)
            }
            try visit(page)
            next = page.next
        }
    }
}

extension StorageFailure {
    /// The failure behind an operation's error, for callers outside the proxy.
    package init(reporting error: any Error) {
        self = (error as? OperationError)?.asFailure ?? error as? StorageFailure ?? StorageFailure(.refused, "\(error)")
    }
}

extension Ring {
    /// Includes the devices without partitions, which may still hold data.
    var allDevices: [UInt16] { devices.compactMap { $0.map { UInt16(truncatingIfNeeded: $0.id) } } }
}
