import NIOCore
import Testing

@testable import DeviceLog

struct ReservationsTests {
    private static func log() throws -> DeviceLog {
        try DeviceLog.open(
            directory: "/device", identity: testIdentity, fileSystem: MemoryFileSystem(), configuration: .test,
            logger: quietLogger)
    }

    private static func put(_ time: UInt64, _ condition: WriteCondition = .none) -> Write {
        .put(
            key(1), timestamp: time, metadata: ByteBuffer(), body: .inline(ByteBuffer(string: "\(time)")),
            condition: condition)
    }

    private static func restore(_ time: UInt64, body: UInt64) -> Write {
        .restore(
            key(1), timestamp: time, dataTimestamp: body, metadata: ByteBuffer(),
            body: .inline(ByteBuffer(string: "\(body)")))
    }

    private static func isStored(_ outcome: WriteOutcome) -> Bool { if case .stored = outcome { true } else { false } }

    private static func isExcluded(_ outcome: WriteOutcome) -> Bool {
        if case .excluded = outcome { true } else { false }
    }

    @Test func nobodyElseWritesAReservedObject() throws {
        let log = try Self.log()
        #expect(log.perform(.reserve(key(1), timestamp: 10)) == .missing)
        #expect(log.perform(.reserve(key(1), timestamp: 11)) == .conditionFailed(newest: 10))
        #expect(Self.isExcluded(log.perform(Self.put(20))))
        #expect(Self.isExcluded(log.perform(.delete(key(1), timestamp: 20))))
        #expect(Self.isStored(log.perform(.delete(key(2), timestamp: 20))))
        #expect(Self.isStored(log.perform(Self.put(10, .reserved))))
        // It ends with the write that it is for.
        #expect(Self.isStored(log.perform(Self.put(20))))
    }

    @Test func withoutItsReservationAConditionalWriteIsRefused() throws {
        let log = try Self.log()
        #expect(log.perform(Self.put(10, .reserved)) == .conditionFailed(newest: 10))
        #expect(log.perform(.reserve(key(1), timestamp: 10)) == .missing)
        #expect(log.perform(.giveUp(key(1), timestamp: 10)) == .outdated(floor: 10))
        #expect(log.perform(Self.put(10, .reserved)) == .conditionFailed(newest: 10))
        // What follows has to be above it, wherever else it may have arrived.
        #expect(log.perform(.reserve(key(1), timestamp: 9)) == .superseded(newest: 10))
        #expect(log.perform(.reserve(key(1), timestamp: 11)) == .missing)
    }

    /// Else it would be shown, and then something older than it by its clients' clocks.
    @Test func nothingOlderThanAWriteThatWasGivenUpIsTaken() throws {
        let log = try Self.log()
        #expect(Self.isStored(log.perform(Self.put(5))))
        #expect(log.perform(.reserve(key(1), timestamp: 10)) == .missing)
        #expect(log.perform(.giveUp(key(1), timestamp: 10)) == .outdated(floor: 10))
        #expect(log.perform(Self.put(7)) == .outdated(floor: 10))
        #expect(log.perform(.delete(key(1), timestamp: 7)) == .outdated(floor: 10))
        #expect(log.perform(Self.restore(8, body: 7)) == .outdated(floor: 10))
        // By its body that one is older too.
        #expect(log.perform(Self.restore(12, body: 7)) == .outdated(floor: 10))
        // What is there, and new metadata for it.
        #expect(Self.isStored(log.perform(Self.put(5))))
        #expect(Self.isStored(log.perform(Self.restore(6, body: 5))))
        // The write itself, from a device that it reached.
        #expect(Self.isStored(log.perform(Self.restore(10, body: 10))))
        #expect(Self.isStored(log.perform(Self.put(11))))
    }

    /// By its time the metadata is newer than what comes, and counts for nothing.
    @Test func newMetadataOfWhatIsThereLetsNothingPast() throws {
        let log = try Self.log()
        #expect(Self.isStored(log.perform(Self.put(5))))
        let update = Write.updateMetadata(key(1), timestamp: 25, baseDataTimestamp: 5, metadata: ByteBuffer())
        #expect(Self.isStored(log.perform(update)))
        #expect(log.perform(.reserve(key(1), timestamp: 30)) == .missing)
        #expect(log.perform(.giveUp(key(1), timestamp: 30)) == .outdated(floor: 30))
        #expect(log.perform(Self.restore(26, body: 20)) == .outdated(floor: 30))
    }

    @Test func whatIsNowhereIsForgotten() throws {
        let log = try Self.log()
        #expect(log.perform(.reserve(key(1), timestamp: 10)) == .missing)
        #expect(log.perform(.giveUp(key(1), timestamp: 10)) == .outdated(floor: 10))
        #expect(log.perform(.giveUp(key(1), timestamp: 10)) == .missing)
        #expect(log.perform(.forgetGivenUp(key(1), timestamp: 9)) == .missing)
        #expect(log.perform(Self.put(7)) == .outdated(floor: 10))
        #expect(log.perform(.forgetGivenUp(key(1), timestamp: 10)) == .missing)
        #expect(Self.isStored(log.perform(Self.put(7))))
    }

    /// Others may have stored it, though the batch with it is lost here.
    @Test func aWriteThatIsLostWithItsBatchIsGivenUp() {
        var reservations = Reservations()
        for isDurable in [true, false] {
            #expect(reservations.add(key(1), for: 10, newest: 0) == .missing)
            reservations.fulfil(key(1), for: 10)
            reservations.endBatch(isDurable: isDurable)
            #expect(!reservations.holds(key(1), for: 10))
            #expect(reservations.floor(of: key(1)) == (isDurable ? 0 : 10))
        }
    }

    @Test func whatWasSentToNobodyLeavesNoTrace() throws {
        let log = try Self.log()
        #expect(log.perform(.reserve(key(1), timestamp: 10)) == .missing)
        #expect(log.perform(.release(key(1), timestamp: 10)) == .missing)
        #expect(Self.isStored(log.perform(Self.put(7))))
    }

    @Test func aReleaseIsRememberedForFiveMinutesAtLeastButNotForEver() {
        let minute: UInt64 = 6_000_000
        var reservations = Reservations()
        for time in 1...6 as ClosedRange<UInt64> { reservations.release(key(1), for: time * minute) }
        for time in 7...12 as ClosedRange<UInt64> {
            reservations.release(key(1), for: time * minute)
            let late = (time - 5) * minute
            #expect(reservations.add(key(1), for: late, newest: 0) == .superseded(newest: late))
        }
        reservations.release(key(1), for: 13 * minute)
        #expect(reservations.add(key(1), for: minute, newest: 0) == .missing)
    }

    /// It may arrive twice, or after its end: others would wait for nobody.
    @Test func whatIsOverIsNotReservedAgain() throws {
        let log = try Self.log()
        #expect(log.perform(.reserve(key(1), timestamp: 10)) == .missing)
        #expect(log.perform(.release(key(1), timestamp: 10)) == .missing)
        #expect(log.perform(.reserve(key(1), timestamp: 10)) == .superseded(newest: 10))
        #expect(log.perform(.release(key(1), timestamp: 12)) == .missing)
        #expect(log.perform(.reserve(key(1), timestamp: 12)) == .superseded(newest: 12))
        // Another one is not held up, also when its clock is behind.
        #expect(log.perform(.reserve(key(1), timestamp: 11)) == .missing)
    }

    @Test func aDeletionEndsItsReservation() throws {
        let log = try Self.log()
        #expect(log.perform(.reserve(key(1), timestamp: 10)) == .missing)
        #expect(Self.isStored(log.perform(.delete(key(1), timestamp: 10))))
        #expect(Self.isStored(log.perform(Self.put(11))))
    }
}
