import Synchronization

/// A node's copies of the key manager's keys. A key in use is refreshed ahead of time, so requests do not wait for it.
package final class ManagedKeyCache: Sendable {
    package typealias Response = Result<ManagedKey, KeyRefusal>
    package typealias Completion = @Sendable (Response) -> Void

    private struct Entry {
        var response = Response.failure(.unavailable)
        var refreshAt: UInt64 = 0
        var expiresAt: UInt64 = 0
        /// Set during a fetch. Each belongs to a request, which bounds their number.
        var waiting: [Completion]?
    }

    private static let second: UInt64 = 1_000_000_000
    /// For so long after it was requested, a key works although it may have been disabled.
    private static let lifetime = 5 * second
    private static let maxEntries = 10_000

    package let use: @Sendable () -> ManagedKeyUse
    private let now: @Sendable () -> UInt64
    private let fetch: @Sendable (KeyQuery, @escaping Completion) -> Void
    private let entries = Mutex<[KeyQuery: Entry]>([:])

    /// - Parameters:
    ///   - now: a monotonic clock, in nanoseconds.
    ///   - fetch: must not block, and must complete once, within seconds.
    package init(
        use: @escaping @Sendable () -> ManagedKeyUse, now: @escaping @Sendable () -> UInt64,
        fetch: @escaping @Sendable (KeyQuery, @escaping Completion) -> Void
    ) {
        self.use = use
        self.now = now
        self.fetch = fetch
    }

    /// Returns a cached response, or returns `nil` and calls `later` on any thread.
    package func lookUp(_ query: KeyQuery, later: @escaping Completion) -> Response? {
        let now = now()
        let (response, mustFetch) = entries.withLock { entries -> (Response?, Bool) in
            if entries.count >= Self.maxEntries, entries[query] == nil {
                entries = entries.filter { $0.value.waiting != nil }
                guard entries.count < Self.maxEntries else { return (.failure(.unavailable), false) }
            }
            var entry = entries[query] ?? Entry()
            if now < entry.refreshAt { return (entry.response, false) }
            let (isValid, mustFetch) = (now < entry.expiresAt, entry.waiting == nil)
            entry.waiting = (entry.waiting ?? []) + (isValid ? [] : [later])
            entries[query] = entry
            return (isValid ? entry.response : nil, mustFetch)
        }
        if mustFetch { fetch(query) { [self] in receive($0, for: query, requestedAt: now) } }
        return response
    }

    /// Drops the keys that have expired.
    package func prune() {
        let now = now()
        entries.withLock { $0 = $0.filter { $0.value.waiting != nil || now < $0.value.expiresAt } }
    }

    private func receive(_ response: Response, for query: KeyQuery, requestedAt time: UInt64) {
        let now = now()
        let waiting = entries.withLock { entries in
            var entry = entries[query] ?? Entry()
            defer { entries[query] = entry }
            switch response {
            case .failure(.unavailable) where now < entry.expiresAt:
                entry.refreshAt = min(now + Self.second / 2, entry.expiresAt)
            case .success:
                (entry.response, entry.refreshAt) = (response, time + 2 * Self.second)
                entry.expiresAt = time + Self.lifetime
            case .failure:
                (entry.response, entry.refreshAt) = (response, now + Self.second / 2)
                entry.expiresAt = now + Self.second
            }
            return entry.waiting.take()
        }
        for completion in waiting ?? [] { completion(response) }
    }
}
