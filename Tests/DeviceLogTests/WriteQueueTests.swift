import Synchronization
import Testing

@testable import DeviceLog

@Suite(.timeLimit(.minutes(1)))
struct WriteQueueTests {
    private static let copy = QueuedOperation(
        operation: .relocate(RecordHeader(kind: .put)), completion: nil, size: 0, isPatient: true)
    private static let write = QueuedOperation(operation: .write(.pendingDone(id: 1)), completion: nil, size: 0)

    private static func queue() -> WriteQueue { WriteQueue(maximumWrites: 100, maximumBytes: 1_000) }

    @Test func whatIsPatientWaitsForAWrite() async {
        let queue = Self.queue()
        #expect(queue.append(Self.copy) == nil)
        let thread = DeviceThread(name: "company") { queue.waitForCompany(milliseconds: 600_000) }
        #expect(queue.append(Self.copy) == nil)
        #expect(queue.append(Self.write) == nil)
        // Would not come to an end within the limit.
        thread.join()
        #expect(queue.count == 3)
    }

    @Test func copiesArriveTogetherWhileWritesWaitForSpace() {
        let queue = Self.queue()
        queue.admitWrites(garbage: 0)
        #expect(queue.append(Self.write) == nil)
        #expect(queue.append(internal: Array(repeating: Self.copy, count: 200)))
        #expect(queue.count == 200)
        queue.close()
        #expect(queue.count == 201)
        #expect(!queue.append(internal: [Self.copy]))
    }

    @Test func nobodyWaitsForCompanyThatIsThereOrForNothing() {
        let queue = Self.queue()
        queue.waitForCompany(milliseconds: 600_000)
        #expect(queue.append(Self.copy) == nil)
        queue.waitForCompany(milliseconds: 1)
        #expect(queue.append(Self.write) == nil)
        queue.waitForCompany(milliseconds: 600_000)
        var taken: [QueuedOperation] = []
        queue.take(into: &taken)
        #expect(taken.count == 2)
        // What is left alone again waits again.
        #expect(queue.append(Self.copy) == nil)
        queue.close()
        queue.waitForCompany(milliseconds: 600_000)
    }
}
