import Daemon
import NIOCore
import PlatformKit
import SQL
import TestDatabases
import Testing

@testable import Images

/// Two nodes on one database. The clock of the second is ahead where the first is meant to look dead.
final class UploadTakeoverTests {
    private let file = TestDatabase()
    private let stores = MemoryStores()
    private let database: Database
    private let way = ImageData.Way(during: "saving", after: "active", state: .there)

    init() throws {
        database = try Database(path: file.path, migrations: Schema.migrations)
        try database.write { rows in
            try rows.run(
                """
                INSERT INTO image (
                    id, status, visibility, min_disk, min_ram, protected, os_hidden, created_at, updated_at)
                VALUES ('i', 'queued', 'shared', 0, 0, 0, 0, 0, 0)
                """)
        }
    }

    private func node(_ name: String, seconds: Int64 = 0) throws -> ImageData {
        var data = ImageData(images: ImageStore(database: database, backends: ImageBackends(stores)) { 0 })
        let clock = WallClock { UInt64(seconds) * WallClock.ticksPerSecond }
        data.uploads = OpenUploads(try Leases(database: database, node: name, world: .system(clock: clock)))
        try data.discardAbandonedUploads(always: true)
        return data
    }

    private func begin(_ name: String, on data: ImageData) throws -> ImageData.Upload {
        let upload = ImageData.Upload(store: 0, name: name)
        try database.write { rows in
            try rows.run("UPDATE image SET status = 'saving'")
            try data.expect(upload, for: "i", rows)
        }
        return upload
    }

    private func store(_ upload: ImageData.Upload, on data: ImageData, midway: @escaping () throws -> Void = {}) throws
    {
        var chunks = [ByteBuffer(bytes: [1, 2, 3])]
        let next: () throws -> ByteBuffer? = {
            if let chunk = chunks.popLast() { return chunk }
            try midway()
            return nil
        }
        let found = try data.take(next, as: upload, ImageData.Format(disk: "raw", container: "bare"), expected: nil)
        try database.write { try data.finish("i", upload, way, found, $0) }
    }

    private func status() throws -> String? {
        try database.read { try $0.row("SELECT status FROM image")?.text("status") }
    }

    @Test func aStartLeavesALiveUploadAlone() throws {
        let first = try node("a")
        try store(begin("u", on: first), on: first) { try self.node("b").sweep() }
        try node("b", seconds: 1000).sweep()
        #expect(try status() == "active")
        #expect(!stores.all[0].isEmpty)
    }

    @Test func aRestartDiscardsItsOwnUploadAtOnce() throws {
        let first = try node("a")
        _ = try begin("u", on: first)
        _ = try node("a")
        #expect(try status() == "queued")
    }

    @Test func aStalledOwnerIsFencedAndLeavesNothing() throws {
        let (first, second) = (try node("a"), try node("b", seconds: Leases.lifetime + 1))
        let stalled = try begin("u", on: first)
        #expect(throws: Lease.Lost.self) {
            try store(stalled, on: first) {
                guard try self.database.read({ try $0.row("SELECT 1 FROM leftover WHERE upload = 'v'") }) == nil else {
                    return
                }
                try second.sweep()
                _ = try self.begin("v", on: second)
            }
        }
        first.discard(stalled)
        try second.sweep()
        #expect(stores.all[0].isEmpty)
        #expect(try status() == "saving")
        try store(ImageData.Upload(store: 0, name: "v"), on: second)
        #expect(try status() == "active")
    }
}
