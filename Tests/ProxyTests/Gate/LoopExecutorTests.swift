import NIOCore
import NIOPosix
import Testing

@testable import Proxy

@Suite struct LoopExecutorTests {
    private final class Script {
        let executor: LoopExecutor
        var log: [String] = []
        var callbacks: [String: (Int) -> Void] = [:]

        init(_ eventLoop: any EventLoop) { executor = LoopExecutor(eventLoop, idleTasks: 1) }

        /// Waits until the test calls the callback of that name.
        func wait(_ name: String) async -> Int {
            log.append("\(name) waits")
            let value = await executor.wait { callbacks[name] = $0 }
            log.append("\(name) got \(value)")
            return value
        }
    }

    private struct Failure: Error {}

    /// The log of one turn of an event loop: whatever needs another turn is missing.
    private func log(of body: @escaping @Sendable (Script) -> Void) async throws -> [String] {
        let eventLoop = MultiThreadedEventLoopGroup.singleton.next()
        return try await eventLoop.submit {
            let script = Script(eventLoop)
            body(script)
            return script.log
        }.get()
    }

    @Test func tasksStartAndResumeInlineAndInOrder() async throws {
        let log = try await log { script in
            for name in ["a", "b"] { script.executor.spawn { _ = await script.wait(name) } }
            script.log.append("started")
            script.callbacks["b"]?(1)
            script.log.append("between")
            script.callbacks["a"]?(2)
        }
        #expect(log == ["a waits", "b waits", "started", "b got 1", "between", "a got 2"])
    }

    @Test func tasksNeverNest() async throws {
        let log = try await log { script in
            script.executor.spawn { _ = await script.wait("a") }
            script.executor.spawn {
                script.callbacks["a"]?(1)
                script.executor.spawn { script.log.append("inner") }
                script.log.append("outer ends")
            }
        }
        #expect(log == ["a waits", "outer ends", "a got 1", "inner"])
    }

    private final class Witness {
        let onRelease: () -> Void

        init(onRelease: @escaping () -> Void) { self.onRelease = onRelease }
        deinit { onRelease() }
    }

    @Test func anIdleTaskIsReusedAndHoldsNothingOfItsLastWork() async throws {
        let log = try await log { script in
            var tasks: Set<Int?> = []
            for name in ["a", "b"] {
                script.executor.spawn { [witness = Witness { script.log.append("\(name) released") }] in
                    tasks.insert(withUnsafeCurrentTask { $0?.hashValue })
                    _ = await script.wait(name)
                    withExtendedLifetime(witness) {}
                }
                script.callbacks[name]?(1)
            }
            script.log.append("\(tasks.count) task")
        }
        #expect(log == ["a waits", "a got 1", "a released", "b waits", "b got 1", "b released", "1 task"])
    }

    @Test func aSecondCallbackIsIgnored() async throws {
        let log = try await log { script in
            script.executor.spawn {
                let early: Int = await script.executor.wait { then in [1, 2].forEach(then) }
                script.log.append("early \(early)")
                _ = await script.wait("a")
                _ = await script.wait("b")
            }
            for (name, value) in [("a", 3), ("a", 4), ("b", 5)] { script.callbacks[name]?(value) }
        }
        #expect(log == ["early 1", "a waits", "a got 3", "b waits", "b got 5"])
    }

    /// Runs four steps, two at a time. A step fails if it gets a negative value.
    private func logOfForEach(_ results: [(name: String, value: Int)]) async throws -> String {
        try await log { script in
            script.executor.spawn {
                let end: Void? = try? await script.executor.forEach(4, width: 2) {
                    if await script.wait("\($0)") < 0 { throw Failure() }
                }
                script.log.append(end == nil ? "failed" : "done")
            }
            for (name, value) in results { script.callbacks[name]?(value) }
        }.joined(separator: ", ")
    }

    @Test func forEachKeepsItsWidth() async throws {
        let log = try await logOfForEach([("1", 0), ("2", 0), ("0", 0), ("3", 0)])
        #expect(log == "0 waits, 1 waits, 1 got 0, 2 waits, 2 got 0, 3 waits, 0 got 0, 3 got 0, done")
    }

    @Test func forEachStartsNothingAfterAnErrorAndWaitsForTheRest() async throws {
        let log = try await logOfForEach([("0", -1), ("1", 0)])
        #expect(log == "0 waits, 1 waits, 0 got -1, 1 got 0, failed")
    }
}
