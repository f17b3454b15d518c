import StorageWire
import Testing

@testable import Proxy

/// A listener on the node `here`, and events on the node `there`.
@Suite struct EventHubTests {
    private let here = EventHub(run: 1)
    private let there = EventHub(run: 2)
    private let filter = EventFilter(
        account: "a".bytes, bucket: "b".bytes, prefix: "in/".bytes, suffix: [], names: [LiveEvent.Name.put.rawValue])

    init() {
        here.onActivity {}
        there.onActivity {}
    }

    private func event(_ key: String, account: String = "a") -> LiveEvent {
        LiveEvent(
            .put, account: account.bytes, bucket: "b".bytes, key: key.bytes, at: Timestamp(ticks: 1),
            date: ObjectDate(.never, now: .never))
    }

    /// - Parameter other: `nil` if the poll does not arrive.
    private func poll(_ other: EventHub?, losesResponse: Bool = false, isDown: Bool = false) {
        var next = here.tick(as: "here", others: ["there": isDown])?["there"]
        while let sent = next {
            let batch = other?.respond(to: sent)
            next = here.receive(losesResponse ? nil : batch, from: "there", for: sent)
        }
    }

    private func listen() throws -> Int {
        let id = try #require(here.addListener(filter, owner: "a".bytes))
        poll(there)
        #expect(here.phase(of: id) == .opening)
        poll(there)
        #expect(here.phase(of: id) == .open)
        return id
    }

    private func hasEnded(_ id: Int) -> Bool { if case .ended = here.phase(of: id) { true } else { false } }

    @Test func eventsOfBothNodesArriveOnceThoughAResponseIsLost() throws {
        let id = try listen()
        here.publish(event("in/own"))
        for other in [event("in/1"), event("out"), event("in/x", account: "z")] { there.publish(other) }
        poll(there, losesResponse: true)
        poll(there)
        there.publish(event("in/2"))
        poll(there)
        poll(there)
        #expect(here.take(for: id, maxBytes: .max).map(\.key) == ["in/own", "in/1", "in/2"])
        #expect(here.phase(of: id) == .open)
    }

    @Test func aRestartOfTheOtherNodeEndsTheListener() throws {
        let id = try listen()
        poll(EventHub(run: 3))
        #expect(hasEnded(id))
    }

    @Test func aLostNodeEndsListenersAndSoDoesItsReturn() throws {
        let first = try listen()
        for _ in 0..<ListenerTable.maxFailures { poll(nil) }
        #expect(hasEnded(first))
        let second = try #require(here.addListener(filter, owner: []))
        poll(nil)
        #expect(here.phase(of: second) == .opening)
        poll(nil, isDown: true)
        #expect(here.phase(of: second) == .open)
        poll(there)
        #expect(hasEnded(second))
    }

    @Test(arguments: [true, false]) func aFullQueueEndsTheListener(isRemote: Bool) throws {
        let (id, one) = (try listen(), event("in/1"))
        let limit = isRemote ? EventSubscriptions.maxQueuedBytes : ListenerTable.maxQueuedBytes
        for _ in 0...(limit / one.weight) { (isRemote ? there : here).publish(one) }
        #expect(there.isActive == !isRemote)
        poll(there)
        #expect(hasEnded(id))
    }

    @Test func bothNodesBecomeIdleAfterTheLastListener() throws {
        let id = try listen()
        #expect(there.watches("b".bytes, in: "a".bytes) && !there.watches("c".bytes, in: "a".bytes))
        here.removeListener(id)
        #expect(!here.isActive && here.tick(as: "here", others: ["there": false]) == nil)
        for _ in 0..<EventSubscriptions.maxIdleTicks { #expect(there.tick(as: "there", others: [:]) != nil) }
        #expect(there.tick(as: "there", others: [:]) == nil && !there.isActive)
    }

    @Test func oneAccountCannotTakeAllPlaces() {
        func add(as owner: String) -> Int {
            (0..<ListenerTable.maxListeners).compactMap { _ in here.addListener(filter, owner: owner.bytes) }.count
        }
        #expect([add(as: "a"), add(as: "b"), add(as: "c")] == [128, 128, 0])
    }
}
