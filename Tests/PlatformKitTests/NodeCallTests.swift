import JSON
import Synchronization
import Testing

@testable import PlatformKit
@testable import RemoteCalls

struct NodeCallTests {
    private let table = CallTable()
    private let call = NodeCall<Int, [Int]>("test")

    @Test func aRepeatedRequestCostsNothingUntilTheRowsChange() throws {
        let revision = Mutex<UInt64>(1)
        let runs = Mutex(0)
        table.serve(call, revision: { _ in revision.withLock { $0 } }) { request in
            runs.withLock { $0 += 1 }
            return [request, Int(revision.withLock { $0 } / 3)]
        }
        let first = table.response(to: call.message(7))
        #expect(try call.read(first) == [7, 0])
        func askAgain() -> CallResponse { table.response(to: call.message(7, known: first.generation)) }
        #expect(askAgain().body == nil)
        #expect(runs.withLock { $0 } == 1)
        revision.withLock { $0 = 2 }
        #expect(askAgain().body == nil)
        revision.withLock { $0 = 3 }
        #expect(try call.read(askAgain()) == [7, 1])
        #expect(runs.withLock { $0 } == 3)
    }

    @Test func aRefusalReachesTheCallerAndAnUnknownCallIsAnOutage() {
        #expect(table.response(to: call.message(1)).outage != nil)
        table.serve(call) { _ in throw Fault.conflict("no") }
        let fault = #expect(throws: Fault.self) { try call.read(table.response(to: call.message(1))) }
        #expect(fault?.status == 409)
    }

    @Test func aNumberInAStringIsRefused() {
        table.serve(call) { [$0] }
        let response = table.response(to: NodeCall<String, [Int]>("test").message("10"))
        #expect(response.body == nil && response.detail == "'test' is not of type 'integer'")
        #expect(throws: InvalidValue.self) { try call.read(CallResponse(body: .array([.string("10")]))) }
    }
}

struct HangWatchTests {
    /// The first second in which a silent daemon counts as hung.
    private func verdict(process: (Int) -> Int32 = { _ in 1 }, ticks: (Int) -> Int) -> Int? {
        var watch = HangWatch()
        let start = ContinuousClock.now
        return (0...400).first {
            watch.isHung(process($0), responds: $0 == 0, ticks: ticks($0), now: start + .seconds($0))
        }
    }

    @Test func aBusyOrNewDaemonGetsMoreTime() {
        #expect(verdict { _ in 5 } == 20)
        #expect(verdict { $0 } == 300)
        #expect(verdict(process: { $0 < 15 ? 1 : 2 }) { _ in 5 } == 35)
    }
}
