import Logging
import NIOCore
import NIOEmbedded
import Storage
import StorageWire
import Synchronization
import Testing

struct ProcessNumbersTests {
    private final class Process: StorageHandler {
        let isDown = Atomic(false)
        private let leases = ProcessNumberLeases()

        func handle(_ request: StorageRequest, call: ServerCall) {
            guard !isDown.load(ordering: .relaxed), case .nodeCall(let message) = request,
                let reply = leases.reply(to: message, now: call.eventLoop.now)
            else { return call.reply(.failed(StorageFailure(.unreachable))) }
            call.reply(reply)
        }

        func ended(_ call: ServerCall) {}
    }

    private let eventLoop = EmbeddedEventLoop()
    private let processes = [Process(), Process()]

    /// All proxies draw 1, 2, 3 and so on.
    private func proxy(_ holder: UInt64, fixed: Int? = nil) -> ProcessNumberClaim {
        let draws = Atomic(0)
        return ProcessNumberClaim(
            fixed: fixed, holder: holder, nodes: processes.map { LocalNode(handler: $0) }, logger: Logger(label: "test")
        ) { draws.add(1, ordering: .relaxed).newValue }
    }

    private func renew(_ claims: ProcessNumberClaim...) -> [Int] {
        var numbers: [Int] = []
        for claim in claims {
            claim.renew(on: eventLoop).assumeIsolated().whenSuccess { numbers.append($0) }
            eventLoop.run()
        }
        return numbers
    }

    @Test func proxiesThatDrawOneNumberEndWithDifferentOnes() {
        let (first, second) = (proxy(1), proxy(2))
        #expect(renew(first) == [1])
        processes[0].isDown.store(true, ordering: .relaxed)
        #expect(renew(second, first) == [2, 1])
        #expect(renew(proxy(3, fixed: 1), first) == [1, 3])
        eventLoop.advanceTime(by: .minutes(2))
        #expect(renew(proxy(4)) == [1])
    }

    @Test func proxiesThatStartAloneSettleAtTheNextRenewal() {
        let (first, second) = (proxy(1), proxy(2))
        for process in processes { process.isDown.store(true, ordering: .relaxed) }
        #expect(renew(first, second) == [1, 1])
        for process in processes { process.isDown.store(false, ordering: .relaxed) }
        #expect(renew(first, second) == [1, 2])
    }

    @Test func storageProcessesHaveDifferentNumbers() {
        let ids = [0, 4, 1022, 1024, 2048]
        #expect(ids.map { ProcessNumbers.number(ofLowestID: $0, among: Set(ids)) } == [0, 4, 1022, 1023, 1021])
        #expect(ProcessNumbers.number(ofLowestID: 1024, among: Set(0...1024)) == nil)
    }
}
