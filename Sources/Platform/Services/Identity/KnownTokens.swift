import JSON
import Synchronization

/// What was found out about tokens a moment ago. It counts until somebody changes users, projects or roles, and for a second at most: another process may have changed something.
final class KnownTokens: Sendable {
    private struct Known {
        let facts: TokenFacts
        let revision: UInt64
        /// Seconds since 1970.
        let time: Int64
        /// What clients are told, with the catalog and without. The catalog depends on the URL that a client has used.
        var documents: [Bool: (base: String?, body: JSONValue)] = [:]
    }

    private let known = Mutex<[String: Known]>([:])

    private static let most = 2000

    /// - Parameters:
    ///   - revision: of the database, before it is asked.
    ///   - find: asks the database.
    func facts(
        of token: String, revision: UInt64, now: Int64, _ find: () throws -> TokenFacts?
    ) rethrows -> TokenFacts? {
        let last = known.withLock { $0[token] }
        if let last, last.revision == revision, last.time == now { return last.facts }
        // Whoever makes up tokens fills no memory.
        guard let facts = try find() else { return nil }
        known.withLock { known in
            // All entries are of one second. Those of an earlier one are useless, and would only pin memory.
            if known.count >= Self.most || known.first?.value.time != now { known.removeAll() }
            known[token] = Known(facts: facts, revision: revision, time: now)
        }
        return facts
    }

    /// - Parameter base: the URL of the service that the client has used; `nil` for a document without the catalog.
    /// - Parameter make: asks the database.
    func document(
        of token: String, catalogFor base: String?, revision: UInt64, now: Int64, _ make: () throws -> JSONValue
    ) rethrows -> JSONValue {
        func isGood(_ known: Known?) -> Bool { known?.revision == revision && known?.time == now }
        let last = known.withLock { $0[token] }
        if isGood(last), let document = last?.documents[base != nil], document.base == base { return document.body }
        let document = try make()
        known.withLock { if isGood($0[token]) { $0[token]?.documents[base != nil] = (base, document) } }
        return document
    }
}
