import NIOCore
import Ring
import Synchronization

/// Lets the requests that miss the same cache entry wait for the first one's lookup.
///
/// They share only what it has put into the cache. A lookup that began earlier cannot tell them that a bucket is
/// missing or unreachable, so they then read it themselves. There is at most one waiter for each open request.
final class SharedLookups: Sendable {
    struct Lookup: Sendable {
        fileprivate let key: PathHash
        fileprivate let id: UInt64
        fileprivate let began: NIODeadline
    }

    private struct State {
        var newest: [PathHash: Lookup] = [:]
        /// By the id of each lookup that is under way.
        var waiters: [UInt64: [@Sendable (Bool) -> Void]] = [:]
        var lastID: UInt64 = 0
    }

    /// A lookup that has taken longer may be waiting for a timeout, so later requests do not join it.
    private static let joinWindow = TimeAmount.milliseconds(250)

    private let state = Mutex(State())

    /// Begins a lookup, or returns `nil` once another request's lookup has ended. Pass the result to `end`.
    func leadOrAwait(_ key: PathHash, on loop: ReplicaLoop) async -> Lookup? {
        let now = loop.eventLoop.now
        let (lookup, leads): (Lookup, Bool) = state.withLock { state in
            if let running = state.newest[key], now - running.began < Self.joinWindow { return (running, false) }
            state.lastID += 1
            let lookup = Lookup(key: key, id: state.lastID, began: now)
            state.newest[key] = lookup
            state.waiters[lookup.id] = []
            return (lookup, true)
        }
        if leads { return lookup }
        let _: Bool = await loop.waitForOtherThread { then in
            let isRunning = state.withLock { $0.waiters[lookup.id]?.append(then) != nil }
            if !isRunning { then(true) }
        }
        return nil
    }

    /// Wakes the requests that wait for a lookup.
    func end(_ lookup: Lookup?) {
        guard let lookup else { return }
        let waiters = state.withLock { state in
            if state.newest[lookup.key]?.id == lookup.id { state.newest[lookup.key] = nil }
            return state.waiters.removeValue(forKey: lookup.id) ?? []
        }
        for wake in waiters { wake(true) }
    }
}
