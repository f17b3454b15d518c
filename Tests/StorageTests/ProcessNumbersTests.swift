import Daemon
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
        let leases = ProcessNumberLeases(formats: .current)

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
            fixed: fixed, holder: holder, formats: .current, nodes: processes.map { LocalNode(handler: $0) },
            logger: Logger(label: "test")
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

    @Test func aStorageProcessReportsTheFormatsOfTheProxiesThatRun() {
        let leases = processes[0].leases
        func report() -> ProcessFormats.Report? {
            guard case .nodeCall(let bytes) = leases.reply(to: ProcessFormats.Report.request, now: eventLoop.now) else {
                return nil
            }
            return ProcessFormats.Report(decoding: bytes)
        }
        let (announcing, announced) = (proxy(1), ProcessFormats(written: .current))
        var bareClaim = ByteBuffer()
        bareClaim.writeMultipleIntegers(UInt16(7), UInt64(2), UInt8(0))
        _ = leases.reply(to: bareClaim, now: eventLoop.now)
        #expect(renew(announcing) == [1])
        #expect(report() == .init(own: ProcessFormats(written: .current), proxies: [1: announced, 7: .unannounced]))
        eventLoop.advanceTime(by: .seconds(ProcessFormats.Report.proxySeconds))
        #expect(renew(announcing) == [1])
        #expect(report()?.proxies == [1: announced])
    }

    @Test func storageProcessesHaveDifferentNumbers() {
        let ids = [0, 4, 1022, 1024, 2048]
        #expect(ids.map { ProcessNumbers.number(ofLowestID: $0, among: Set(ids)) } == [0, 4, 1022, 1023, 1021])
        #expect(ProcessNumbers.number(ofLowestID: 1024, among: Set(0...1024)) == nil)
    }
}
