import Daemon
import JSON
import SQL
import Synchronization
import TestDatabases
import Testing

@testable import PlatformKit

final class LeasesTests: Sendable {
    private let place = TestDatabase()
    private let database: Database
    private let seconds = Atomic<UInt64>(1000)
    private let opened = Mutex<[Leases]>([])

    init() throws {
        database = try Database(
            path: place.path, migrations: [Leases.migration, Outbox.migration, Quotas.migration])
    }

    deinit { for leases in opened.withLock({ $0 }) { leases.close() } }

    private func start(_ node: String) throws -> Leases {
        let clock = WallClock { [weak self] in (self?.seconds.load(ordering: .relaxed) ?? 0) * WallClock.ticksPerSecond
        }
        let leases = try Leases(database: database, node: node, world: .system(clock: clock))
        opened.withLock { $0.append(leases) }
        return leases
    }

    private func pass(_ duration: Int64) { seconds.add(UInt64(duration), ordering: .relaxed) }

    @Test func aLeaseIsExclusiveUntilItExpiresAndThenFencesItsHolder() throws {
        let (first, second) = (try start("a"), try start("b"))
        let old = try #require(try first.acquire("work"))
        #expect(try first.acquire("work") == nil)
        pass(Leases.lifetime - 1)
        try first.renew()
        pass(Leases.lifetime - 1)
        #expect(try second.acquire("work") == nil)
        first.close()
        pass(2 * Leases.lifetime)
        let new = try #require(try second.acquire("work"))
        #expect(new.fence > old.fence)
        #expect(throws: Lease.Lost.self) { try self.database.write { try old.check(in: $0) } }
        old.release()
        try database.write { try new.check(in: $0) }
    }

    @Test func aRestartedNodeTakesItsLeasesBackAtOnce() throws {
        let before = try start("a")
        let old = try #require(try before.acquire("work"))
        #expect(try start("a").acquire("work") != nil)
        try before.renew()
        #expect(!old.isHeld)
    }

    @Test func theOutboxKeepsEventsUntilTheyArePublished() throws {
        let leases = try start("a")
        try database.write { rows in
            for type in ["one", "two", "three"] {
                try Outbox.add(Event(type, .null), from: "volume.a", .system(), in: rows)
            }
        }
        var published: [String] = []
        for limit in [1, 9, 9] {
            try Outbox.deliver(from: database, leases: leases) { event in
                guard published.count < limit else { return false }
                published.append(event["event_type"]?.string ?? "")
                return true
            }
        }
        #expect(published == ["one", "two", "three"])
    }

    @Test func aProjectsOwnLimitComesBeforeTheDefault() throws {
        let quotas = try database.write { rows in
            try Quotas.set(["volumes": 5, "gigabytes": 50], of: Quotas.defaults, in: rows)
            for limit in [1, 2] { try Quotas.set(["volumes": limit], of: "p", in: rows) }
            return try Quotas(of: "p", builtIn: ["volumes": 10, "backups": 7], in: rows)
        }
        #expect(["volumes", "gigabytes", "backups", "other"].map { quotas[$0] } == [2, 50, 7, -1])
        try quotas.require(["volumes": 1, "other": .max], used: ["volumes": 1])
        #expect(throws: Quotas.Exceeded.self) { try quotas.require(["volumes": 1], used: ["volumes": 2]) }
    }
}
