import ClusterMap
import Daemon
import DeviceLog
import Diagnostics
import Glibc
import LocalNode
import ObjectServer
import PlatformKit
import Ring
import Setup
import Storage
import Synchronization
import Testing

@testable import Node

final class DeviceSetTests {
    private let scratch: Scratch
    private let registry = WorkerRegistry()
    private let opener = DeviceOpener(clusterID: "test", devices: 1, logger: silent)
    private let set: DeviceSet
    /// The devices in the rings of `restart`. Those after the first two are on other nodes.
    private var clusterSize = 2
    /// The replicas of each storage policy; `nil` is one on each device.
    private var policies: [Int?] = [nil]

    init() throws {
        scratch = try Scratch()
        let ring = try TestRing.make(devices: 2)
        let rings = ClusterRings(hasher: TestRing.hasher, account: ring, container: ring, objects: [ring])
        set = try DeviceSet(
            opener: opener, registry: registry, directory: scratch.directory, rings: CurrentRings(rings), logger: silent
        )
    }

    deinit {
        registry.stop()
        set.close()
    }

    private func device(_ id: UInt16) -> NodeDevice {
        NodeDevice(id: id, name: "d\(id)", directory: scratch.directory.file("d\(id)"))
    }

    /// Its directory cannot be made.
    private func broken(_ id: UInt16) throws -> NodeDevice {
        var device = device(id)
        try AtomicFile.write([], to: device.directory)
        device.directory += "/below"
        return device
    }

    @Test func theIndexOfARemovedDeviceIsDeleted() throws {
        let files = POSIXFileSystem()
        let root = scratch.directory.file("ssd")
        let names = [device(0), device(1), device(10)].map {
            ExternalIndex.name(for: DeviceIdentity(clusterID: "test", deviceID: Int($0.id)), at: $0.directory)
        }
        for name in names {
            try files.createDirectory("\(root)/\(name)/index")
            try AtomicFile.write([], to: "\(root)/\(name)/index/1.run")
        }
        let indexes = IndexDirectory(root, clusterID: "test", logger: silent)
        indexes.remove(device(0))
        indexes.remove(ids: [1])
        #expect(try files.list(root) == [names[2]])
    }

    @Test func aDeviceThatLeavesTheMapGoesWithItsCompactor() throws {
        #expect(try set.open([device(0), device(1)], isFounding: true, before: nil).map(\.id) == [0, 1])
        #expect(registry.statuses.map(\.name).sorted() == ["compactor-d0", "compactor-d1"])
        let changes = Mutex<[[UInt16]]>([])
        set.onChange { served in changes.withLock { $0.append(served.map(\.id)) } }
        set.serve([device(1)])
        set.serve([device(1)])
        let seen = changes.withLock { $0 }
        #expect(seen == [[1]])
        #expect(registry.statuses.map(\.name) == ["compactor-d1"])
    }

    @Test func aNodeStartsWithoutAFailedDeviceAndRecordsThat() throws {
        #expect(try set.open([device(0), broken(1)], isFounding: false, before: nil).map(\.id) == [0])
        #expect(try DiskRegister(scratch.directory).entries.mapValues(\.wasAway) == [0: false, 1: true])
    }

    @Test func aNewClusterNeedsAllItsDevices() throws {
        let devices = [device(0), try broken(1)]
        #expect(throws: CommandError.self) { _ = try set.open(devices, isFounding: true, before: nil) }
    }

    @Test func aNodeDoesNotStartWithoutAnyDevice() throws {
        let devices = [try broken(0), try broken(1)]
        #expect(throws: CommandError.self) { _ = try set.open(devices, isFounding: false, before: nil) }
    }

    @Test func aDiskThatWasReplacedMeanwhileIsRefused() throws {
        var disks = try DiskRegister(scratch.directory)
        let log = try opener.open(device(0), disks, isFounding: true, isRetry: false).log
        defer { log.close() }
        try disks.admit(log, as: device(0))
        #expect(disks.entries[0]?.generation == 1)
        disks.entries[0]?.generation = 2
        #expect(throws: CommandError.self) { try disks.admit(log, as: device(0)) }
    }

    /// Opens both devices in a set of their own, as after a restart, and closes them after `body`.
    ///
    /// - Parameter report: what a neighbor remembers of the disks.
    private func restart(
        paths: [String] = [], isFounding: Bool = false, report: DiskStamp.Table = [:],
        _ body: (DeviceSet) throws -> Void = { _ in }
    ) throws {
        let objects = try policies.map { try Self.ring(devices: clusterSize, replicas: $0 ?? clusterSize) }
        let ring = try TestRing.make(devices: clusterSize)
        let rings = ClusterRings(hasher: TestRing.hasher, account: ring, container: ring, objects: objects)
        let next = try DeviceSet(
            opener: opener, registry: registry, directory: scratch.directory, rings: CurrentRings(rings), paths: paths,
            logger: silent)
        _ = next.stamps.receive([:], report: report, from: "neighbor")
        _ = try next.open([device(0), device(1)], isFounding: isFounding, before: rings)
        defer { next.close() }
        try body(next)
    }

    private static func ring(devices: Int, replicas: Int) throws -> Ring {
        var builder = try RingBuilder(partPower: 4, replicas: Double(replicas), minPartHours: 0)
        for zone in 0..<devices {
            try builder.add(RingDevice(zone: zone, ip: "10.0.0.1", port: 1, device: "d\(zone)", weight: 1))
        }
        try builder.rebalance(now: 1)
        return builder.ring()
    }

    @Test func movedDisksAreFoundAndNeverReplacedByEmptyDirectories() throws {
        try restart()
        let paths = ["x", "y"].map(scratch.directory.file)
        for id in 0..<2 { #expect(rename(device(UInt16(id)).directory, paths[id]) == 0) }
        #expect(throws: CommandError.self) { try self.restart() }
        // The second time, the first disk is where the register has it.
        for named in [[paths[0]], []] {
            try restart(paths: named) { #expect($0.served.map(\.id) == [0]) }
            #expect(device(1).isEmpty)
        }
        try PathRequests(scratch.directory).add(paths[1], for: 1)
        try restart { set in
            #expect(set.moves.map(\.to) == paths)
            let logs = set.served.map { ObjectIdentifier($0.log) }
            set.serve((0..<2).map { NodeDevice(id: UInt16($0), name: "d\($0)", directory: paths[$0]) })
            #expect(set.moves.isEmpty)
            #expect(set.served.map { ObjectIdentifier($0.log) } == logs, "the map's new paths close nothing")
        }
        #expect(PathRequests(scratch.directory).path(of: 1) == nil)
        #expect(DeviceLabel.read(in: paths[0])?.generation == 2, "a copy at the old path would be refused")
    }

    private func stampFile(_ id: UInt16) -> String { "\(device(id).directory)/\(DiskStamps.fileName)" }

    /// Runs the node so many minutes from now, and returns the stamps that a snapshot of each disk would have.
    @discardableResult
    private func use(atMinute minute: Int) throws -> [[UInt8]] {
        try restart(isFounding: minute == 0) { $0.renewStamps(now: Self.time(atMinute: minute)) }
        return try [0, 1].map { try AtomicFile.read(stampFile($0), limit: 4096) ?? [] }
    }

    @Test func anOldCopyOfOneDiskIsRefusedUntilAnOperatorWantsIt() throws {
        let snapshot = try use(atMinute: 0)
        try use(atMinute: 120)
        try AtomicFile.write(snapshot[0], to: stampFile(0))
        // The other disk knows, also without the data directory.
        unlink(scratch.directory.file(DiskStamps.fileName))
        for _ in 0..<2 {
            try restart { set in
                set.renewStamps()
                #expect(set.served.map(\.id) == [1])
                #expect(set.oldDisks.map(\.isRefused) == [true])
                var report = StateReport()
                report.oldDisks = set.oldDisks
                #expect(StateReport.findings(["one": report], isAlone: true, data: "data").count == 1)
            }
        }
        unlink(device(0).directory + "/generation")
        for _ in 0..<2 { try restart { #expect($0.served.count == 2 && $0.oldDisks.isEmpty) } }
    }

    @Test func aRecentCopyOfOneDiskIsBehind() throws {
        let snapshot = try use(atMinute: 0)
        try use(atMinute: 5)
        try AtomicFile.write(snapshot[0], to: stampFile(0))
        try restart { set in
            #expect(set.served.map { $0.log.behindCount > 0 } == [true, false])
            #expect(set.oldDisks.isEmpty)
        }
    }

    @Test func disksThatAreRestoredTogetherAreCurrent() throws {
        let snapshot = try use(atMinute: 0)
        try use(atMinute: 120)
        for id in 0..<2 { try AtomicFile.write(snapshot[id], to: stampFile(UInt16(id))) }
        try restart { set in
            #expect(set.served.map(\.log.behindCount) == [0, 0])
            #expect(set.oldDisks.isEmpty)
        }
    }

    /// Takes a member back from this minute to minute 0, and returns what its neighbors remember.
    private func restoreMember(fromMinute minute: Int, withDirectory: Bool = true) throws -> DiskStamp.Table {
        clusterSize = 3
        let snapshot = try use(atMinute: 0)
        try use(atMinute: minute)
        let report = try #require(DiskStamps.Reading(in: device(0).directory).table)
        for id in 0..<2 { try AtomicFile.write(snapshot[id], to: stampFile(UInt16(id))) }
        if withDirectory { try AtomicFile.write(snapshot[0], to: scratch.directory.file(DiskStamps.fileName)) }
        return report
    }

    private static func time(atMinute minute: Int) -> Int { Int(WallClock.system.ticks / 100) + minute * 60_000 }

    @Test(arguments: [false, true])
    func aNeighborKnowsThatAMemberIsOutdated(withDirectory: Bool) throws {
        let report = try restoreMember(fromMinute: 120, withDirectory: withDirectory)
        try restart(report: report) { set in
            set.renewStamps()
            #expect(set.served.isEmpty && set.stamps.inUse.isEmpty)
            #expect(set.oldDisks.map(\.isRefused) == [true, true])
        }
        unlink(device(0).directory + "/generation")
        for _ in 0..<2 { try restart(report: report) { #expect($0.served.map(\.id) == [0]) } }
    }

    @Test func aNeighborKnowsThatAMemberIsBehind() throws {
        try restart(report: restoreMember(fromMinute: 5)) { set in
            #expect(set.served.map { $0.log.behindCount > 0 } == [true, true])
            #expect(set.oldDisks.isEmpty)
        }
    }

    @Test func aMemberThatStartsAloneIsFoundOutdatedLater() throws {
        let report = try restoreMember(fromMinute: 120)
        for minute in 180..<200 { try use(atMinute: minute) }
        try restart { set in
            set.renewStamps(now: Self.time(atMinute: 300))
            let newer = try #require(set.stamps.inUse[0])
            #expect(try !newer.replaces(#require(report[0])), "the neighbor keeps its proof")
            set.reopen(old: set.stamps.receive([:], report: report, from: "neighbor"))
            #expect(set.served.isEmpty)
        }
    }

    @Test func aClusterThatIsRestoredTogetherServes() throws {
        _ = try restoreMember(fromMinute: 120, withDirectory: false)
        let report = try #require(DiskStamps.Reading(in: device(0).directory).table)
        try restart { set in
            #expect(set.served.count == 2 && set.oldDisks.count == 2)
            set.reopen(old: set.stamps.receive([:], report: report, from: "neighbor"))
            #expect(set.served.count == 2 && set.oldDisks.isEmpty)
        }
    }

    @Test func anOutdatedLastCopyServes() throws {
        policies = [1]
        let report = try restoreMember(fromMinute: 120)
        try restart(report: report) { set in
            set.renewStamps()
            #expect(set.served.count == 2)
            #expect(set.oldDisks.map(\.hasLastCopy) == [true, true])
            let newer = try #require(set.stamps.inUse[0])
            #expect(try newer.replaces(#require(report[0])))
        }
        try restart(report: report) { #expect($0.served.count == 2 && $0.oldDisks.isEmpty) }
    }

    @Test func anOutdatedLastCopyServesBesideANewerDiskOfItsNode() throws {
        policies = [1]
        let snapshot = try use(atMinute: 0)
        try use(atMinute: 120)
        try AtomicFile.write(snapshot[0], to: stampFile(0))
        try restart { #expect($0.served.count == 2 && $0.oldDisks.map(\.isRefused) == [false]) }
    }

    @Test func theLastCopyOfOnePolicyRevivesNothingOfAnother() throws {
        policies = [nil, 1]
        try restart(report: restoreMember(fromMinute: 120)) { set in
            var report = StateReport()
            report.oldDisks = set.oldDisks
            let fixes = StateReport.findings(["one": report], isAlone: false, data: "data").map(\.fix)
            #expect(set.served.isEmpty && fixes.count == 2)
            #expect(fixes.allSatisfy { $0.contains("rename") && !$0.contains("aside") })
        }
    }

    @Test func theDisksRememberANeighborsStamps() throws {
        let theirs: DiskStamp.Table = [2: DiskStamp(generation: 1, time: 9, oldest: 5)]
        try restart(isFounding: true) { set in
            set.renewStamps()
            _ = set.stamps.receive(theirs, report: [:], from: "neighbor")
        }
        let stamps = DiskStamps(scratch.directory, reclaimAfter: .seconds(1))
        stamps.recall(from: [device(1)], clusterID: "another")
        #expect(stamps.remembered(of: [2]).isEmpty)
        stamps.recall(from: [device(1)], clusterID: "test")
        #expect(stamps.remembered(of: [2]) == theirs)
    }

    @Test func aDiskThatMissedItsStampsIsNoOldCopy() throws {
        try use(atMinute: 0)
        let stamps = DiskStamps(scratch.directory, reclaimAfter: .seconds(1))
        stamps.learn(DiskStamps.Reading(in: device(1).directory))
        var unwritable = device(0)
        unwritable.directory += "/gone"
        stamps.renew([(unwritable, 1), (device(1), 1)], now: 1 << 50)
        try restart { #expect($0.served.count == 2 && $0.oldDisks.isEmpty) }
    }

    @Test func aNewClassReachesAnOpenDevice() throws {
        var disk = device(0)
        disk.deviceClass = .hdd
        let log = try #require(try set.open([disk], isFounding: true, before: nil).first?.log)
        #expect(log.isRotational)
        disk.deviceClass = .ssd
        set.serve([disk])
        #expect(!log.isRotational)
        #expect(set.served.first?.log === log)
    }

    @Test func aVirtualDiskUsesTheIndexDirectory() throws {
        let facts = [
            "/proc/self/mountinfo": "1 0 254:0 / / rw - ext4 /dev/vda rw", "/virtio1/vda/queue/rotational": "1",
        ]
        let files = SystemFiles(
            read: { facts[$0] }, list: { _ in [] }, resolve: { $0 == "/sys/dev/block/254:0" ? "/virtio1/vda" : $0 },
            run: { _ in nil })
        let root = scratch.directory.file("ssd")
        try ClusterDirectory.makeDirectory(root)
        let opener = DeviceOpener(
            clusterID: "test", devices: 1, indexDirectory: root, topology: DiskTopology(files), logger: silent)
        let log = try opener.open(device(0), DiskRegister(scratch.directory), isFounding: true, isRetry: false).log
        defer { log.close() }
        #expect(!log.isRotational)
        #expect(ClusterDirectory.entries(of: root).count == 1)
    }

    @Test func aRetryDoesNotTakeAnEmptyMountPointForANewDisk() throws {
        var disks = try DiskRegister(scratch.directory)
        disks.entries[0] = DiskRegister.Entry(generation: 1)
        #expect(throws: CommandError.self) { _ = try opener.open(device(0), disks, isFounding: false, isRetry: true) }
        #expect(device(0).isEmpty)
    }
}
