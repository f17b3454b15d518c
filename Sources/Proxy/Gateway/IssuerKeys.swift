package import Access
import Daemon
import HTTPClient
import JSON
package import Logging
import Synchronization

/// Verifies the signatures of web identity tokens, with keys that are fetched from their issuers and cached.
///
/// Accounts choose the issuers and anybody can send a token. So only public or listed addresses are contacted, an issuer
/// is asked at most once in `retrySeconds`, and one account's slow issuers occupy few threads.
package final class IssuerKeys: Sendable {
    package enum Verdict: Sendable { case signed, notSigned, unavailable }

    private typealias Waiter = @Sendable ([JSONWebKey]?) -> Void

    private struct Issuer {
        var keys: [JSONWebKey] = []
        /// Seconds since 1970 of the last success, and of the last attempt.
        var fetched: UInt64 = 0
        var attempted: UInt64 = 0
        /// Why the last attempt has failed.
        var failure: String?
        /// Not empty while a fetch runs.
        var waiters: [Waiter] = []

        func keys(youngerThan seconds: UInt64, now: UInt64) -> [JSONWebKey]? {
            !keys.isEmpty && now < fetched + seconds ? keys : nil
        }
    }

    private enum Step {
        case use([JSONWebKey]?)
        case wait, fetch
    }

    private struct State {
        var issuers: [String: Issuer] = [:]
        var fetchesByAccount: [[UInt8]: Int] = [:]
        var client: HTTPClient?
    }

    private struct FetchError: Error, CustomStringConvertible {
        let description: String
    }

    private static let lifetimeSeconds: UInt64 = 3600
    /// How long keys are used while their issuer cannot be reached.
    private static let staleSeconds: UInt64 = 86_400
    private static let retrySeconds: UInt64 = 10
    private static let maxIssuers = 1000
    private static let maxWaiters = 1000
    private static let maxFetchesPerAccount = 4
    private static let maxDocumentBytes = 256 << 10
    /// For the discovery document and the keys together.
    private static let timeout = Duration.seconds(10)

    private let state = Mutex(State())
    private let fetchers = WorkerPool(named: "openid keys", threads: 16)
    private let verifiers = WorkerPool(named: "openid verify", threads: 2)

    init() {
        // Without work, this starts no thread and cannot fail.
        try? fetchers.start()
        try? verifiers.start()
    }

    /// The issuers whose keys a sign-in has failed to fetch lately, each with the reason.
    package func failures(now: UInt64) -> [String: String] {
        state.withLock { $0.issuers }.compactMapValues { now < $0.attempted + Self.lifetimeSeconds ? $0.failure : nil }
    }

    /// Calls `completion` once, on any thread.
    ///
    /// - Parameters:
    ///   - url: of the issuer, as `account` has registered it.
    ///   - networks: the non-public addresses that may be contacted.
    package func verify(
        _ token: JSONWebToken, of url: String, for account: [UInt8], networks: [AddressRange], now: UInt64,
        logger: Logger, completion: @escaping @Sendable (Verdict) -> Void
    ) {
        let waiter: Waiter = { [verifiers] keys in
            guard let keys else { return completion(.unavailable) }
            verifiers.submit { _ in completion(token.isSigned(by: keys) ? .signed : .notSigned) }
        }
        switch state.withLock({ Self.step(&$0, url, token.keyID, account, now: now, waiter) }) {
        case .use(let keys): waiter(keys)
        case .wait: break
        case .fetch: fetchers.submit { [self] _ in refresh(url, account, networks, now: now, logger) }
        }
    }

    private static func step(
        _ state: inout State, _ url: String, _ keyID: String?, _ account: [UInt8], now: UInt64,
        _ waiter: @escaping Waiter
    ) -> Step {
        var issuer = state.issuers[url] ?? Issuer()
        if let keys = issuer.keys(youngerThan: lifetimeSeconds, now: now),
            keyID == nil || keys.contains(where: { $0.id == keyID })
        {
            return .use(keys)
        }
        let isFetching = !issuer.waiters.isEmpty
        let mayWait =
            isFetching
            ? issuer.waiters.count < maxWaiters
            : now >= issuer.attempted + retrySeconds && state.fetchesByAccount[account] ?? 0 < maxFetchesPerAccount
        guard mayWait else { return .use(issuer.keys(youngerThan: staleSeconds, now: now)) }
        if state.issuers[url] == nil, state.issuers.count >= maxIssuers {
            let idle = state.issuers.filter { $0.value.waiters.isEmpty }
            guard let oldest = idle.min(by: { $0.value.fetched < $1.value.fetched }) else { return .use(nil) }
            state.issuers[oldest.key] = nil
        }
        issuer.waiters.append(waiter)
        state.issuers[url] = issuer
        guard !isFetching else { return .wait }
        state.fetchesByAccount[account, default: 0] += 1
        return .fetch
    }

    private func refresh(_ url: String, _ account: [UInt8], _ networks: [AddressRange], now: UInt64, _ logger: Logger) {
        let start = ContinuousClock.now
        var fetched: [JSONWebKey]?
        var failure: String?
        do { fetched = try fetch(url, networks, deadline: start + Self.timeout) } catch {
            failure = "\(error)"
            logger.warning(
                "Failed to fetch the keys of an OpenID Connect provider",
                metadata: ["issuer": "\(url)", "reason": "\(error)"])
        }
        let end = now + UInt64(clamping: start.duration(to: .now).components.seconds)
        let (keys, waiters) = state.withLock { [fetched, failure] state in
            var issuer = state.issuers[url] ?? Issuer()
            let waiters = issuer.waiters
            issuer.waiters = []
            issuer.attempted = end
            issuer.failure = failure
            if let fetched { (issuer.keys, issuer.fetched) = (fetched, end) }
            state.issuers[url] = issuer
            state.fetchesByAccount[account] = state.fetchesByAccount[account].flatMap { $0 > 1 ? $0 - 1 : nil }
            return (issuer.keys(youngerThan: Self.staleSeconds, now: end), waiters)
        }
        for waiter in waiters { waiter(keys) }
    }

    /// Source: OpenID Connect Discovery 1.0, section 4.
    private func fetch(_ issuer: String, _ networks: [AddressRange], deadline: ContinuousClock.Instant) throws
        -> [JSONWebKey]
    {
        let base = issuer.hasSuffix("/") ? String(issuer.dropLast()) : issuer
        let discovery = try document(at: "\(base)/.well-known/openid-configuration", networks, deadline)
        guard discovery["issuer"]?.string == issuer else {
            throw FetchError(description: "the discovery document names another issuer")
        }
        guard let address = discovery["jwks_uri"]?.string else {
            throw FetchError(description: "the discovery document has no jwks_uri")
        }
        let keys = JSONWebKey.all(in: try document(at: address, networks, deadline))
        guard !keys.isEmpty else { throw FetchError(description: "the issuer has no key for RS256 or ES256") }
        return keys
    }

    private func document(at address: String, _ networks: [AddressRange], _ deadline: ContinuousClock.Instant) throws
        -> JSONValue
    {
        var request = try HTTPClientRequest(
            url: address, headers: [("Accept", "application/json, */*"), ("User-Agent", "ringfort")], deadline: deadline
        )
        let url = request.url
        request.maxResponseBytes = Self.maxDocumentBytes
        request.allowsAddress = { address in
            url.isTLS ? AddressRange.isPublic(address, orIn: networks) : networks.contains { $0.contains(address) }
        }
        let client = state.withLock { state in
            let client = state.client ?? HTTPClient()
            state.client = client
            return client
        }
        let response: HTTPClientResponse
        do { response = try client.send(request) } catch {
            throw FetchError(description: "\(url): \(error) (private addresses and http need s3.openid-networks)")
        }
        guard response.status == 200 else { throw FetchError(description: "\(url) returned \(response.status)") }
        guard let document = try? JSONValue(parsing: SavedText.utf8(response.body)) else {
            throw FetchError(description: "\(url) did not return JSON")
        }
        return document
    }
}
