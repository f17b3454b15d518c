import JSON
import PlatformKit
import SQL
import TestDatabases
import TestWorld
import Testing

@testable import Metering

/// What metering reads from events, well formed or not.
struct NotificationTests {
    private static let timestamp: JSONValue = "2027-01-15 08:00:00.000000"

    private func message(_ type: String, _ payload: JSONValue) -> JSONValue {
        ["message_id": "m", "event_type": .string(type), "timestamp": Self.timestamp, "payload": payload]
    }

    private func event(_ type: String, _ fields: JSONValue) throws -> Notification {
        let payload = JSONValue.object([JSONMember("tenant_id", "p"), JSONMember("id", "r")]).with(fields.members ?? [])
        return try #require(Notification(message(type, payload), now: 0))
    }

    private func items(_ type: String, _ fields: JSONValue) throws -> [UsageItem] {
        UsageItem.all(in: try event(type, fields))
    }

    @Test func aNotificationNeedsAnIDATypeATimeAndAProject() {
        let whole = message("volume.create.end", ["tenant_id": "p"])
        #expect(Notification(whole, now: 0)?.time == 1_800_000_000 * Int.second)
        for name in ["message_id", "event_type", "timestamp", "payload"] {
            let rest = (whole.members ?? []).filter { $0.name != name }
            #expect(Notification(.object(rest), now: 0) == nil)
            #expect(Notification(whole.with([JSONMember(name, [true])]), now: 0) == nil)
        }
        #expect(Notification("text", now: 0) == nil)
        #expect(Notification(message("volume.create.end", ["tenant_id": 5]), now: 0) == nil)
        #expect(Notification(message("identity.user.created", ["tenant_id": "p"]), now: 0) == nil)
    }

    @Test func theProjectIsTheFirstOfItsMembersThatIsAString() throws {
        #expect(try event("image.update", ["tenant_id": 5, "project_id": .null, "owner": "o"]).project == "o")
        #expect(try event("image.update", ["tenantID": "other", "owner": "o"]).project == "p")
    }

    @Test func networkingNestsItsSubject() throws {
        let nested = try event("floatingip.create.end", ["floatingip": ["project_id": "q", "id": "f"]])
        #expect(nested.project == "q")
        #expect(UsageItem.all(in: nested) == [UsageItem(resourceID: "f", name: "floating_ip")])
    }

    @Test func aMemberOfAnotherTypeCountsAsAbsent() throws {
        let sizes: [(JSONValue, Int)] = [(3, 3), (.number(3), 3), (.number(2.5), 0), ("3", 0), (.null, 0), ([3], 0)]
        for (size, quantity) in sizes {
            let found = try items("volume.create.end", ["size": size, "volume_type": 9, "status": [:]])
            #expect(found == [UsageItem(resourceID: "r", name: "volume", quantity: quantity)])
        }
    }

    @Test func aServerCountsOnceLaunchedAndItsDisksAlsoWhileShelved() throws {
        let server: JSONValue = ["instance_id": "s", "instance_type": "small", "disk_gb": 20, "launched_at": "2027"]
        func changed(_ fields: JSONValue) throws -> [UsageItem] {
            try items("compute.instance.update", server.with(fields.members ?? []))
        }
        let disks = UsageItem(resourceID: "disks/s", name: "server_disk", quantity: 20)
        #expect(try changed([:]) == [disks, UsageItem(resourceID: "s", name: "server", variant: "small")])
        #expect(try changed(["launched_at": ""]).map(\.isCounted) == [false, false])
        #expect(try changed(["state": "shelved_offloaded"]).map(\.isCounted) == [true, false])
        #expect(try changed(["local_disk_gb": 5]).first?.quantity == 5)
        #expect(try changed(["local_disk_gb": .null]).first?.quantity == 0)
        #expect(try changed(["instance_type": 7]).last?.variant == "7")
    }

    @Test func eachKindHasItsItems() throws {
        func summary(_ type: String, _ fields: JSONValue) throws -> [String] {
            try items(type, fields).filter(\.isCounted).map { "\($0.resourceID) \($0.name) \($0.quantity)" }
        }
        #expect(try summary("snapshot.create.end", ["volume_size": 2]) == ["r snapshot 2"])
        #expect(try summary("backup.create.end", ["backup_id": "b", "size": 4]) == ["b backup 4"])
        #expect(try summary("backup.create.start", ["size": 4, "status": "creating"]).isEmpty)
        #expect(try summary("image.update", ["size": 9, "status": "deactivated"]) == ["image/r image 9"])
        #expect(try summary("image.update", ["size": 9, "status": "saving"]) == ["image/r image 0"])
        #expect(try summary("trove.backup.create", ["size": 1]) == ["r database_backup 1"])
        #expect(
            try summary("trove.instance.create", ["volume_size": 8]) == ["r/volume database_volume 8", "r database 1"])
        #expect(try summary("port.create.end", [:]).isEmpty)
    }

    @Test func oneSeedGivesTheSameRows() throws {
        func collect() throws -> [String] {
            let file = TestDatabase()
            defer { withExtendedLifetime(file) {} }
            let database = try Database(path: file.path, migrations: Schema.migrations)
            let world = SimulatedProcess(SimulatedTime(seed: 3)).makeWorld()
            try Collector(database: database, world: world).record(event("volume.create.end", ["size": 1]))
            return try database.read { rows in
                try Resource.all(in: rows).map { "\($0.revisedAt)" } + Metric.all(in: rows).map(\.id.text)
                    + UsageSpan.all(in: rows).map(\.id)
            }
        }
        let rows = try collect()
        #expect(rows.count == 3)
        #expect(rows.first == "1800000000000000")
        #expect(try collect() == rows)
    }
}
