import Access
import CKernel
package import Daemon
package import NIOCore
import Synchronization

/// Asks name servers of which names others are aliases, and remembers it. Safe to use from every event loop.
package final class AliasLookup: Sendable {
    private struct State {
        var known: [[UInt8]: (alias: HostNames.Alias, expires: NIODeadline)] = [:]
        /// Who waits for a name that is asked for, or will be.
        var waiting: [[UInt8]: [@Sendable () -> Void]] = [:]
        var line: [[UInt8]] = []
        var underWay = 0
    }

    private let state = Mutex(State())
    /// Where to ask, instead of what the system says.
    private let server: Server?

    /// An IPv4 address and a port.
    struct Server: Equatable, Sendable {
        var address: String
        var port: Int

        private static let standardPort = 53

        /// `nil` when none is set.
        init?(_ values: SettingValues) throws(SettingError) {
            let text = values.text(.hostNamesServer)
            if text.isEmpty { return nil }
            let parts = text.split(separator: ":", maxSplits: 1, omittingEmptySubsequences: false)
            let port = parts.count == 1 ? Self.standardPort : Int(parts[1]) ?? 0
            guard AddressRange(String(parts[0])) != nil, !parts[0].contains("/"), (1...65_535).contains(port) else {
                throw values.wrong(.hostNamesServer)
            }
            self.address = String(parts[0])
            self.port = port
        }
    }

    private static let maximumKnown = 10_000
    /// Names that nobody has heard of come from anybody: they may not take all threads, nor wait without end.
    private static let maximumUnderWay = 2
    private static let maximumWaiting = 1_000
    private static let longestAnswer = 4_096
    /// For names without an alias. What no server could answer is asked again sooner.
    private static let standardLifetime: Int64 = 60
    private static let failureLifetime: Int64 = 5
    private static let longestLifetime: Int64 = 3_600

    init(server: Server?) { self.server = server }

    package func alias(of name: [UInt8], now: NIODeadline) -> HostNames.Alias {
        state.withLock { state in
            state.known[name].flatMap { $0.expires > now ? $0.alias : nil } ?? .unknown
        }
    }

    /// Calls `then`, on any thread, when `alias(of:)` knows more; `false` when too many wait already.
    package func find(_ name: [UInt8], on workers: WorkerPool, then: @escaping @Sendable () -> Void) -> Bool {
        let begins: Bool? = state.withLock { state in
            if state.waiting[name] != nil {
                state.waiting[name]?.append(then)
                return false
            }
            guard state.waiting.count < Self.maximumWaiting else { return nil }
            state.waiting[name] = [then]
            state.line.append(name)
            guard state.underWay < Self.maximumUnderWay else { return false }
            state.underWay += 1
            return true
        }
        guard let begins else { return false }
        if begins { workers.submit { [self] in work($0, on: workers) } }
        return true
    }

    /// Asks for one name; others that have something for the threads to do come in between.
    private func work(_ activity: WorkerPool.Activity, on workers: WorkerPool) {
        guard let name = state.withLock({ state in state.line.isEmpty ? nil : state.line.removeFirst() }) else {
            return state.withLock { $0.underWay -= 1 }
        }
        let (alias, seconds) = activity == .active ? ask(name) : (.none, Self.failureLifetime)
        let (waiting, isMore) = state.withLock { state in
            if state.known.count >= Self.maximumKnown { state.known.removeAll(keepingCapacity: true) }
            state.known[name] = (alias, .now() + .seconds(seconds))
            let isMore = !state.line.isEmpty
            if !isMore { state.underWay -= 1 }
            return (state.waiting.removeValue(forKey: name) ?? [], isMore)
        }
        for then in waiting { then() }
        if isMore { workers.submit { [self] in work($0, on: workers) } }
    }

    /// Blocks for ten seconds at most.
    private func ask(_ name: [UInt8]) -> (HostNames.Alias, seconds: Int64) {
        var answer = [UInt8](repeating: 0, count: Self.longestAnswer)
        let count = String(decoding: name, as: UTF8.self).withCString { name in
            Int(
                server.map { kernel_ask_alias(name, $0.address, Int32($0.port), &answer, Int32(answer.count)) }
                    ?? kernel_ask_alias(name, nil, 0, &answer, Int32(answer.count)))
        }
        guard count >= 0 else { return (.none, Self.failureLifetime) }
        guard let found = AliasAnswer(parsing: Array(answer[..<min(count, answer.count)])) else {
            return (.none, Self.standardLifetime)
        }
        return (.of(found.name), min(max(Int64(found.lifetime), 1), Self.longestLifetime))
    }
}
