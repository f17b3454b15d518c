import Metering
import Testing

@testable import ServiceAssemblies

struct RequestBacklogTests {
    private static let read = StoreRequests(reads: 1, writes: 0, receivedBytes: 0, sentBytes: 10)
    private let scratch: Scratch

    init() throws { scratch = try Scratch() }

    private func open(as sender: String) -> RequestBacklog {
        RequestBacklog(in: scratch.directory, sender: sender, logger: silent)
    }

    /// Delivers all batches, and describes each.
    private func drain(_ backlog: RequestBacklog) -> [String] {
        var seen: [String] = []
        backlog.deliver { batch in
            seen.append("\(batch.sender)\(batch.number) at \(batch.hour): \(batch.byProject["p"]?.reads ?? 0)")
            return true
        }
        return seen
    }

    @Test func countsAreAddedUpByTheHourButNotIntoABatchThatMayHaveArrived() {
        let backlog = open(as: "a")
        backlog.add([("p", Self.read)], hour: 7)
        for hour in [7, 7, 7, 8] {
            backlog.deliver { _ in false }
            backlog.add([("p", Self.read)], hour: hour)
        }
        #expect(drain(backlog) == ["a1 at 7: 1", "a2 at 7: 3", "a3 at 8: 1"])
        #expect(drain(backlog).isEmpty)
    }

    @Test func savedBatchesAreRepeatedUnchangedAfterACrash() throws {
        let crashed = open(as: "a")
        crashed.add([("p", Self.read)], hour: 7)
        try crashed.save()
        #expect(drain(crashed) == ["a1 at 7: 1"])

        let restarted = open(as: "b")
        restarted.add([("p", Self.read)], hour: 7)
        #expect(drain(restarted) == ["a1 at 7: 1", "b1 at 7: 1"])
        try restarted.save()
        #expect(drain(open(as: "c")).isEmpty)
    }

    @Test func manyProjectsMakeSeveralBatchesAndFillTheBacklog() {
        let backlog = open(as: "a")
        backlog.add((0..<RequestBacklog.maxEntries).map { ("\($0)", Self.read) }, hour: 7)
        #expect(backlog.isFull)
        #expect(drain(backlog).count == RequestBacklog.maxEntries / RequestBacklog.maxProjects)
        #expect(!backlog.isFull)
    }
}
