import Foundation
import NIOCore
import Synchronization
import Testing

@testable import DeviceLog

/// Writes whose entries of the index have to come from a disk that takes its time.
@Suite(.timeLimit(.minutes(1))) struct ColdWriteTests {
    private final class Reply: WriteCompletion, CompletionSink {
        private let value = Mutex<WriteOutcome?>(nil)
        private let signal = Signal()

        var sink: any CompletionSink { self }
        var isThere: Bool { value.withLock { $0 != nil } }

        func deliver(_ finished: [FinishedWrite]) {
            value.withLock { $0 = finished[0].outcome }
            signal.raise()
        }

        func wait() -> WriteOutcome {
            while true {
                if let outcome = value.withLock({ $0 }) { return outcome }
                signal.wait()
            }
        }
    }

    private let fileSystem = HookedFileSystem()
    private let log: DeviceLog
    /// Reads of the index wait while it is entered.
    private let disk = DispatchGroup()
    private let isReading = Signal()

    /// Object 1 and a row are in a run, and in no cache.
    init() throws {
        var configuration = Configuration.test
        let first = try RunIndexFaultTests.openDevice(fileSystem, configuration)
        first.put(1, at: 10, "old")
        _ = first.perform(.row(table(1), Self.row(at: 10)))
        first.close()
        configuration.driver = .threads
        configuration.indexMemory = 0
        log = try RunIndexFaultTests.openDevice(fileSystem, configuration)
        fileSystem.isCold.store(true, ordering: .relaxed)
        disk.enter()
        fileSystem.onRead { [disk, isReading] path, _, _ in
            guard path.hasSuffix(".run") else { return nil }
            isReading.raise()
            disk.wait()
            return nil
        }
    }

    private static func row(at timestamp: UInt64) -> Row {
        Row(name: Array("name".utf8), timestamp: timestamp, bytes: Int64(timestamp), value: ByteBuffer())
    }

    private func submit(_ write: Write) -> Reply {
        let reply = Reply()
        log.submit(write, completion: reply)
        return reply
    }

    private func put(_ number: UInt64, _ text: String) -> Reply {
        submit(.put(key(number), timestamp: 20, metadata: bytes(""), body: .inline(bytes(text))))
    }

    @Test func otherWritesDoNotWaitForTheRead() throws {
        let (object, row) = (put(1, "new"), submit(.row(table(1), Self.row(at: 20))))
        isReading.wait()
        #expect(put(2, "other").wait().isStored)
        #expect(!object.isThere && !row.isThere)
        disk.leave()
        #expect(object.wait().isStored && row.wait().isStored)
        #expect(try log.text(1) == "new")
        log.close()
    }

    @Test func aSickDeviceFailsWhatIsHeld() throws {
        let object = put(1, "new")
        log.avoid(true)
        #expect(object.wait() == .failed(.unresponsive))
        disk.leave()
        log.avoid(false)
        #expect(put(2, "other").wait().isStored)
        #expect(try log.text(1) == "old")
        log.close()
    }

    @Test func closingCommitsWhatIsHeld() throws {
        let object = put(1, "new")
        disk.leave()
        log.close()
        #expect(object.isThere)
        #expect(try RunIndexFaultTests.openDevice(fileSystem).text(1) == "new")
    }
}

struct HeldWritesTests {
    private let queue = WriteQueue(maximumWrites: 4, maximumBytes: 1000)

    /// The size tells the writes apart.
    private func append(_ write: Write, _ size: Int, isCold: Bool = false) -> DeviceLogError? {
        queue.append(QueuedOperation(operation: .write(write), completion: nil, size: size), isCold: isCold)
    }

    private func taken() -> [Int] {
        var operations: [QueuedOperation] = []
        queue.take(into: &operations)
        return operations.map(\.size)
    }

    @Test func writesOfOneObjectKeepTheirOrder() {
        #expect(append(.reserve(key(1), timestamp: 5), 1, isCold: true) == nil)
        #expect(append(.release(key(1), timestamp: 5), 2) == nil)
        #expect(append(.reserve(key(2), timestamp: 5), 3) == nil)
        #expect(taken() == [3])
        #expect(queue.release(IndexKeys(.evict(key(1), timestamp: 0))?.lane))
        #expect(taken() == [1, 2])
    }

    @Test func aChangeOfATableFollowsItsRows() {
        #expect(append(.evictRow(table(1), name: [1], timestamp: 5), 1, isCold: true) == nil)
        #expect(append(.evictRow(table(2), name: [1], timestamp: 5), 2, isCold: true) == nil)
        #expect(append(.tableInfo(table(1)) { _, _ in .refuse(code: 1) }, 3) == nil)
        #expect(taken() == [1, 3])
        queue.close()
        #expect(taken() == [2])
    }

    @Test func aBarrierFollowsTheRowsOfItsTable() {
        let row = Row(name: [1], timestamp: 5)
        #expect(append(.row(table(1), row), 1, isCold: true) == nil)
        let both = ListedWrite(.delete(key(1), timestamp: 5), in: table(1), row)
        #expect(append(.listed(both), 2, isCold: true) == nil)
        #expect(append(.barrier(table(1)), 3, isCold: true) == nil)
        let order = taken()
        #expect(order.sorted() == [1, 2, 3] && order.last == 3)
    }

    @Test func anExpiryRowStaysAheadOfItsObject() {
        let expiries = TableKey(kind: .expiry, hash: hash(1))
        #expect(append(.row(expiries, Row(name: [1], timestamp: 5)), 1, isCold: true) == nil)
        #expect(append(.delete(key(1), timestamp: 5), 2) == nil)
        #expect(taken() == [1, 2])
    }

    @Test func heldWritesCountAgainstTheLimits() {
        #expect(append(.reserve(key(1), timestamp: 5), 900, isCold: true) == nil)
        #expect(append(.reserve(key(2), timestamp: 5), 200) == .busy)
        for number in 2...4 as ClosedRange<UInt64> {
            #expect(append(.reserve(key(number), timestamp: 5), 0, isCold: true) == nil)
        }
        #expect(append(.reserve(key(5), timestamp: 5), 0) == .busy)
    }
}
