import Testing

@testable import DeviceLog

struct IndexHomeTests {
    private let disk = FaultyFileSystem(seed: 1)
    private let ssd = FaultyFileSystem(seed: 2)

    private static func external(_ root: String = "/ssd") -> ExternalIndex {
        ExternalIndex(root: root, name: "d1") { UInt64.random(in: 0...UInt64.max) }
    }

    private func open(
        _ other: FaultyFileSystem? = nil, index: ExternalIndex? = Self.external()
    ) throws(DeviceLogError) -> DeviceLog {
        var configuration = Configuration.test
        configuration.externalIndex = index
        configuration.externalFileSystem = ssd
        return try DeviceLog.open(
            directory: "/device", identity: testIdentity, fileSystem: other ?? disk, configuration: configuration,
            logger: quietLogger)
    }

    private func write(_ number: UInt64, to log: DeviceLog, closing: Bool = true) throws {
        #expect(log.put(number, at: 1).isStored)
        try log.flushIndex()
        if closing { log.close() }
    }

    /// Which of the first objects it has.
    private func objects(_ log: DeviceLog) throws -> [UInt64] { try [1, 2, 3].filter { try log.text($0) != nil } }

    /// A rebuild of so few records writes nothing to the index.
    private func isRebuilt(_ log: DeviceLog) throws -> Bool { try log.catalog.index.state() == nil }

    private func snapshot(_ source: FaultyFileSystem, into target: FaultyFileSystem? = nil) throws -> FaultyFileSystem {
        let target = target ?? FaultyFileSystem(seed: 3)
        for (path, _) in target.contents() { try target.remove(path) }
        for (path, _) in source.contents() {
            let content = try source.readFile(path, limit: 1 << 20) ?? []
            try content.withUnsafeBytes { try target.open(path, .create).write($0, at: 0) }
        }
        return target
    }

    @Test func theIndexMovesWithoutARebuild() throws {
        try write(1, to: open(index: nil))
        for root in ["/ssd", "/ssd", "/other", nil] {
            let log = try open(index: root.map { Self.external($0) })
            #expect(try objects(log) == [1])
            #expect(try !isRebuilt(log))
            #expect(!log.indexHome.isMisplaced)
            let manifests = (disk.contents() + ssd.contents()).map(\.path).filter { $0.hasSuffix("/manifest") }
            #expect(manifests == [root.map { "\($0)/d1/index/manifest" } ?? "/device/index/manifest"])
            log.close()
        }
        #expect(ssd.contents().isEmpty)
    }

    @Test func aPowerLossCostsNoRebuild() throws {
        try write(1, to: open(), closing: false)
        disk.losePower()
        ssd.losePower()
        let log = try open()
        #expect(try objects(log) == [1])
        #expect(try !isRebuilt(log))
    }

    @Test(arguments: [false, true]) func aRestoredDiskDoesNotGetANewerIndex(wasOpen: Bool) throws {
        let log = try open()
        try write(1, to: log, closing: !wasOpen)
        let restored = try snapshot(disk)
        try write(2, to: wasOpen ? log : open())
        #expect(try objects(open(restored)) == [1])
    }

    @Test func aCloneDoesNotGetTheIndexOfItsOriginal() throws {
        try write(1, to: open())
        let clone = try snapshot(disk)
        try write(2, to: open())
        try write(3, to: open(clone))
        #expect(try objects(open()) == [1, 2])
    }

    @Test func anIndexThatWasLeftBehindIsNotBelieved() throws {
        try write(1, to: open())
        let old = try snapshot(ssd)
        try write(2, to: open(index: nil))
        _ = try snapshot(old, into: ssd)
        let log = try open()
        #expect(try objects(log) == [1, 2])
        #expect(log.statistics().objects == 2)
    }

    @Test func anIndexDoesNotFitALogThatHasLostALaterSegment() throws {
        for number: UInt64 in 1...3 { try write(number, to: open()) }
        try disk.remove("/device/log/00000002.segment")
        let outline = try LogOutline(DeviceDirectory(path: "/device", fileSystem: disk), .test)
        #expect(try !outline.continues(IndexState(covered: LogPosition(segment: 1, offset: 256))))
        #expect(try outline.continues(IndexState(covered: LogPosition(segment: 3, offset: 256))))
    }

    @Test func aMissingLogIsRefusedAndANewDiskIsNot() throws {
        try write(1, to: open())
        try open().close()
        for name in disk.list("/device/log") { try disk.remove("/device/log/\(name)") }
        for outage in [FaultyFileSystem.Outage.gone, nil] {
            ssd.plan.outage = outage
            #expect(throws: DeviceLogError.missingLog("/device/log")) { try open() }
        }
        #expect(try objects(open(FaultyFileSystem(seed: 4))).isEmpty)
    }

    @Test(arguments: [FaultyFileSystem.Outage.gone, .readOnly, nil], [false, true])
    func theIndexLeavesADiskThatFailsOrIsFull(outage: FaultyFileSystem.Outage?, isRunning: Bool) throws {
        let index = Self.external()
        var log = try open(index: index)
        try write(1, to: log, closing: !isRunning)
        ssd.plan.outage = outage
        if outage == nil { ssd.plan.capacity = 0 }
        if isRunning {
            log.put(2, at: 1)
            try? log.flushIndex()
            #expect(log.indexHome.needsReopening)
            #expect(log.watch.takeSample().errors == 0)
            #expect(!log.statistics().isReadOnly)
            log.close()
        }
        log = try open(index: index)
        #expect(log.indexHome.isMisplaced && !log.indexHome.needsReopening)
        #expect(try log.text(1) == "body")
        try write(3, to: log)
        #expect(disk.list("/device/index").contains("manifest"))
    }

    @Test func anIdleDeviceNoticesThatItsIndexIsGone() throws {
        let log = try open()
        try write(1, to: log, closing: false)
        ExternalIndex.remove("/ssd/d1", on: ssd)
        #expect(ssd.contents().isEmpty)
        log.measure(withSegments: false)
        #expect(log.indexHome.needsReopening)
    }
}
