import Access
import Daemon
import LocalNode
import Membership
import NIOCore
import PlatformKit
import Proxy
import StorageWire
import Testing

@testable import Node

/// On a node without peers, whose key manager is a closure.
final class KeyLookupTests {
    private let scratch: Scratch
    private let map: MapService
    private let calls: NodeCalls
    private let knownKeys = KnownKeys()
    private let material = String(repeating: "07", count: ObjectKeys.length)

    init() throws {
        scratch = try Scratch()
        (map, calls) = try scratch.nodeWithoutPeers()
    }

    deinit { map.close() }

    private func serve(_ respond: @escaping @Sendable (KeyLookup.Request) throws -> KeyLookup.Response) {
        let table = CallTable()
        table.serve(KeyLookup.call, mayBlock: false, respond)
        calls.use(services: table)
    }

    private func lookUp(_ query: KeyQuery = .version(1, of: "id")) throws -> ManagedKeyCache.Response {
        let later = map.eventLoop.makePromise(of: ManagedKeyCache.Response.self)
        let cache = KeyLookup.cache(map: map, calls: calls, known: knownKeys)
        if let known = cache.lookUp(query, later: { later.succeed($0) }) { later.succeed(known) }
        return try later.futureResult.wait()
    }

    @Test func aReadAsksForAVersionAndAWriteForANameInAProject() throws {
        serve { [material] request in
            KeyLookup.Response(
                id: "\(request.project ?? "-")/\(request.key)", material: material, version: request.version ?? 9)
        }
        let read = try lookUp(.version(3, of: "id")).get()
        #expect(read.id == "-/id" && read.version == 3)
        #expect(read.material == [UInt8](repeating: 7, count: ObjectKeys.length))
        let write = try lookUp(.newest(account: Array("AUTH_p".utf8), name: Array("name".utf8))).get()
        #expect(write.id == "p/name" && write.version == 9)
        // With no project at all, the key manager would take the name for the id of anybody's key.
        #expect(try lookUp(.newest(account: Array("other".utf8), name: Array("name".utf8))).get().id == "/name")
    }

    @Test func aKeysFactsComeWithItAndWithItsRefusal() throws {
        serve { _ in KeyLookup.Response(id: "id", refusal: "disabled", name: "payroll", creator: "ann", isNew: true) }
        _ = try lookUp()
        let facts = (0..<2).map { _ in knownKeys.facts(for: .version(1, of: "id")) }
        #expect(facts.map { $0?.isNew } == [true, false])
        #expect(facts[0]?.name == "payroll" && facts[0]?.creator == "ann")
    }

    @Test func aRefusalIsPassedOn() throws {
        serve { _ in KeyLookup.Response(refusal: KeyRefusal.disabled.rawValue) }
        #expect(try lookUp() == .failure(.disabled))
    }

    @Test func beforeTheFirstKeyAnOutageStopsNoWrite() throws {
        let write = KeyQuery.newest(account: Array("AUTH_p".utf8), name: Array("name".utf8))
        #expect(try lookUp(write) == .failure(.unknown))
        serve { _ in KeyLookup.Response(refusal: KeyRefusal.disabled.rawValue) }
        #expect(try lookUp(write) == .failure(.disabled))
    }

    @Test func withoutAUsableResponseTheKeyIsUnavailable() throws {
        #expect(try lookUp() == .failure(.unavailable))
        for response in [
            KeyLookup.Response(refusal: "newer"), KeyLookup.Response(id: "id", material: "07", version: 1),
        ] {
            serve { _ in response }
            #expect(try lookUp() == .failure(.unavailable))
        }
        serve { _ in throw Fault(500, "It has failed.") }
        #expect(try lookUp() == .failure(.unavailable))
    }
}
