package import NIOCore
import Ring
import StorageWire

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
    typealias Operation<Item, Value> = @Sendable (ProxyLoop, Item, @escaping StorageCallback<Value>) -> Void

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
    func run<Value: Sendable>(
        _ operation: @escaping @Sendable (ProxyLoop, @escaping StorageCallback<Value>) -> Void
    ) throws -> Value {
        try map([0]) { loop, _, done in operation(loop, done) }[0]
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

    /// The same for an operation that is a task on the loop's `LoopExecutor`, and throws a `StorageFailure`.
    func mapTasks<Item: Sendable, Value: Sendable>(
        _ items: [Item], _ task: @escaping @Sendable (ProxyLoop, Item) async throws -> Value
    ) throws -> [Value] {
        try map(items) { loop, item, done in
            loop.executor.spawn {
                do { done(.success(try await task(loop, item))) } catch {
                    done(.failure(error as? StorageFailure ?? StorageFailure(.refused, "\(error)")))
                }
            }
        }
    }

    private func start<Item: Sendable, Value: Sendable>(
        _ item: Item, attempt: Int = 1, _ operation: @escaping Operation<Item, Value>
    ) -> EventLoopFuture<Value> {
        let promise = loop.eventLoop.makePromise(of: Value.self)
        loop.eventLoop.scheduleTask(in: attempt == 1 ? .zero : Self.retryDelay) { [loop] in
            operation(loop.value, item) { promise.completeWith($0.mapError { $0 }) }
        }
        guard attempt < maxAttempts else { return promise.futureResult }
        return promise.futureResult.flatMapError { _ in start(item, attempt: attempt + 1, operation) }
    }

    /// The reply of one device. A failure is thrown.
    func ask(_ request: StorageRequest, of device: UInt16) throws -> StorageReply {
        try run { loop, done in loop.ask(request, of: device, then: done) }
    }

    /// What a majority holds of a table, even if it is lost.
    func state(of table: TableTarget) throws -> TableState { try states(of: [table])[0] }

    func states(of tables: [TableTarget]) throws -> [TableState] {
        try map(tables) { loop, table, done in
            TableRead.runUnchecked(loop, table) { outcome in
                switch outcome {
                case .unavailable(let failure): done(.failure(failure))
                case .state(let state): done(.success(state))
                }
            }
        }
    }

    /// Visits each page of a listing.
    func forEachPage(of table: TableTarget, includesDeleted: Bool = false, _ visit: (TablePage) throws -> Void) throws {
        var next: [UInt8]? = []
        while let marker = next {
            let page: TablePage = try run {
                TablePage.read($0, table, after: marker, limit: 1_000, includesDeleted: includesDeleted, completion: $1)
            }
            try visit(page)
            next = page.next
        }
    }
}

extension ProxyLoop {
    func ask(_ request: StorageRequest, of device: UInt16, then: @escaping StorageCallback<StorageReply>) {
        guard let node = cluster.nodes.node(ofDevice: device) else {
            return then(.failure(StorageFailure(.noDevice, "no node has device \(device)")))
        }
        node.ask(request, within: limits.writeTimeout, on: eventLoop).assumeIsolated().whenSuccess { reply in
            if case .failed(let failure) = reply { then(.failure(failure)) } else { then(.success(reply)) }
        }
    }
}

extension Ring {
    /// Includes the devices without partitions, which may still hold data.
    var allDevices: [UInt16] { devices.compactMap { $0.map { UInt16(truncatingIfNeeded: $0.id) } } }
}
