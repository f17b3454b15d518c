package import NIOCore
package import Proxy
package import Ring
import StorageWire
package import VirtualDisk

/// The cluster as virtual disks use it: a hidden container for each storage policy, with retries.
package final class ClusterDiskStore: DiskStore, @unchecked Sendable {
    // Unchecked: the state is used only on `eventLoop`.

    private typealias Attempt<Value> = nonisolated(nonsending) @Sendable (OwnObjects) async throws -> Value

    private let eventLoop: any EventLoop
    private let proxy: NIOLoopBound<ProxyLoop>
    private let container: String
    private let policy: UInt8
    private let retryTime: TimeAmount?
    private lazy var objects = OwnObjects(proxy.value, container: container, policy: policy)
    /// No request is tried again after this.
    private var lastRetry = NIODeadline.distantFuture
    private var readsInFlight = 0
    /// Bounded by the callers, which limit the bytes that they have in flight.
    private var waitingReads = CircularBuffer<(weight: Int, start: () -> Void)>()
    private var isStartingReads = false

    /// Each may hold a response of 512 KiB.
    private static let maximumReads = 48
    /// So many gathered ranges count as one read.
    private static let rangesPerRead = 16
    private static let firstPause = TimeAmount.milliseconds(20)
    private static let longestPause = TimeAmount.milliseconds(500)

    /// - Parameter retryTime: how long a request waits for an unreachable store; `nil` for as long as it takes.
    package init(
        _ proxy: NIOLoopBound<ProxyLoop>, on eventLoop: any EventLoop, container: String = "volumes", policy: UInt8,
        retryingFor retryTime: TimeAmount?
    ) {
        self.proxy = proxy
        self.eventLoop = eventLoop
        self.container = container
        self.policy = policy
        self.retryTime = retryTime
    }

    /// Makes all requests fail that the store has not answered within this time, so that the process can exit.
    package func stopRetrying(after time: TimeAmount) {
        eventLoop.execute { [self] in lastRetry = min(lastRetry, eventLoop.now + time) }
    }

    package func put(
        _ name: String, _ parts: [ByteBuffer], if condition: StoreCondition, reserveAccess: ReserveAccess,
        then: @escaping DiskCompletion<Bool>
    ) {
        let expected: ByteBuffer? = if case .unchanged(let bytes) = condition { bytes } else { nil }
        onLoop { [self] in
            retry({ try await $0.put(name, parts, replacing: expected, reserveAccess: reserveAccess) }, then: then)
        }
    }

    package func get(_ name: String, _ span: ByteSpan, then: @escaping DiskCompletion<ByteBuffer?>) {
        read({ try await $0.get(name, range: span.clamped(toSize:)) }, then: then)
    }

    package func getImmutable(_ name: String, _ range: Range<Int>, then: @escaping DiskCompletion<ByteBuffer?>) {
        read({ try await $0.getImmutable(name, range: range) }, then: then)
    }

    package func gather(
        _ ranges: [(name: String, range: Range<Int>)], then: @escaping @Sendable ([ByteBuffer?]) -> Void
    ) {
        let weight = (ranges.count + Self.rangesPerRead - 1) / Self.rangesPerRead
        read(weight: weight, { await $0.gather(ranges) }, then: { then((try? $0.get()) ?? ranges.map { _ in nil }) })
    }

    private func read<Value: Sendable>(
        weight: Int = 1, _ attempt: @escaping Attempt<Value>, then: @escaping DiskCompletion<Value>
    ) {
        onLoop { [self] in
            let start = { [self] in
                retry(attempt) { [self] result in
                    readsInFlight -= weight
                    then(result)
                    startReads()
                }
            }
            waitingReads.append((weight, start))
            startReads()
        }
    }

    package func list(prefix: String, after marker: String, limit: Int, then: @escaping DiskCompletion<[ListedObject]>)
    {
        let attempt: Attempt<[ListedObject]> = { objects in
            try await objects.list(prefix: prefix, after: marker, limit: limit).map { ListedObject($0) }
        }
        onLoop { [self] in retry(attempt, then: then) }
    }

    package func delete(_ name: String, then: @escaping DiskCompletion<Void>) {
        onLoop { [self] in retry({ try await $0.remove(name) }, then: then) }
    }

    package func time(of name: String, then: @escaping DiskCompletion<Int64?>) {
        let attempt: Attempt<Int64?> = { objects in
            try await objects.open(name).map { Int64($0.reply.dataTimestamp.ticks) * 10 }
        }
        onLoop { [self] in retry(attempt, then: then) }
    }

    private func onLoop(_ body: @escaping @Sendable () -> Void) {
        if eventLoop.inEventLoop { body() } else { eventLoop.execute(body) }
    }

    /// A read may complete before it returns, so this is a loop and not a recursion.
    private func startReads() {
        guard !isStartingReads else { return }
        isStartingReads = true
        while readsInFlight < Self.maximumReads, let read = waitingReads.popFirst() {
            readsInFlight += read.weight
            read.start()
        }
        isStartingReads = false
    }

    private func retry<Value: Sendable>(
        _ attempt: @escaping Attempt<Value>, since firstFailure: NIODeadline? = nil,
        then: @escaping DiskCompletion<Value>
    ) {
        proxy.value.spawn { [self] in
            do { then(.success(try await attempt(objects))) } catch {
                let since = firstFailure ?? eventLoop.now
                let waited = eventLoop.now - since
                let error = self.error(for: OperationError(wrapping: error).asFailure)
                guard case .unavailable = error, eventLoop.now < lastRetry, retryTime.map({ waited < $0 }) ?? true
                else { return then(.failure(error)) }
                // Not a sleep of the task, because the request has to fail if the event loop shuts down meanwhile.
                let pause = min(max(waited, Self.firstPause), Self.longestPause)
                eventLoop.scheduleTask(in: pause) { [self] in retry(attempt, since: since, then: then) }
                    .futureResult.whenFailure { _ in then(.failure(error)) }
            }
        }
    }

    private func error(for failure: StorageFailure) -> DiskError {
        guard let known = proxy.value.cluster.policies.first(where: { $0.index == policy }) else {
            return .invalid("there is no storage policy with the number \(policy)")
        }
        guard !known.isEventual else {
            return .invalid("the storage policy \(known.name) is eventually consistent, so it cannot hold volumes")
        }
        switch failure.reason {
        case .full: return .noSpace
        case .corrupt: return .corrupt("no replica of an object is intact")
        default: return .unavailable("\(failure.reason) \(failure.detail)")
        }
    }
}

extension ListedObject {
    fileprivate init(_ row: TableRow) {
        self.init(name: String(decoding: row.name, as: UTF8.self), size: Int(row.bytes))
    }
}
