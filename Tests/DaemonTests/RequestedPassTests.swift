import Synchronization
import Testing

@testable import Daemon

struct RequestedPassTests {
    private final class Worker: Sendable {
        let control = WorkerControl(name: "worker", unit: .objects)
        let starts = Mutex(0)

        init() { control.onRequest { [weak self] in self?.starts.withLock { $0 += 1 } } }

        func pass(_ work: (WorkerControl) -> Void = { _ in }) {
            control.beginPass(total: nil)
            work(control)
            control.endPass()
        }
    }

    @Test func thePassInProgressDoesNotCount() throws {
        let worker = Worker()
        worker.control.beginPass(total: nil)
        let pass = try worker.control.requestPass()
        worker.control.note(error: "of the earlier pass")
        worker.control.endPass()
        #expect(try worker.control.outcome(ofPass: pass) == .pending)
        #expect(worker.starts.withLock { $0 } == 2)
        worker.pass { #expect($0.isAwaited) }
        #expect(try worker.control.outcome(ofPass: pass) == .succeeded)
        #expect(worker.starts.withLock { $0 } == 2)
        #expect(!worker.control.isAwaited)
    }

    @Test func aLaterSuccessDoesNotHideAFailure() throws {
        let worker = Worker()
        let pass = try worker.control.requestPass()
        worker.pass {
            $0.note(error: "first")
            $0.note(error: "second")
            $0.noteRecovery()
        }
        let next = try worker.control.requestPass()
        worker.pass()
        #expect(try worker.control.outcome(ofPass: pass) == .failed(reason: "first"))
        #expect(try worker.control.outcome(ofPass: next) == .succeeded)
    }

    @Test func unfinishedWorkFailsThePassButIsNoError() throws {
        let worker = Worker()
        let pass = try worker.control.requestPass()
        worker.pass { $0.note(unfinished: "a peer is down") }
        #expect(try worker.control.outcome(ofPass: pass) == .failed(reason: "a peer is down"))
        #expect(worker.control.status.errors == 0)
    }

    @Test func aPauseEndsTheWait() throws {
        let worker = Worker()
        let pass = try worker.control.requestPass()
        worker.control.pause()
        #expect(throws: PassRefusal.paused) { try worker.control.outcome(ofPass: pass) }
        #expect(throws: PassRefusal.paused) { try worker.control.requestPass() }
    }

    @Test func aPassThatAStopCutsShortIsNoSuccess() throws {
        let worker = Worker()
        let pass = try worker.control.requestPass()
        worker.pass { $0.stop() }
        #expect(throws: PassRefusal.stopped) { try worker.control.outcome(ofPass: pass) }
        #expect(throws: PassRefusal.stopped) { try worker.control.requestPass() }
    }

    @Test func aWorkerWithoutAStarterRefuses() {
        #expect(throws: PassRefusal.notOnRequest) { try WorkerControl(name: "compactor", unit: .bytes).requestPass() }
    }
}
