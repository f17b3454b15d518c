import StorageWire
import Daemon
import NIOCore

extension ReplicaLoop {
    /// Runs `step` for each index, at most `width` at once, and gives the event loop a turn between two steps.
    ///
    /// - Parameter control: the worker whose pace and pause may delay each step.
    func runSteps(
        _ count: Int, width: Int, pacedBy control: WorkerControl? = nil, _ step: @escaping (Int) async -> Void
    )
        async
    {
        guard count > 0 else { return }
        await executor.wait(until: { done in
            // Outside the caller's task a step begins at once, so it is counted before the pace admits the next one.
            eventLoop.assumeIsolated().execute { [eventLoop, executor] in
                BoundedTasks.run(count, width: width, on: eventLoop, pause: { control?.timeToNextStep() }) { index in
                    let promise = eventLoop.makePromise(of: Void.self)
                    executor.spawn {
                        await step(index)
                        promise.succeed()
                    }
                    return promise.futureResult
                }.assumeIsolated().whenComplete { _ in done() }
            }
        })
    }

    /// Waits for a future from outside the proxy.
    func value<Value: Sendable>(of future: EventLoopFuture<Value>) async throws -> Value {
        try await executor.wait { then in future.hop(to: eventLoop).assumeIsolated().whenComplete(then) }.get()
    }
}
