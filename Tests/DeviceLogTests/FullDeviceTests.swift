import NIOCore
import Testing

@testable import DeviceLog

/// A device that was full takes writes again once objects are deleted.
struct FullDeviceTests {
    @Test(arguments: [(50, 8), (2800, 10), (16_384, 64), (65_536, 256), (1 << 24, 256)])
    func segmentsFitTheDevice(capacity: Int64, segment: Int) {
        #expect(Configuration().fitted(toCapacity: capacity << 20).segmentSize == segment << 20)
    }

    /// Deleting every third object leaves every segment below the usual threshold for compaction.
    @Test(arguments: [1, 3] as [UInt64])
    func deletingFreesSpace(every step: UInt64) throws {
        let disk = FaultyFileSystem(seed: 1)
        disk.plan.capacity = 10 << 20
        var configuration = Configuration.test
        configuration.segmentSize = 1 << 20
        configuration.maximumInlineBody = 32 << 10
        configuration.reserve = 2 << 20
        let log = try DeviceLog.open(
            directory: "/device", identity: testIdentity, fileSystem: disk, configuration: configuration,
            logger: quietLogger)
        let body = String(repeating: "x", count: 30_000)
        var count: UInt64 = 0
        while case .stored(let position) = log.put(count, at: 1, body) {
            log.confirm(position)
            count += 1
        }
        #expect(log.statistics().isFull)
        for number in stride(from: 0, to: count, by: Int(step)) {
            log.perform(.delete(key(number), timestamp: 2, metadata: ByteBuffer())).confirm(log)
        }
        while try log.compact() {}
        #expect(log.put(count, at: 1, body).isStored)
        for number in 0..<count { #expect(try log.text(number) == (number % step == 0 ? nil : body)) }
    }

    /// No segment gets half empty before the device would reach its reserve.
    @Test func overwritesOnANearlyFullDeviceAreNotRefused() throws {
        let disk = FaultyFileSystem(seed: 1)
        disk.plan.capacity = 8 << 20
        var configuration = Configuration.test
        configuration.segmentSize = 128 << 10
        configuration.maximumInlineBody = 4 << 10
        configuration.maximumMetadata = 256
        configuration.reserve = 256 << 10
        let log = try DeviceLog.open(
            directory: "/device", identity: testIdentity, fileSystem: disk, configuration: configuration,
            logger: quietLogger)
        let (count, body): (UInt64, _) = (1500, String(repeating: "x", count: 4000))
        var random: UInt64 = 1
        for step in 0..<2 * count {
            random = random &* 6_364_136_223_846_793_005 &+ 1_442_695_040_888_963_407
            let outcome = log.put(step < count ? step : (random >> 33) % count, at: step + 1, body)
            try #require(outcome.isStored, "write \(step)")
            outcome.confirm(log)
            if step % 20 == 0 { while try log.compact() { log.tidyIndex() } }
        }
        #expect(log.statistics().objects == count)
    }

    @Test func overwritesDoNotMultiplyTheIndex() throws {
        var configuration = Configuration.test
        configuration.indexRunSize = 4 << 10
        let log = try DeviceLog.open(
            directory: "/device", identity: testIdentity, fileSystem: MemoryFileSystem(capacity: 1 << 30),
            configuration: configuration, logger: quietLogger)
        let index = try #require(log.catalog.index as? RunIndex)
        let count: UInt64 = 400
        var withoutOverwrites: Int64 = 0
        for step in 0..<5 * count {
            log.put(step % count, at: step + 1).confirm(log)
            guard step % 100 == 99 else { continue }
            try log.flushIndex()
            log.tidyIndex()
            let bytes = try index.version.runs.reduce(0) { $0 + $1.size }
            if step < count { withoutOverwrites = bytes }
            try #require(bytes < 2 * withoutOverwrites, "after write \(step)")
        }
        #expect(log.statistics().objects == count)
    }

    @Test func compactionEndsOnADeviceThatHadLargerSegments() throws {
        let disk = FaultyFileSystem(seed: 1)
        func open(segmentSize: Int) throws -> DeviceLog {
            var configuration = Configuration.test
            configuration.segmentSize = segmentSize
            return try DeviceLog.open(
                directory: "/device", identity: testIdentity, fileSystem: disk, configuration: configuration,
                logger: quietLogger)
        }
        let (old, body) = (try open(segmentSize: 256 << 10), String(repeating: "x", count: 3000))
        for step in 0..<500 as Range<UInt64> { old.put(step % 100, at: step + 1, body).confirm(old) }
        old.close()
        let log = try open(segmentSize: 64 << 10)
        log.confirmRestart()
        for step in 500..<700 as Range<UInt64> {
            log.put(step % 100, at: step + 1, body).confirm(log)
            var rounds = 0
            while rounds < 30, try log.compact() { rounds += 1 }
            try #require(rounds < 30)
        }
        #expect(disk.contents().allSatisfy { $0.length <= 64 << 10 })
    }

    /// With one and a half segments free, writes are still accepted, but the device is under pressure.
    @Test(arguments: [0, 96 << 10] as [Int64])
    func sparesGiveWayWhenSpaceIsShort(free: Int64) throws {
        let disk = FaultyFileSystem(seed: 1)
        let log = try DeviceLog.open(
            directory: "/device", identity: testIdentity, fileSystem: disk, configuration: .test, logger: quietLogger)
        for round in 1...12 as ClosedRange<UInt64> {
            log.put(1, at: round, String(repeating: "x", count: 30_000)).confirm(log)
        }
        while try log.compact() {}
        #expect(log.files.hasSpare)
        try disk.appendZeros("/device/other", at: 0, count: 1 << 20)
        disk.plan.capacity = disk.contents().reduce(free) { $0 + Int64($1.length) }
        try log.recycleEmptySegments()
        #expect(!log.files.hasSpare)
        #expect(log.put(2, at: 1).isStored)
    }
}
