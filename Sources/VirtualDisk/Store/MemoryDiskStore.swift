package import Daemon
package import NIOCore
package import Ring
import Synchronization

/// An object store in memory, for tests. Every call completes before it returns.
package final class MemoryDiskStore: DiskStore {
    private struct State {
        var objects: [String: ByteBuffer] = [:]
        var times: [String: Int64] = [:]
        var isFull = false
        var openReserve: ReserveAccess?
    }

    private let state = Mutex(State())
    private let clock: WallClock

    package init(clock: WallClock = .system) { self.clock = clock }

    /// The names of all objects, sorted.
    package var names: [String] { state.withLock { $0.objects.keys.sorted() } }

    /// The total size of all objects.
    package var storedBytes: Int { state.withLock { $0.objects.values.reduce(0) { $0 + $1.readableBytes } } }

    /// While set, writes fail with `noSpace`. Deletes still work, as in the real store.
    package var isFull: Bool {
        get { state.withLock { $0.isFull } }
        set { state.withLock { $0.isFull = newValue } }
    }

    /// The least access with which a write succeeds while the store is full; `nil` if the reserve is used up.
    package var openReserve: ReserveAccess? {
        get { state.withLock { $0.openReserve } }
        set { state.withLock { $0.openReserve = newValue } }
    }

    package func put(
        _ name: String, _ parts: [ByteBuffer], if condition: StoreCondition, reserveAccess: ReserveAccess,
        then: @escaping DiskCompletion<Bool>
    ) {
        var body = ByteBuffer()
        for part in parts { body.writeImmutableBuffer(part) }
        let result: Result<Bool, DiskError> = state.withLock { state in
            if state.isFull, state.openReserve.map({ reserveAccess < $0 }) ?? true { return .failure(.noSpace) }
            let expected: ByteBuffer? = if case .unchanged(let bytes) = condition { bytes } else { nil }
            guard state.objects[name] == expected else { return .success(false) }
            state.objects[name] = body
            state.times[name] = Int64(clock.ticks) * 10
            return .success(true)
        }
        then(result)
    }

    package func get(_ name: String, _ span: ByteSpan, then: @escaping DiskCompletion<ByteBuffer?>) {
        guard let body = state.withLock({ $0.objects[name] }) else { return then(.success(nil)) }
        let range = span.clamped(toSize: body.readableBytes)
        then(.success(body.getSlice(at: range.lowerBound, length: range.count)))
    }

    package func list(prefix: String, after marker: String, limit: Int, then: @escaping DiskCompletion<[ListedObject]>)
    {
        let matches = state.withLock { $0.objects }.filter { $0.key.hasPrefix(prefix) && $0.key > marker }
        let page = matches.sorted { $0.key < $1.key }.prefix(limit)
        then(.success(page.map { ListedObject(name: $0.key, size: $0.value.readableBytes) }))
    }

    package func time(of name: String, then: @escaping DiskCompletion<Int64?>) {
        then(.success(state.withLock { $0.times[name] }))
    }

    package func delete(_ name: String, then: @escaping DiskCompletion<Void>) {
        state.withLock { state in
            state.objects[name] = nil
            state.times[name] = nil
        }
        then(.success(()))
    }
}
