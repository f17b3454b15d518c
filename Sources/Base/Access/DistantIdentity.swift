import Daemon
import Synchronization

/// An identity service that another node has. It is asked before a request begins, so that no event loop waits for it.
package protocol DistantIdentityProvider: IdentityProvider {
    /// Whether it has been asked a moment ago.
    func knows(_ question: IdentityQuestion, now: UInt64) -> Bool

    /// - Parameter then: is called on any thread; false: nobody can say, now or from before.
    func ask(_ question: IdentityQuestion, now: UInt64, then: @escaping @Sendable (Bool) -> Void)
}

/// What another node's identity service has said. It counts for a few seconds, and for some minutes while that node can't be reached.
package final class DistantAnswers: Sendable {
    private struct Known {
        let answer: IdentityAnswer
        /// Seconds since 1970.
        let time: UInt64
        /// When it was asked again in vain, or the same.
        var tried: UInt64
    }

    private struct State {
        var known: [IdentityQuestion: Known] = [:]
        /// What nobody has: whoever makes up tokens makes nobody else forgotten.
        var nobodys: [IdentityQuestion: UInt64] = [:]
    }

    private let state = Mutex(State())
    /// The entries of `State.known` that each event loop has used. Changed only under the lock of `state`.
    private let copies = PerLoop<[IdentityQuestion: Known]> { [:] }
    /// Grows after the outdated copies are gone, so that no answer is older than a revision that was read before it.
    private let changes = Atomic<UInt64>(0)

    /// Seconds: a token that was revoked, or a role that was taken away, may go on for as long.
    package static let fresh: UInt64 = 5
    package static let longest: UInt64 = 300
    /// Seconds for which it counts without being asked again: for requests that have begun.
    private static let usable: UInt64 = 15
    private static let (most, mostNobodys) = (10_000, 1000)

    package init() {}

    /// Another number when an answer is no longer what it was.
    package var revision: UInt64 { changes.load(ordering: .sequentiallyConsistent) }

    package func isFresh(_ question: IdentityQuestion, now: UInt64) -> Bool {
        let time = known(question)?.tried ?? state.withLock { $0.known[question]?.tried ?? $0.nobodys[question] }
        return time.map { now < $0 + Self.fresh } ?? false
    }

    /// `nil` when it was not asked, or too long ago.
    package func answer(_ question: IdentityQuestion, now: UInt64) -> IdentityAnswer? {
        known(question).flatMap { known in
            let isGood = now < known.time + Self.longest && now < known.tried + Self.usable
            return isGood && now < known.answer.expiry ? known.answer : nil
        }
    }

    private func known(_ question: IdentityQuestion) -> Known? {
        if let copy = copies.withValue({ $0[question] }) { return copy }
        return state.withLock { state in
            let known = state.known[question]
            copies.withValue { $0[question] = known }
            return known
        }
    }

    package func expiry(of question: IdentityQuestion) -> UInt64 {
        state.withLock { $0.known[question]?.answer.expiry ?? 0 }
    }

    package func note(_ answer: IdentityAnswer, to question: IdentityQuestion, now: UInt64) {
        state.withLock { state in
            copies.withEach { $0[question] = nil }
            if let before = state.known[question]?.answer, before != answer {
                changes.add(1, ordering: .sequentiallyConsistent)
            }
            guard answer.identity != nil else {
                state.known[question] = nil
                if state.nobodys.count >= Self.mostNobodys { state.nobodys.removeAll() }
                state.nobodys[question] = now
                return
            }
            state.nobodys[question] = nil
            if state.known.count >= Self.most {
                state.known.removeAll()
                copies.withEach { $0.removeAll() }
                changes.add(1, ordering: .sequentiallyConsistent)
            }
            state.known[question] = Known(answer: answer, time: now, tried: now)
        }
    }

    /// Nobody could be asked again: what was said counts for a while more, unless that was too long ago.
    ///
    /// - Returns: whether anything was.
    package func keep(_ question: IdentityQuestion, now: UInt64) -> Bool {
        state.withLock { state in
            guard let known = state.known[question], now < known.time + Self.longest else { return false }
            state.known[question]?.tried = now
            copies.withEach { $0[question] = nil }
            return true
        }
    }
}
