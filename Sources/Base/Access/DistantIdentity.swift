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
        var revision: UInt64 = 0
    }

    private let state = Mutex(State())

    /// Seconds: a token that was revoked, or a role that was taken away, may go on for as long.
    package static let fresh: UInt64 = 5
    package static let longest: UInt64 = 300
    /// Seconds for which it counts without being asked again: for requests that have begun.
    private static let usable: UInt64 = 15
    private static let (most, mostNobodys) = (10_000, 1000)

    package init() {}

    /// Another number when an answer is no longer what it was.
    package var revision: UInt64 { state.withLock { $0.revision } }

    package func isFresh(_ question: IdentityQuestion, now: UInt64) -> Bool {
        state.withLock { state in
            let time = state.known[question]?.tried ?? state.nobodys[question]
            return time.map { now < $0 + Self.fresh } ?? false
        }
    }

    /// `nil` when it was not asked, or too long ago.
    package func answer(_ question: IdentityQuestion, now: UInt64) -> IdentityAnswer? {
        state.withLock { state in
            state.known[question].flatMap { known in
                let isGood = now < known.time + Self.longest && now < known.tried + Self.usable
                return isGood && now < known.answer.expiry ? known.answer : nil
            }
        }
    }

    package func expiry(of question: IdentityQuestion) -> UInt64 {
        state.withLock { $0.known[question]?.answer.expiry ?? 0 }
    }

    package func note(_ answer: IdentityAnswer, to question: IdentityQuestion, now: UInt64) {
        state.withLock { state in
            if let before = state.known[question]?.answer, before != answer { state.revision += 1 }
            guard answer.identity != nil else {
                state.known[question] = nil
                if state.nobodys.count >= Self.mostNobodys { state.nobodys.removeAll() }
                state.nobodys[question] = now
                return
            }
            state.nobodys[question] = nil
            if state.known.count >= Self.most {
                state.known.removeAll()
                state.revision += 1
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
            return true
        }
    }
}
