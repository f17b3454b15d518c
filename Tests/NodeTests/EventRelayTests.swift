import JSON
import Metering
import PlatformKit
import SQL
import Synchronization
import TestDatabases
import Testing

@testable import CloudRuntime

final class EventRelayTests {
    private struct NoStores: BulkStores {
        let places: [BulkPlace] = []

        func objects(_ place: Int) throws -> any BulkStore { throw Fault.ending }
        func first() -> Int? { nil }
    }

    private final class Bus: Sendable {
        private let state = Mutex<(room: Int, ids: [String])>((0, []))

        var ids: [String] { state.withLock { $0.ids } }

        /// It fails after so many more notifications.
        func accept(_ count: Int) { state.withLock { $0.room = count } }

        func send(_ notification: JSONValue) -> Bool {
            state.withLock { state in
                guard state.room > 0, let id = notification["message_id"]?.string else { return false }
                state.room -= 1
                state.ids.append(id)
                return true
            }
        }
    }

    private let backlog = TestDatabase()
    private let usage = TestDatabase()
    private let bus = Bus()
    private let metering: MeteringService

    init() throws {
        let configuration = MeteringConfiguration(
            database: usage.path, nodeID: "n", version: "1", interval: 60, stores: NoStores(), caller: { _ in nil },
            service: { _ in nil }, post: { _, _, _ in 200 }, storeUsage: { _ in nil }, world: .system())
        metering = try MeteringService(configuration, logger: silent)
    }

    deinit { metering.close() }

    private func open() throws -> EventRelay {
        let relay = try EventRelay(database: backlog.path, node: "n", world: .system(), logger: silent) {
            [bus] in bus.send($0)
        }
        relay.use(EventRelay.Meter(concerns: metering.concerns) { [metering] in try metering.record($0) })
        return relay
    }

    private func event(_ id: String) -> JSONValue {
        [
            "message_id": .string(id), "event_type": "volume.create.end", "timestamp": "2025-01-15 08:00:00.000000",
            "payload": ["tenant_id": "p", "id": .string(id), "size": 1],
        ]
    }

    /// The consumer of each event that waits.
    private func waiting() throws -> [String?] {
        try Database(path: backlog.path, migrations: EventRelay.migrations)
            .read { try $0.rows("SELECT consumer FROM backlog") }.map { $0.text("consumer") }
    }

    @Test func noServiceCallsTheBusEvenWhileItWorks() throws {
        bus.accept(1)
        #expect(try open().offer(event("a"), to: [.metering, .bus]))
        #expect(bus.ids.isEmpty)
        #expect(try waiting() == ["bus"])
    }

    @Test func aFullBacklogDropsItsOldestEvent() throws {
        let relay = try open()
        #expect(try relay.backlog(of: .bus) == 0)
        try Database(path: backlog.path, migrations: EventRelay.migrations).write {
            try $0.run("INSERT INTO backlog VALUES ('bus', 1, '{}'), ('bus', 2, '{}'), ('bus', 1000000, '{}')")
        }
        #expect(relay.offer(event("a"), to: [.bus]))
        #expect(try relay.backlog(of: .bus) == EventRelay.capacity)
    }

    @Test func aNewEventDoesNotOvertakeTheBacklog() throws {
        let relay = try open()
        #expect(relay.offer(event("a"), to: [.bus]))
        bus.accept(10)
        #expect(relay.offer(event("b"), to: [.bus]))
        #expect(bus.ids.isEmpty)
        try relay.catchUp(.bus) { true }
        #expect(bus.ids == ["a", "b"])
        #expect(try waiting().isEmpty)
    }

    @Test func aProgramWithoutMeteringKeepsEventsAcrossARestart() throws {
        bus.accept(10)
        let relay = try open()
        relay.use(nil)
        #expect(relay.offer(event("a"), to: [.metering, .bus]))
        #expect(bus.ids.isEmpty)
        relay.leases.close()
        try open().catchUp(.bus) { true }
        #expect(bus.ids == ["a"])
    }

    @Test func signInsHaveAShortBacklogOfTheirOwn() throws {
        let relay = try open()
        try Database(path: backlog.path, migrations: EventRelay.migrations).write {
            try $0.run("INSERT INTO backlog VALUES ('bus-access', 1, '{}'), ('bus-access', 50001, '{}')")
        }
        #expect(relay.offer(["event_type": "identity.authenticate"], to: [.bus]))
        #expect(try waiting().count == 2)
        #expect(relay.offer(event("a"), to: [.bus]))
        #expect(try waiting().count == 3)
    }

    @Test func aSignInWaitsForNoLockOfTheBacklogs() throws {
        let relay = try open()
        func signIn() -> Bool { relay.offer(["message_id": "a", "event_type": "identity.authenticate"], to: [.bus]) }
        let other = try Database(path: backlog.path, migrations: EventRelay.migrations)
        // A file has one writer anyway.
        let isKept = try other.isOnServer ? other.write(locking: ["bus", "bus-access"]) { _ in signIn() } : signIn()
        #expect(isKept)
        bus.accept(10)
        try relay.catchUp(.busAccess) { true }
        #expect(bus.ids == ["a"])
        #expect(try waiting().isEmpty)
    }

    @Test func anInterruptedDeliveryContinuesAfterARestartWithoutRepeats() throws {
        let relay = try open()
        for id in ["a", "b", "c"] { #expect(relay.offer(event(id), to: [.bus])) }
        bus.accept(1)
        #expect(throws: (any Error).self) { try relay.catchUp(.bus) { true } }
        relay.leases.close()
        bus.accept(10)
        try open().catchUp(.bus) { true }
        #expect(bus.ids == ["a", "b", "c"])
    }
}
