import Access
import Synchronization
import Testing

struct ManagedKeyCacheTests {
    private final class Manager: Sendable {
        let milliseconds = Atomic<UInt64>(1)
        let fetches = Mutex<[ManagedKeyCache.Completion]>([])
        let delivered = Mutex<[ManagedKeyCache.Response]>([])

        func respond(_ response: ManagedKeyCache.Response) throws {
            let open = fetches.withLock { exchange(&$0, with: []) }
            try #require(open.count == 1)
            open[0](response)
        }
    }

    private let manager = Manager()
    private let cache: ManagedKeyCache
    private let key: ManagedKey

    init() throws {
        key = try #require(ManagedKey(id: "k", version: 258, material: Array(repeating: 7, count: 32)))
        cache = ManagedKeyCache(
            use: { .required }, now: { [manager] in manager.milliseconds.load(ordering: .relaxed) * 1_000_000 },
            fetch: { [manager] _, completion in manager.fetches.withLock { $0.append(completion) } })
    }

    private func lookUp(at milliseconds: UInt64) -> ManagedKeyCache.Response? {
        manager.milliseconds.store(milliseconds, ordering: .relaxed)
        return cache.lookUp(.version(1, of: "k")) { [manager] response in
            manager.delivered.withLock { $0.append(response) }
        }
    }

    @Test func requestsShareOneFetchAndDoNotWaitForARefresh() throws {
        #expect(lookUp(at: 1) == nil && lookUp(at: 2) == nil)
        try manager.respond(.success(key))
        #expect(lookUp(at: 1000) == .success(key) && lookUp(at: 3000) == .success(key))
        try manager.respond(.failure(.disabled))
        #expect(lookUp(at: 3001) == .failure(.disabled))
        #expect(manager.delivered.withLock { $0 } == [.success(key), .success(key)])
    }

    @Test func neitherAnOutageNorASlowResponseProlongsAKey() throws {
        #expect(lookUp(at: 1) == nil && lookUp(at: 3000) == nil)
        try manager.respond(.success(key))
        #expect(lookUp(at: 4900) == .success(key))
        try manager.respond(.failure(.unavailable))
        #expect(lookUp(at: 5000) == .success(key) && lookUp(at: 5001) == nil)
    }

    @Test func wrappedBytesNameTheirVersionAndNeedTheirKey() throws {
        let wrapped = try key.wrap([1, 2, 3])
        #expect(try ManagedKey.version(of: wrapped) == 258 && key.unwrap(wrapped) == [1, 2, 3])
        let other = try #require(ManagedKey(id: "other", version: 258, material: key.material))
        #expect(throws: CryptographyError.openingFailed) { try other.unwrap(wrapped) }
    }
}
