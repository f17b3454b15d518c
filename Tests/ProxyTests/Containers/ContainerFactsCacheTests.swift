import NIOCore
import Ring
import StorageWire
import Testing

@testable import Proxy

struct ContainerFactsCacheTests {
    @Test func aLoopsCopyEndsWithTheSharedEntry() {
        let (cache, hash, now) = (ContainerFactsCache(), PathHash(high: 1, low: 2), NIODeadline.uptimeNanoseconds(5))
        func insertAndRead() {
            let head = TableHead(account: [97], container: [99], policy: 0, created: .never, put: .never)
            let facts = ContainerFacts(of: hash, head: head)
            cache.insert(facts, generation: cache.generation, now: now)
            for _ in 0..<2 { #expect(cache.facts(of: hash, now: now) === facts) }
        }
        insertAndRead()
        insertAndRead()
        #expect(cache.facts(of: hash, now: now + ContainerFactsCache.lifetime) == nil)
        insertAndRead()
        cache.remove(hash)
        #expect(cache.facts(of: hash, now: now) == nil)
        insertAndRead()
        cache.removeAll()
        #expect(cache.facts(of: hash, now: now) == nil)
    }
}
