package import Access
package import Daemon
import SQL
import Synchronization

/// `StoreTokens` where the database is on another machine: it is asked before a request begins, so that no event loop waits for it, and requests
/// are told 503 while it can't be reached.
package final class AskedTokens: DistantIdentityProvider {
    private struct Known {
        let answer: IdentityAnswer
        /// Of the database before it was asked.
        let revision: UInt64
    }

    private struct State {
        var known: [IdentityQuestion: Known] = [:]
        /// What nobody has: whoever makes up tokens makes nobody else forgotten.
        var nobodys: [IdentityQuestion: UInt64] = [:]
        /// Who waits for which answer.
        var waiting: [IdentityQuestion: [@Sendable (Bool) -> Void]] = [:]
    }

    private let tokens: StoreTokens
    private let workers: WorkerPool
    private let state = Mutex(State())

    private static let (most, mostNobodys, mostWaiting) = (10_000, 1000, 1000)

    /// - Parameter workers: wait for the database.
    package init(_ tokens: StoreTokens, workers: WorkerPool) {
        self.tokens = tokens
        self.workers = workers
    }

    package var revision: UInt64 { tokens.revision }

    package func knows(_ question: IdentityQuestion, now: UInt64) -> Bool {
        let revision = revision
        return state.withLock { state in
            if let known = state.known[question] { return known.revision == revision && now < known.answer.expiry }
            return state.nobodys[question] == revision
        }
    }

    package func ask(_ question: IdentityQuestion, now: UInt64, then: @escaping @Sendable (Bool) -> Void) {
        let isFirst = state.withLock { state -> Bool? in
            guard state.waiting.count < Self.mostWaiting else { return nil }
            state.waiting[question, default: []].append(then)
            return state.waiting[question]?.count == 1
        }
        guard let isFirst else { return then(false) }
        guard isFirst else { return }
        workers.submit { [self] activity in
            var isKnown = false
            if case .active = activity { isKnown = (try? find(question)) != nil }
            let waiting = state.withLock { $0.waiting.removeValue(forKey: question) } ?? []
            for then in waiting { then(isKnown) }
        }
    }

    package func verify(_ token: UnsafeRawBufferPointer, now: UInt64) -> Identity? {
        answer(.token(Array(token)), now: now)?.identity
    }

    package func signer(_ accessKey: [UInt8], now: UInt64) -> (identity: Identity, secret: [UInt8])? {
        let answer = answer(.accessKey(accessKey), now: now)
        return answer.flatMap { answer in answer.identity.map { ($0, answer.secret) } }
    }

    package func acceptsNames(in account: [UInt8], now: UInt64) -> Bool {
        answer(.namesInAccount(account), now: now)?.identity != nil
    }

    package func has(_ principal: IdentityPrincipal, now: UInt64) -> Bool {
        answer(.principal(principal), now: now)?.identity != nil
    }

    package func expiry(of token: [UInt8]) -> UInt64 {
        state.withLock { $0.known[.token(token)]?.answer.expiry ?? 0 }
    }

    /// What was found out before the request has begun. Somebody may have changed something since: then it is found out again.
    private func answer(_ question: IdentityQuestion, now: UInt64) -> IdentityAnswer? {
        let revision = revision
        let (known, isNobodys) = state.withLock { ($0.known[question], $0.nobodys[question] == revision) }
        if let known, known.revision == revision { return now < known.answer.expiry ? known.answer : nil }
        guard !isNobodys else { return nil }
        return try? find(question)
    }

    private func find(_ question: IdentityQuestion) throws -> IdentityAnswer {
        let revision = revision
        let answer = try tokens.answer(to: question)
        state.withLock { state in
            guard answer.identity != nil else {
                state.known[question] = nil
                if state.nobodys.count >= Self.mostNobodys { state.nobodys.removeAll() }
                state.nobodys[question] = revision
                return
            }
            if state.known.count >= Self.most { state.known.removeAll() }
            state.known[question] = Known(answer: answer, revision: revision)
        }
        return answer
    }
}
