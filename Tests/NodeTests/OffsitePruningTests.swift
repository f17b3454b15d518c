import CloudBackups
import Daemon
import JSON
import LocalNode
import PlatformKit
import SQL
import Synchronization
import Testing
import VirtualDisk

@testable import Images
@testable import SiteRecovery

@Suite struct OffsitePruningTests {
    /// A part that has changed whenever the time has.
    private struct BusyPart: CopyPart {
        let name = "busy"
        let title = "a busy part"
        let clock: WallClock

        func changeMark() -> String { "\(clock.seconds)" }
        func export(for place: PartPlace, write: (JSONValue) throws -> Void) {}
        func plan(_ copy: PartCopy, _ recovery: Recovery) {}
        func apply(_ copy: PartCopy, _ recovery: Recovery) -> [PartResult] { [] }
    }

    /// They keep the schedule, which prunes too, from ever being due.
    @Test func backupsThatPartsPromptDoNotPileUp() throws {
        let (scratch, target) = (try Scratch(), try TestSite.Target())
        let seconds = Mutex<UInt64>(500_000 * 3600)
        let clock = WallClock { seconds.withLock { $0 } * WallClock.ticksPerSecond }
        let path = scratch.directory.file("images.db")
        let database = try Database(path: path, migrations: Schema.migrations)
        defer { withExtendedLifetime((database, scratch, target)) {} }
        let backups = CloudBackups(
            services: [CloudBackups.Service("images", path: path, ImagesService.tables)],
            archive: .init(store: MemoryDiskStore()), scratch: scratch.directory.file("copies"),
            world: .system(clock: clock))
        let offsite = OffsiteCopies.Target(name: "offsite", endpoint: target.endpoint, isDefault: true) { nil }
        let copies = OffsiteCopies(
            cloud: "own", days: { 7 }, keys: { [:] }, parts: [BusyPart(clock: clock)], targets: { [offsite] },
            backups: { backups })
        let first = try backups.create(.automatic)
        for _ in 1...8 {
            seconds.withLock { $0 += 60 }
            try copies.chores[0].run { true }
        }
        #expect(try backups.archive.names().map { ($0.time - first.time) / 60 } == [0, 5, 6, 7, 8])
    }
}
