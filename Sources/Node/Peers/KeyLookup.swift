package import Access
import ClusterMap
package import Daemon
import JSON
package import Membership
import NIOCore
package import Proxy
package import RemoteCalls
import Synchronization

/// Fetches SSE-KMS keys for this node's proxy and workers, from any node that runs the key manager.
package final class KeyLookup: Sendable {
    /// A `KeyQuery` as it is sent.
    package struct Request: StoredValue {
        /// The client's name for the key if there is a project, and otherwise its id.
        package var key: String
        package var project: String?
        package var version: Int?
        /// Release 1.0 does not send it.
        package var creates: Bool?
    }

    /// A key, or a `KeyRefusal`.
    package struct Response: StoredValue {
        package var id, material, refusal: String?
        package var version: Int?
        /// See `KeyFacts`.
        package var name, project, creator: String?
        package var readers: [String]?
        package var isNew: Bool?

        package static var empty: Response { Response() }
    }

    package static let call = NodeCall<Request, Response>("keys.find", timeout: .seconds(4))

    private let map: MapService
    private let calls: NodeCalls
    private let known: KnownKeys
    /// The node that has responded last.
    private let preferred: Mutex<String>

    private init(map: MapService, calls: NodeCalls, known: KnownKeys) {
        self.known = known
        self.map = map
        self.calls = calls
        preferred = Mutex(map.nodeID)
    }

    package static func cache(map: MapService, calls: NodeCalls, known: KnownKeys) -> ManagedKeyCache {
        let lookup = KeyLookup(map: map, calls: calls, known: known)
        let cache = ManagedKeyCache(use: { use(in: map) }, now: { MonotonicClock.system.nanoseconds }) {
            lookup.fetch($0, then: $1)
        }
        map.eventLoop.scheduleRepeatedTask(initialDelay: .seconds(30), delay: .seconds(30)) { [weak cache] _ in
            cache?.prune()
        }
        return cache
    }

    /// A cluster with a key manager asks it even before its first key, so that an unknown id gets no derived key.
    package static func use(in service: MapService) -> ManagedKeyUse {
        if let use = setting(in: service) { return use }
        guard let map = service.map else { return .unused }
        return map.nodes.contains { $0.cloudDatabase != nil } ? standardUse(at: map.formats) : .unused
    }

    /// With a key manager. Under release 1.0, unknown ids became keys.
    package static func standardUse(at formats: FormatLevel) -> ManagedKeyUse {
        formats < .release1Point1 ? .optional : .required
    }

    package static func setting(in map: MapService) -> ManagedKeyUse? {
        map.map?.settings[Setting.kmsKeys.rawValue].flatMap { ManagedKeyUse(rawValue: $0.lowercased()) }
    }

    /// Asks the preferred node, and all others too if that fails or takes a second. The first verdict counts.
    private func fetch(_ query: KeyQuery, then: @escaping ManagedKeyCache.Completion) {
        let message = Self.call.message(Request(query))
        let first = preferred.withLock { $0 }
        let others = (map.map?.nodes ?? []).filter { $0.role.hasAPI && !$0.isAgentOnly && $0.id != first }.map(\.id)
        let result = map.eventLoop.makePromise(of: Response.self)
        let state = Mutex((unasked: others, unanswered: others.count + 1))
        @Sendable func ask(_ node: String) {
            calls.send(message, toAny: node, timeout: Self.call.timeout) { [self] response in
                if let response = response.flatMap({ try? Self.call.read($0) }), response.verdict != nil {
                    preferred.withLock { $0 = node }
                    return result.succeed(response)
                }
                let isLast = state.withLock { state in
                    state.unanswered -= 1
                    return state.unanswered == 0
                }
                if isLast { result.succeed(Response()) } else { askOthers() }
            }
        }
        @Sendable func askOthers() { for node in state.withLock({ exchange(&$0.unasked, with: []) }) { ask(node) } }
        let timers = [
            map.eventLoop.scheduleTask(in: .seconds(1), askOthers),
            map.eventLoop.scheduleTask(in: TimeAmount(Self.call.timeout)) { result.succeed(Response()) },
        ]
        result.futureResult.whenSuccess { [map, known] whole in
            for timer in timers { timer.cancel() }
            let response = whole.verdict ?? .failure(.unavailable)
            // During an outage the cache keeps its key for a moment.
            if response != .failure(.unavailable) { known.note(whole.facts, for: query) }
            // A cluster's first key writes the setting. Until then every id is unknown, also during an outage.
            if case .newest = query, case .failure(.unavailable) = response, Self.setting(in: map) == nil {
                return then(.failure(.unknown))
            }
            then(response)
        }
        ask(first)
    }
}

extension KeyLookup.Request {
    fileprivate init(_ query: KeyQuery) {
        switch query {
        case .version(let version, let id): self.init(key: id, version: version)
        case .newest(let account, let name, let creates):
            let project = account.starts(with: "AUTH_".utf8) ? account.dropFirst("AUTH_".count) : []
            self.init(key: String(decoding: name, as: UTF8.self), project: String(decoding: project, as: UTF8.self))
            if creates { self.creates = true }
        }
    }
}

extension KeyLookup.Response {
    fileprivate var facts: KeyFacts? {
        guard let id else { return nil }
        var facts = KeyFacts(id: id, name: name, project: project ?? "")
        facts.creator = creator
        facts.readers = readers ?? []
        facts.isNew = isNew ?? false
        return facts
    }

    fileprivate var verdict: ManagedKeyCache.Response? {
        if let refusal { return KeyRefusal(rawValue: refusal).map { .failure($0) } }
        guard let id, let version, let bytes = material.flatMap({ ByteText.bytes(hex: Array($0.utf8)) }) else {
            return nil
        }
        return ManagedKey(id: id, version: version, material: bytes).map { .success($0) }
    }
}
