import NIOCore
import Synchronization
import Testing

@testable import DeviceLog

/// Segments are emptied and used again; what was confirmed is forgotten.
struct CompactionTests {
    private let fileSystem = FaultyFileSystem(seed: 3)
    private let index = MemoryIndex()

    private func open(segmentSize: Int = 8 << 10) throws -> DeviceLog {
        var configuration = Configuration.test
        configuration.segmentSize = segmentSize
        configuration.evictionBacklog = 100
        return try DeviceLog.open(
            directory: "/device", identity: testIdentity, fileSystem: fileSystem, configuration: configuration,
            logger: quietLogger, index: index)
    }

    @Test func garbageGoesAndTheRestStays() throws {
        let log = try open()
        func put(_ number: UInt64, at timestamp: UInt64) throws {
            let outcome = log.put(number, at: timestamp, String(repeating: "x", count: 500) + "\(number)")
            guard case .stored(let position) = outcome else { throw DeviceLogError.closed }
            log.confirm(position)
        }
        for round in 1...10 as ClosedRange<UInt64> {
            for number in 0..<10 as Range<UInt64> { try put(number, at: round) }
        }
        try put(99, at: 1)
        let before = log.statistics()
        while try log.compact() {}
        let after = log.statistics()
        #expect(after.segments < before.segments / 2)
        #expect(after.liveBytes == before.liveBytes)
        for number in 0..<10 as Range<UInt64> { #expect(try log.text(number)?.hasSuffix("x\(number)") == true) }
        log.close()
        index.erase()
        let again = try open()
        for number in 0..<10 as Range<UInt64> { #expect(try again.text(number)?.hasSuffix("x\(number)") == true) }
        #expect(again.statistics().liveBytes == before.liveBytes)
    }

    @Test func whatItFindsDamagedIsReported() throws {
        let log = try open()
        log.put(99, at: 1, String(repeating: "y", count: 500)).confirm(log)
        let place = try #require(try log.catalog.object(key(99))).record
        for round in 1...4 as ClosedRange<UInt64> {
            for number in 0..<10 as Range<UInt64> {
                log.put(number, at: round, String(repeating: "x", count: 500)).confirm(log)
            }
        }
        log.close()
        let path = try #require(
            fileSystem.contents().map(\.path).sorted().first { $0.hasSuffix(".segment") })
        // Behind its head, which has the name.
        #expect(fileSystem.flipBit(path, at: Int(place.offset) + 300, bit: 3))
        let again = try open()
        let reported = Mutex<[ObjectKey]>([])
        again.whenDamaged { key in reported.withLock { $0.append(key) } }
        while try again.compact() {}
        #expect(reported.withLock { $0 } == [key(99)])
        #expect(try again.version(of: key(99)).kind == .quarantined)
        #expect(again.statistics().corruptRecords == 1)
    }

    @Test func itIsWatchedAndCanBeEnded() throws {
        final class Watch: Sendable {
            let events = Mutex<[String]>([])
            let mayGoOn = Mutex(false)
        }
        let watch = Watch()
        var configuration = Configuration.test
        configuration.segmentSize = 8 << 10
        configuration.compactionSteering = CompactionSteering(
            begin: { bytes in watch.events.withLock { $0.append("begin \(bytes > 0)") } },
            advance: { bytes, _ in
                watch.events.withLock { $0.append("advance \(bytes > 0)") }
                return watch.mayGoOn.withLock { $0 }
            },
            end: { watch.events.withLock { $0.append("end") } })
        let log = try DeviceLog.open(
            directory: "/device", identity: testIdentity, fileSystem: fileSystem, configuration: configuration,
            logger: quietLogger, index: index)
        log.put(99, at: 1).confirm(log)
        for round in 1...4 as ClosedRange<UInt64> {
            for number in 0..<10 as Range<UInt64> {
                log.put(number, at: round, String(repeating: "x", count: 500)).confirm(log)
            }
        }
        let before = log.statistics()
        #expect(throws: DeviceLogError.closed) { while try log.compact() {} }
        #expect(watch.events.withLock { $0.suffix(2) } == ["begin true", "advance true"])
        watch.mayGoOn.withLock { $0 = true }
        while try log.compact() {}
        #expect(watch.events.withLock { $0.last } == "end")
        #expect(log.statistics().segments < before.segments)
        #expect(try log.text(99) == "body")
    }

    /// Clients wait for the same commits, so compaction takes its time while there is room.
    @Test(arguments: [(200, false), (50, true)]) func itIsInHasteWhenLessIsFreeThanThereIsGarbage(
        percentOfGarbage: Int64, isInHaste: Bool
    ) throws {
        let haste = Mutex<[Bool]>([])
        var configuration = Configuration.test
        configuration.segmentSize = 8 << 10
        configuration.compactionSteering = CompactionSteering(
            begin: { _ in },
            advance: { _, urgency in
                haste.withLock { $0.append(urgency == .shortOfSpace) }
                return true
            },
            end: {})
        let log = try DeviceLog.open(
            directory: "/device", identity: testIdentity, fileSystem: fileSystem, configuration: configuration,
            logger: quietLogger, index: index)
        // One in four stays, so that there is something to copy.
        for round in 1...8 as ClosedRange<UInt64> {
            for number in 0..<10 as Range<UInt64> {
                log.put(number, at: round, String(repeating: "x", count: 500)).confirm(log)
            }
            for number in 0..<3 { log.put(round * 10 + UInt64(number), at: 1, "stays").confirm(log) }
        }
        let statistics = log.statistics()
        let used = statistics.totalBytes - statistics.freeBytes
        fileSystem.plan.capacity = used + statistics.garbageBytes * percentOfGarbage / 100
        try log.compact()
        #expect(haste.withLock { $0.first } == isInHaste)
    }

    /// Each stride waits for a turn, which a busy disk gives seldom.
    @Test(arguments: [(UInt64(2), CompactionSteering.Urgency.routine), (8, .behind)])
    func aLogThatIsMostlyGarbageIsCompactedInLongStrides(rounds: UInt64, expected: CompactionSteering.Urgency) throws {
        let strides = Mutex<[CompactionSteering.Urgency]>([])
        var configuration = Configuration.test
        configuration.segmentSize = 128 << 10
        configuration.compactionSteering = CompactionSteering(
            begin: { _ in },
            advance: { _, urgency in
                strides.withLock { $0.append(urgency) }
                return true
            },
            end: {})
        let log = try DeviceLog.open(
            directory: "/device", identity: testIdentity, fileSystem: fileSystem, configuration: configuration,
            logger: quietLogger, index: index)
        for round in 1...rounds {
            for number in 0..<300 as Range<UInt64> {
                log.put(number, at: round, String(repeating: "x", count: 500)).confirm(log)
                if number % 20 == 0 { log.put(round * 1000 + number, at: 1, "stays").confirm(log) }
            }
        }
        try log.compact()
        let taken = strides.withLock { $0 }
        #expect(Set(taken) == [expected])
        #expect((taken.count == 1) == (expected == .behind))
    }

    /// After a rebuild nothing counts as confirmed; once it is, the space has to come back although nothing else is written.
    @Test func itEndsWhenTheIndexIsBehindOnWhatIsConfirmed() throws {
        let log = try open()
        for round in 1...4 as ClosedRange<UInt64> {
            for number in 0..<10 as Range<UInt64> {
                log.put(number, at: round, String(repeating: "x", count: 500)).confirm(log)
            }
        }
        log.close()
        index.erase()
        let again = try open()
        try again.flushIndex()
        let before = again.statistics()
        #expect(try !again.compact())
        _ = again.takeUnconfirmedAfterRestart()
        again.confirmRestart()
        var rounds = 0
        while try again.compact(), rounds < 100 { rounds += 1 }
        #expect(rounds > 0 && rounds < 100)
        #expect(again.statistics().segments < before.segments)
    }

    /// Writes other objects until nothing is left of the segments of before.
    private static func giveUpOldSegments(_ log: DeviceLog) throws {
        for round in 1...2 as ClosedRange<UInt64> {
            for number in 10..<40 as Range<UInt64> {
                log.put(number, at: round, String(repeating: "x", count: 400)).confirm(log)
            }
        }
        try log.flushIndex()
        while try log.compact() {}
    }

    @Test func anEvictionIsForgottenOnlyWhenNothingCanComeBack() throws {
        let log = try open()
        log.put(1, at: 1).confirm(log)
        log.perform(.delete(key(1), timestamp: 2)).confirm(log)
        #expect(log.perform(.evict(key(1), timestamp: 2)).isStored)
        try log.flushIndex()
        #expect(try log.forgetEvictions() == 0)
        try Self.giveUpOldSegments(log)
        #expect(try log.catalog.object(key(1))?.kind == .evicted)
        #expect(try log.forgetEvictions() == 1)
        #expect(try log.forgetEvictions() == 0)
        try log.flushIndex()
        #expect(try log.catalog.object(key(1)) == nil)
        log.close()
        index.erase()
        // A rebuild may find the tombstone again, the object never.
        #expect(try open().version(of: key(1)).kind != .live)
    }

    @Test func compactionCanRunBetweenThePagesOfAWalk() throws {
        let log = try open()
        log.put(1, at: 1).confirm(log)
        log.perform(.delete(key(1), timestamp: 2)).confirm(log)
        #expect(log.perform(.evict(key(1), timestamp: 2)).isStored)
        try log.flushIndex()
        var compaction: Result<Void, any Error>?
        let forgotten = try log.forgetEvictions {
            if compaction == nil { compaction = Result { try Self.giveUpOldSegments(log) } }
        }
        try #require(compaction).get()
        // A walk goes by the segments that were there when it began.
        #expect(forgotten == 0)
        #expect(try log.forgetEvictions() == 1)
    }

    @Test func anEvictionThatHidesAYoungerRecordOfTheSameTimeStays() throws {
        let log = try open()
        log.put(1, at: 1).confirm(log)
        log.perform(.evict(key(1), timestamp: 1)).confirm(log)
        try Self.giveUpOldSegments(log)
        #expect(try log.catalog.object(key(1))?.kind == .evicted)
        // It comes back, and goes again; the index knows of the first eviction only.
        log.perform(
            .restore(key(1), timestamp: 1, dataTimestamp: 1, metadata: bytes("meta"), body: .inline(bytes("body")))
        ).confirm(log)
        #expect(try log.version(of: key(1)).kind == .live)
        log.perform(.evict(key(1), timestamp: 1)).confirm(log)
        #expect(try log.forgetEvictions() == 0)
        try log.flushIndex()
        log.close()
        index.erase()
        #expect(try open().version(of: key(1)) == .absent)
    }

    /// As those of objects: the index forgets them when no rebuild could find what they hide.
    @Test func anEvictedRowIsForgottenOnlyWhenItCanNotComeBack() throws {
        let log = try open()
        func row(_ name: String, at timestamp: UInt64, deleted: Bool = false) -> Write {
            .row(table(1), Row(name: Array(name.utf8), timestamp: timestamp, deleted: deleted, bytes: 5, count: 1))
        }
        func found(_ log: DeviceLog, _ name: String) throws -> StoredRow.Kind? {
            try log.catalog.row(RowKey(table(1), Array(name.utf8)))?.kind
        }
        for name in ["deleted", "given", "kept"] { #expect(log.perform(row(name, at: 1)).isStored) }
        #expect(log.perform(row("deleted", at: 2, deleted: true)).isStored)
        #expect(log.perform(.evictRow(table(1), name: Array("deleted".utf8), timestamp: 1)) == .missing)
        #expect(log.perform(.evictRow(table(1), name: Array("deleted".utf8), timestamp: 2)).isStored)
        #expect(log.perform(.evictRow(table(1), name: Array("given".utf8), timestamp: 1)).isStored)
        #expect(log.perform(row("deleted", at: 1)) == .superseded(newest: 2))
        #expect(try log.row(table(1), name: Array("given".utf8)) == nil)
        #expect(try log.names(table(1)) == ["kept"])
        #expect(try log.tableInfo(table(1)).stats.total.bytes == 5)
        try log.flushIndex()
        #expect(try log.forgetEvictions() == 0)
        // At its own time it may come back.
        #expect(log.perform(row("given", at: 1)).isStored)
        #expect(try log.names(table(1)) == ["given", "kept"])
        #expect(log.perform(.evictRow(table(1), name: Array("given".utf8), timestamp: 1)).isStored)
        try Self.giveUpOldSegments(log)
        #expect(try found(log, "deleted") == .evicted)
        #expect(try log.forgetEvictions() == 2)
        try log.flushIndex()
        #expect(try found(log, "deleted") == nil && found(log, "given") == nil)
        #expect(try log.names(table(1)) == ["kept"])
        log.close()
        index.erase()
        let again = try open()
        #expect(try again.names(table(1)) == ["kept"])
        #expect(try again.tableInfo(table(1)).stats.total.rows == 1)
    }

    @Test func theLogIsRewrittenWhenTooManyEvictionsWait() throws {
        // Large enough that what every segment has at its beginning is not much garbage.
        let log = try open(segmentSize: 64 << 10)
        // Nothing else gives up the first segments.
        let kept = 1...300 as ClosedRange<UInt64>
        for number in kept { log.put(number, at: 1, String(repeating: "x", count: 400)).confirm(log) }
        let evicted = 1_000..<1_150 as Range<UInt64>
        for number in evicted {
            log.put(number, at: 1, "").confirm(log)
            log.perform(.evict(key(number), timestamp: 1)).confirm(log)
        }
        try log.flushIndex()
        while try log.compact() {}
        var forgotten = try log.forgetEvictions()
        #expect(forgotten == 0)
        while try log.compact() {}
        forgotten = try log.forgetEvictions()
        #expect(forgotten == evicted.count)
        for number in kept { #expect(try log.text(number)?.count == 400) }
        log.close()
        index.erase()
        let again = try open(segmentSize: 64 << 10)
        for number in kept { #expect(try again.text(number)?.count == 400) }
        for number in evicted { #expect(try again.version(of: key(number)) == .absent) }
    }

    @Test func constantGarbageDoesNotHoldUpTheRewriteForEvictions() throws {
        let log = try open(segmentSize: 64 << 10)
        let text = String(repeating: "x", count: 400)
        for number in 1...300 as ClosedRange<UInt64> { log.put(number, at: 1, text).confirm(log) }
        for number in 1_000..<1_150 as Range<UInt64> {
            log.put(number, at: 1, "").confirm(log)
            log.perform(.evict(key(number), timestamp: 1)).confirm(log)
        }
        try log.flushIndex()
        #expect(try log.forgetEvictions() == 0)
        // Some records stay, because a segment without any needs no compaction.
        for time in 1...3000 as ClosedRange<UInt64> {
            log.put(time % 50 == 0 ? 2_000 + time : 2_000, at: time, text).confirm(log)
        }
        for _ in 0..<12 { #expect(try log.compact()) }
        #expect(try log.forgetEvictions() == 150)
    }

    @Test func evictionsAreForgottenWhileCompactionIsBusy() throws {
        let device = Mutex<DeviceLog?>(nil)
        let isLeft = Mutex<[Bool]>([])
        var configuration = Configuration.test
        configuration.driver = .threads
        configuration.segmentSize = 8 << 10
        configuration.gatherMicroseconds = 0
        configuration.compactionPeriod = .milliseconds(1)
        configuration.evictionPeriod = .zero
        @Sendable func writeGarbage(_ log: DeviceLog, round: Int) {
            for step in 1...40 as ClosedRange<UInt64> {
                // The first segment has the most garbage, and each later one has something to copy.
                let (time, stays) = (UInt64(round) * 100 + step, round > 0 && step % 5 == 0)
                log.put(stays ? time : 2, at: time, String(repeating: "x", count: 500)).confirm(log)
            }
        }
        // More garbage comes with each segment that is compacted.
        configuration.compactionSteering = CompactionSteering(
            begin: { _ in }, advance: { _, _ in true },
            end: {
                guard let log = device.withLock({ $0 }) else { return }
                let found = (try? log.catalog.object(key(1))) != nil
                let round = isLeft.withLock { rounds in
                    rounds.append(found)
                    return rounds.count
                }
                if found, round < 200 { writeGarbage(log, round: round) }
            })
        configuration.evictionBacklog = 0
        let log = try DeviceLog.open(
            directory: "/device", identity: testIdentity, fileSystem: fileSystem, configuration: configuration,
            logger: quietLogger, index: index)
        defer { log.close() }
        log.put(1, at: 1).confirm(log)
        log.perform(.evict(key(1), timestamp: 1)).confirm(log)
        device.withLock { $0 = log }
        writeGarbage(log, round: 0)
        let deadline = ContinuousClock.now + .seconds(120)
        while isLeft.withLock({ $0.last != false && $0.count < 200 }), .now < deadline { Pause.milliseconds(5) }
        #expect(isLeft.withLock { $0.last } == false)
    }

    @Test func unconfirmedWritesAreListedAfterARestart() throws {
        let log = try open()
        for number in 1...6 as ClosedRange<UInt64> {
            let outcome = log.put(number, at: 1)
            if number != 3, number != 5 { outcome.confirm(log) }
        }
        #expect(log.statistics().unconfirmedWrites == 2)
        log.close()
        let again = try open()
        let keys = again.takeUnconfirmedAfterRestart()
        #expect(keys.contains(key(3)) && keys.contains(key(5)))
        #expect(!keys.contains(key(1)) && !keys.contains(key(2)))
        #expect(again.takeUnconfirmedAfterRestart().isEmpty)
        // Taken is not done: another start finds them again.
        try again.flushIndex()
        fileSystem.losePower()
        let third = try open()
        #expect(Set(third.takeUnconfirmedAfterRestart()).isSuperset(of: [key(3), key(5)]))
        third.close()
        third.confirmRestart()
        let fourth = try open()
        #expect(Set(fourth.takeUnconfirmedAfterRestart()).isSuperset(of: [key(3), key(5)]))
        fourth.confirmRestart()
        try fourth.flushIndex()
        fileSystem.losePower()
        #expect(try open().takeUnconfirmedAfterRestart().isEmpty)
    }

    @Test func outcomesSayWhatHappened() throws {
        let log = try open()
        #expect(
            log.perform(.updateMetadata(key(1), timestamp: 5, baseDataTimestamp: 1, metadata: bytes(""))) == .missing)
        #expect(log.put(1, at: 5).isStored)
        #expect(log.put(1, at: 5).isStored)
        let conditional = Write.put(
            key(1), timestamp: 9, metadata: bytes(""), body: .inline(bytes("")), condition: .reserved)
        #expect(log.perform(conditional) == .conditionFailed(newest: 9))
        #expect(
            log.perform(.updateMetadata(key(1), timestamp: 6, baseDataTimestamp: 4, metadata: bytes("")))
                == .baseMismatch(newest: 5))
        #expect(log.perform(.delete(key(1), timestamp: 5)).isStored)
        #expect(log.put(1, at: 5) == .superseded(newest: 5))
        #expect(log.put(1, at: 9).isStored)
        let long = Row(name: [UInt8](repeating: 97, count: 2000), timestamp: 1)
        #expect(log.perform(.row(table(1), long)) == .failed(.tooLarge))
        #expect(log.perform(.tableInfo(table(1), transform: { _, _ in .refuse(code: 7) })) == .refused(code: 7))
    }

    @Test func theQueueHasALimit() throws {
        var configuration = Configuration.test
        configuration.maximumQueuedWrites = 3
        let log = try DeviceLog.open(
            directory: "/other", identity: testIdentity, fileSystem: MemoryFileSystem(), configuration: configuration,
            logger: quietLogger)
        let answers = Answers()
        for number in 0..<4 as Range<UInt64> { log.submit(.delete(key(number), timestamp: 1), completion: answers) }
        #expect(answers.outcomes == [.failed(.busy)])
        log.commitOnce()
        #expect(answers.outcomes.count == 4)
        log.close()
        #expect(log.put(1, at: 1) == .failed(.closed))
    }
}

extension WriteOutcome {
    func confirm(_ log: DeviceLog) {
        if case .stored(let position) = self { log.confirm(position) }
    }
}
