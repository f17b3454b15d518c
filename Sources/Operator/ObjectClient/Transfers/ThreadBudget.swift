import Daemon
import Synchronization

/// Runs loops in parallel. Nested loops, over files and over their parts, share one limit on threads.
final class ThreadBudget: Sendable {
    private let spare: Mutex<Int>

    private final class Loop<Value: Sendable>: Sendable {
        let state: Mutex<(next: Int, values: [Value?], error: (any Error)?)>
        let body: @Sendable (Int) throws -> Value

        init(count: Int, _ body: @escaping @Sendable (Int) throws -> Value) {
            state = Mutex((0, Array(repeating: nil, count: count), nil))
            self.body = body
        }

        func claim() -> Int? {
            state.withLock { state in
                guard state.error == nil, state.next < state.values.count else { return nil }
                state.next += 1
                return state.next - 1
            }
        }

        func run(_ index: Int) {
            do {
                let value = try body(index)
                state.withLock { $0.values[index] = value }
            } catch {
                state.withLock { $0.error = $0.error ?? error }
            }
        }
    }

    /// - Parameter count: including the calling thread.
    init(_ count: Int) { spare = Mutex(count - 1) }

    /// Returns the results in order. After an error it starts nothing new, waits for the rest, and throws that error.
    ///
    /// - Parameter width: the maximum number of threads for this loop.
    func map<Value: Sendable>(count: Int, width: Int = .max, _ body: @escaping @Sendable (Int) throws -> Value) throws
        -> [Value]
    {
        let loop = Loop(count: count, body)
        var helpers: [ServiceThread] = []
        while let index = loop.claim() {
            while helpers.count + 1 < min(width, count - index), let helper = startHelper(for: loop) {
                helpers.append(helper)
            }
            loop.run(index)
        }
        for helper in helpers { helper.join() }
        let (_, values, error) = loop.state.withLock { $0 }
        if let error { throw error }
        return values.compactMap { $0 }
    }

    /// If the system refuses a thread, the budget stays smaller by one.
    private func startHelper<Value>(for loop: Loop<Value>) -> ServiceThread? {
        let isGranted = spare.withLock { spare in
            guard spare > 0 else { return false }
            spare -= 1
            return true
        }
        guard isGranted else { return nil }
        return try? ServiceThread(named: "transfer") { [self] in
            while let index = loop.claim() { loop.run(index) }
            spare.withLock { $0 += 1 }
        }
    }
}
