import NIOCore
import Ring
import StorageWire
import Testing

@testable import Proxy

struct ContainerFactsCacheTests {
    @Test func aFullCacheDropsOnlyItsOldestEntries() {
        let (cache, now) = (ContainerFactsCache(), NIODeadline.uptimeNanoseconds(5))
        let head = TableHead(account: [97], container: [99], policy: 0, created: .never, put: .never)
        let all = (0..<10_010).map { ContainerFacts(of: PathHash(high: $0, low: $0), head: head) }
        for facts in all { cache.insert(facts, generation: cache.generation, now: now) }
        let dropped = all.indices.filter { cache.facts(of: all[$0].hash, now: now) == nil }
        #expect(dropped == Array(0..<10), "\(dropped.count) were dropped")
        #expect(all.indices.filter { !all[$0].isLeased(at: now) } == dropped)
    }

    @Test func aContainerThatIsNoLongerUsedIsFreed() {
        let cache = ContainerFactsCache()
        weak var first: ContainerFacts?
        func use(_ number: UInt64) {
            let now = NIODeadline.uptimeNanoseconds(5) + .seconds(10 * Int64(number))
            let head = TableHead(account: [97], container: [99], policy: 0, created: .never, put: .never)
            let facts = ContainerFacts(of: PathHash(high: number, low: number), head: head)
            cache.insert(facts, generation: cache.generation, now: now)
            #expect(cache.facts(of: facts.hash, now: now) === facts)
            if number == 0 { first = facts }
        }
        use(0)
        #expect(first != nil)
        use(1)
        withExtendedLifetime(cache) { #expect(first == nil) }
    }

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
