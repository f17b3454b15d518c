import Daemon
import Synchronization
import Testing

struct RepeatedWorkTests {
    @Test func workThatBlocksHoldsUpNoOther() throws {
        let (begun, gate, ticks) = (Semaphore(), Semaphore(), Semaphore())
        let ended = Atomic(0)
        let blocked = try (0..<5).map { _ in
            try RepeatedWork {
                begun.post()
                gate.wait()
                ended.add(1, ordering: .relaxed)
                return .seconds(3600)
            }
        }
        for _ in blocked { begun.wait() }
        let ticker = try RepeatedWork {
            ticks.post()
            return .milliseconds(1)
        }
        for _ in 0..<20 { ticks.wait() }
        ticker.stop()
        #expect(ended.load(ordering: .relaxed) == 0)
        for _ in blocked { gate.post() }
        for work in blocked { work.stop() }
        #expect(ended.load(ordering: .relaxed) == 5)
    }

    @Test func hurryingEndsThePauseUntilItIsStopped() throws {
        let ran = Semaphore()
        let runs = Atomic(0)
        let work = try RepeatedWork {
            runs.add(1, ordering: .relaxed)
            ran.post()
            return .seconds(3600)
        }
        for _ in 0..<10 {
            ran.wait()
            work.hurry()
        }
        ran.wait()
        work.stop()
        work.hurry()
        work.stop()
        #expect(runs.load(ordering: .relaxed) == 11)
    }

    @Test func aWorkerForgetsAnErrorAfterFiveGoodMinutes() {
        let time = Atomic<UInt64>(1000)
        let clock = WallClock { time.load(ordering: .relaxed) * WallClock.ticksPerSecond }
        let control = WorkerControl(name: "test", unit: .objects, wallClock: clock)
        control.note(error: "no space")
        for (seconds, error) in [(1000, "no space"), (1299, "no space"), (1300, "")] {
            time.store(UInt64(seconds), ordering: .relaxed)
            control.endPass()
            #expect(control.status.lastError == error)
        }
        #expect(control.status.errors == 1)
    }
}
