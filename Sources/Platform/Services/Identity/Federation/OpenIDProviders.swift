import Access
import JSON
import PlatformKit
import Synchronization

/// What the providers of OpenID Connect publish about themselves: their addresses and keys. Both are kept for a while.
final class OpenIDProviders: Sendable {
    /// OpenID Connect Discovery 1.0.
    struct Description: Sendable {
        let issuer: String
        let keys: String?
        /// RFC 7662.
        let introspection: String?
        let authorization: String?
        let tokens: String?
    }

    private struct Known: Sendable {
        var description: Description
        var keys: [JSONWebKey] = []
        /// Seconds since 1970.
        var read: Int64
    }

    private struct State {
        var known: [String: Known] = [:]
        /// By issuer, the last sign-in for which it could not be read.
        var failures: [String: (time: Int64, wantsKeys: Bool, reason: String)] = [:]
    }

    private let ask: WebQuestion.Ask
    private let now: @Sendable () -> Int64
    private let state = Mutex(State())

    /// Seconds for which keys are good.
    private static let lifetime: Int64 = 3600
    /// Seconds after which keys are asked for again when a token names an unknown one, or nobody has answered.
    private static let pause: Int64 = 30
    private static let most = 100

    init(ask: @escaping WebQuestion.Ask, now: @escaping @Sendable () -> Int64) {
        self.ask = ask
        self.now = now
    }

    /// The keys of an issuer.
    ///
    /// - Parameters:
    ///   - issuer: as an administrator has named it, and not as a token does.
    ///   - id: of the key that is wanted, if the token names one.
    func keys(of issuer: String, with id: String?) throws -> [JSONWebKey] {
        let now = now()
        let known = state.withLock { $0.known[issuer] }
        if let known, !known.keys.isEmpty, now < known.read + Self.lifetime {
            let isThere = id == nil || known.keys.contains { $0.id == id }
            guard !isThere, now >= known.read + Self.pause else { return known.keys }
        }
        return try read(issuer, wantsKeys: true).keys
    }

    /// Where an issuer is asked for things.
    func description(of issuer: String) throws -> Description {
        let now = now()
        if let known = state.withLock({ $0.known[issuer] }), now < known.read + Self.lifetime {
            return known.description
        }
        return try read(issuer, wantsKeys: false).description
    }

    private func read(_ issuer: String, wantsKeys: Bool) throws -> Known {
        let now = now()
        // Nobody has us ask a dead server all the time.
        let failure = state.withLock { $0.failures[issuer] }
        if let failure, now < failure.time + Self.pause {
            throw Self.unreachable
        }
        do {
            let known = try fetch(issuer, wantsKeys: wantsKeys)
            state.withLock { state in
                if state.known.count >= Self.most { state.known.removeAll() }
                state.known[issuer] = known
                state.failures[issuer] = nil
            }
            return known
        } catch {
            state.withLock { state in
                if state.failures.count >= Self.most { state.failures.removeAll() }
                state.failures[issuer] = (now, wantsKeys, Finding.reason(error))
            }
            throw error
        }
    }

    private func fetch(_ issuer: String, wantsKeys: Bool) throws -> Known {
        var known = Known(description: try describe(issuer), read: now())
        guard wantsKeys else { return known }
        guard let address = known.description.keys else {
            throw Self.failure("The identity provider \(issuer) publishes no keys.")
        }
        known.keys = JSONWebKey.all(in: try document(WebQuestion(address)))
        guard !known.keys.isEmpty else {
            throw Self.failure("The identity provider \(issuer) has no keys for RS256 or ES256.")
        }
        return known
    }

    /// Reports the issuers that have failed a sign-in within the last hour, until they respond again.
    var healthCheck: HealthCheck {
        HealthCheck("openid-providers", every: .seconds(15)) { [self] outcome in
            let recent = state.withLock { $0.failures }.filter { now() < $0.value.time + Self.lifetime }
            for (issuer, failure) in recent.sorted(by: { $0.key < $1.key }) {
                if now() >= failure.time + Self.pause, (try? fetch(issuer, wantsKeys: failure.wantsKeys)) != nil {
                    state.withLock { $0.failures[issuer] = nil }
                    continue
                }
                let unavailable = Finding.problem(
                    "openid-unavailable", "Users cannot sign in through the identity provider \(issuer)",
                    fix: "Check the provider, and that this node can reach it. If it has been removed, this ends an "
                        + "hour after the last sign-in.")
                outcome.findings.append(unavailable.because(failure.reason).about([issuer]))
            }
        }
    }

    private func describe(_ issuer: String) throws -> Description {
        let place = issuer.hasSuffix("/") ? String(issuer.dropLast()) : issuer
        let document = try document(WebQuestion("\(place)/.well-known/openid-configuration"))
        guard document["issuer"]?.string == issuer else {
            throw Self.failure(
                "The identity provider at \(issuer) reports its issuer as \(document["issuer"]?.text.prefix(200) ?? "nothing").")
        }
        return Description(
            issuer: issuer, keys: document["jwks_uri"]?.string,
            introspection: document["introspection_endpoint"]?.string,
            authorization: document["authorization_endpoint"]?.string, tokens: document["token_endpoint"]?.string)
    }

    /// What somebody answers, as a document.
    func document(_ question: WebQuestion) throws -> JSONValue {
        let answer = try ask(question)
        guard let document = try? JSONValue(parsing: answer) else {
            throw Self.failure("The identity provider's response is not valid JSON: \(question.address)")
        }
        return document
    }

    private static let unreachable = Fault(503, "The identity provider is unavailable. Try again later.")

    /// Only operators hear the reason: whoever comes here may be anybody.
    private static func failure(_ reason: String) -> Fault { Fault(503, unreachable.message, detail: reason) }
}
