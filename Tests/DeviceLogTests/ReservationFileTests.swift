import Glibc
import NIOCore
import Testing

@testable import DeviceLog

struct ReservationFileTests {
    private let files = FaultyFileSystem(seed: 1)

    private func open() throws -> DeviceLog {
        try DeviceLog.open(
            directory: "/device", identity: testIdentity, fileSystem: files, configuration: .test, logger: quietLogger)
    }

    private func restart() throws -> DeviceLog {
        files.losePower()
        return try open()
    }

    private func persist(_ number: UInt64, at timestamp: UInt64, in log: DeviceLog) -> WriteOutcome {
        #expect(log.perform(.reserve(key(number), timestamp: timestamp)) == .missing)
        return log.perform(.persistReservation(key(number), timestamp: timestamp))
    }

    @Test func aPersistedReservationRefusesOlderWritesAfterAPowerLoss() throws {
        let first = try open()
        #expect(persist(1, at: 10, in: first) == .missing)
        #expect(first.perform(.reserve(key(2), timestamp: 10)) == .missing)

        let second = try restart()
        #expect(second.reservationFile.abandoned == [AwaitedWrite(key: key(1), timestamp: 10)])
        #expect(second.put(1, at: 7, "older") == .outdated(floor: 10))
        #expect(second.perform(.persistReservation(key(1), timestamp: 10)) == .conditionFailed(newest: 10))
        // A later reservation of the object does not take its place.
        #expect(persist(1, at: 11, in: second) == .missing)
        #expect(second.perform(.release(key(1), timestamp: 11)) == .missing)
        #expect(persist(3, at: 12, in: second) == .missing)

        let third = try restart()
        #expect(third.put(1, at: 7, "older") == .outdated(floor: 10))
        #expect(third.perform(.forgetGivenUp(key(1), timestamp: 10)) == .missing)
        #expect(try restart().put(1, at: 7, "older").isStored)
    }

    @Test func anAbandonedWriteIsRememberedAndOneThatArrivedIsNot() throws {
        let log = try open()
        #expect(log.perform(.reserve(key(1), timestamp: 10)) == .missing)
        #expect(persist(2, at: 20, in: log) == .missing)
        #expect(log.perform(.giveUp(key(1), timestamp: 10)) == .outdated(floor: 10))
        #expect(log.put(2, at: 20, "arrived").isStored)
        #expect(try restart().reservationFile.abandoned == [AwaitedWrite(key: key(1), timestamp: 10)])
    }

    @Test func aFailedSyncFailsTheRequestAndKeepsTheEarlierEntries() throws {
        let log = try open()
        #expect(persist(1, at: 10, in: log) == .missing)
        files.plan.syncsUntilFailure = 1
        #expect(persist(2, at: 20, in: log) == .failed(.io(errno: EIO)))
        files.plan.syncsUntilFailure = nil
        #expect(try restart().reservationFile.abandoned == [AwaitedWrite(key: key(1), timestamp: 10)])
    }

    @Test func aFailedSaveIsReportedUntilALaterBatchHasRepeatedIt() throws {
        let log = try open()
        #expect(log.perform(.reserve(key(1), timestamp: 10)) == .missing)
        files.plan.syncsUntilFailure = 1
        #expect(log.perform(.giveUp(key(1), timestamp: 10)) == .outdated(floor: 10))
        #expect(log.reservationFile.isUnsaved)
        files.plan.syncsUntilFailure = nil
        #expect(log.put(2, at: 20, "other").isStored)
        #expect(!log.reservationFile.isUnsaved)
        #expect(try restart().put(1, at: 7, "older") == .outdated(floor: 10))
    }

    @Test(arguments: [false, true])
    func forgettingAWriteKeepsAnEarlierOneOfTheSameObject(restarts: Bool) throws {
        var log = try open()
        for timestamp: UInt64 in [10, 20] {
            #expect(log.perform(.reserve(key(1), timestamp: timestamp)) == .missing)
            #expect(log.perform(.giveUp(key(1), timestamp: timestamp)) == .outdated(floor: timestamp))
        }
        if restarts { log = try restart() }
        #expect(log.put(1, at: 15, "between") == .outdated(floor: 20))
        #expect(log.perform(.forgetGivenUp(key(1), timestamp: 20)) == .missing)
        #expect(log.put(1, at: 7, "older") == .outdated(floor: 10))
        #expect(log.perform(.forgetGivenUp(key(1), timestamp: 10)) == .missing)
        #expect(log.put(1, at: 7, "older").isStored)
    }

    @Test(arguments: [false, true])
    func aWriteThatManyLaterOnesHaveDisplacedStillRefusesOlderOnes(restarts: Bool) throws {
        var log = try open()
        for timestamp: UInt64 in 10...30 {
            #expect(log.perform(.reserve(key(1), timestamp: timestamp)) == .missing)
            #expect(log.perform(.giveUp(key(1), timestamp: timestamp)) == .outdated(floor: timestamp))
        }
        if restarts { log = try restart() }
        for timestamp: UInt64 in 11...30 {
            #expect(log.perform(.forgetGivenUp(key(1), timestamp: timestamp)) == .missing)
        }
        #expect(log.put(1, at: 7, "older") == .outdated(floor: 30))
        #expect(log.put(1, at: 31, "newer").isStored)
    }

    @Test func aDamagedFileDoesNotKeepTheDeviceClosed() throws {
        #expect(persist(1, at: 10, in: try open()) == .missing)
        let file = try files.open("/device/reservations", .readWrite)
        try [UInt8(9)].withUnsafeBytes { try file.write($0, at: 21) }
        try file.sync()
        #expect(try restart().reservationFile.abandoned.isEmpty)
    }

    @Test func theFileHasThePersistedReservationsAndTheNewestAbandonedWrites() {
        let abandoned = (1...3000).map { AwaitedWrite(key: key($0), timestamp: 100 + $0) }
        var reservations = Reservations(abandoned: abandoned)
        #expect(reservations.add(key(0), for: 5, newest: 0) == .missing)
        #expect(reservations.takeUnsaved() == nil)
        #expect(reservations.persist(key(0), for: 5) == .missing)
        let newest = abandoned.reversed().prefix(ReservationFile.maximumEntries - 1)
        #expect(reservations.takeUnsaved() == [AwaitedWrite(key: key(0), timestamp: 5)] + newest)
    }
}
