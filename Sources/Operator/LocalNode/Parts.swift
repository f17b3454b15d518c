import Synchronization

/// A list of named parts that start in order and stop in reverse, so that a failed start stops exactly what has started.
///
///     try parts.startAll { parts in
///         let pool = try parts.start("pool") { try Pool() } stop: { $0.close() }
///         try parts.start("listener") { try Listener(pool) } stop: { $0.drain() }
///     }
///     parts.stop()
///
/// One thread at a time starts or stops a list.
package final class Parts: Sendable {
    /// Gets the full name of each part, such as `cloud/compute/requests`. An error fails that part.
    package typealias Check = @Sendable (_ name: String) throws -> Void

    private let prefix: String
    private let check: Check
    private let stops = Mutex<[@Sendable () -> Void]>([])

    package init(prefix: String = "", check: @escaping Check = { _ in }) {
        self.prefix = prefix
        self.check = check
    }

    /// Runs `body`, and stops the list if it throws.
    package func startAll<Result>(_ body: (Parts) throws -> Result) rethrows -> Result {
        do { return try body(self) } catch {
            stop()
            throw error
        }
    }

    /// Starts a part, and keeps it until it has stopped. If `start` throws, it must have left nothing open.
    @discardableResult
    package func start<Part: Sendable>(
        _ name: String, _ start: () throws -> Part, stop: @escaping @Sendable (Part) -> Void = { _ in }
    ) throws -> Part {
        try check(prefix + name)
        let part = try start()
        stops.withLock { $0.append { stop(part) } }
        return part
    }

    /// Adds a part that only has to stop. It is on the list even if this throws.
    package func onStop(_ name: String, _ stop: @escaping @Sendable () -> Void) throws {
        stops.withLock { $0.append(stop) }
        try check(prefix + name)
    }

    /// Keeps this place in the list for parts that start after the next ones, but must also stop after them.
    package func reserve() -> Parts { insert(Parts(prefix: prefix, check: check)) }

    /// A list at this place whose names begin with `name`.
    package func section(_ name: String) -> Parts { insert(detached(name)) }

    /// A list that the caller stops, for what starts and stops several times while this list runs.
    package func detached(_ name: String) -> Parts { Parts(prefix: "\(prefix)\(name)/", check: check) }

    /// Stops and releases each part once, last first.
    package func stop() {
        while let stop = stops.withLock({ $0.popLast() }) { stop() }
    }

    private func insert(_ list: Parts) -> Parts {
        stops.withLock { $0.append(list.stop) }
        return list
    }
}
