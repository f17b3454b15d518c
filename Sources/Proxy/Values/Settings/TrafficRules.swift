import Access
import Ring
package import Throttling

/// The operator's limits for users, accounts and buckets. Each is a setting of its own.
package struct TrafficRules: Sendable {
    package enum Scope: String, CaseIterable, Sendable {
        case user, account, bucket

        /// The setting of a user's name or id, an account with `AUTH_`, `ACCOUNT/BUCKET`, or `wildcard`.
        ///
        /// It is a hash, because the names of settings are short and have few characters.
        package func setting(for name: String) -> String {
            let hash = PathHasher(prefix: [], suffix: []).hash(account: Array("\(rawValue) \(name)".utf8))
            return TrafficRules.settingPrefix + hash.hex.prefix(24)
        }

        /// That setting's value. An empty one removes it.
        package func value(of limit: TrafficLimit, for name: String) -> String {
            limit.isEmpty ? "" : "\(limit.stored) \(rawValue) \(name)"
        }
    }

    package private(set) var limits: [Scope: [[UInt8]: TrafficLimit]] = [:]

    package static let settingPrefix = "limit."
    /// The name of a scope's default.
    package static let wildcard = Array("*".utf8)
    /// Leaves the rest of the map's 64 KiB to other settings.
    private static let maxBytes = 40 << 10
    private static let punctuationBytes = 6

    /// `nil` if the settings have no limit.
    package init?(_ settings: [String: String]) throws(SettingError) {
        var size = 0
        for (name, value) in settings where name.utf8.starts(with: Self.settingPrefix.utf8) {
            let words = value.utf8.split(separator: UInt8(ascii: " "), maxSplits: 2).map {
                String(decoding: $0, as: UTF8.self)
            }
            guard words.count == 3, let limit = TrafficLimit(stored: words[0]), let scope = Scope(rawValue: words[1]),
                name == scope.setting(for: words[2])
            else { throw SettingError("\(name) is not a valid limit: set it with `ringfort limit set`") }
            limits[scope, default: [:]][Array(words[2].utf8)] = limit
            size += name.utf8.count + value.utf8.count + Self.punctuationBytes
        }
        guard size <= Self.maxBytes else {
            throw SettingError("a cluster's limits take at most \(Self.maxBytes) bytes: replace some with a default")
        }
        if limits.isEmpty { return nil }
    }

    /// The settings that limit an account, its buckets and its users of the store. `name` has no `AUTH_`.
    package func settings(ofAccount name: String) -> [String] {
        let account = StorageAccount.name(of: name.utf8)
        return Scope.allCases.flatMap { scope -> [String] in
            let start = scope == .user ? Array("\(name):".utf8) : account + [UInt8(ascii: "/")]
            let subjects = (limits[scope] ?? [:]).keys.filter {
                scope == .account ? $0 == account : $0.starts(with: start)
            }
            return subjects.map { scope.setting(for: String(decoding: $0, as: UTF8.self)) }
        }
    }

    /// The default fills in each rate that the name has no limit of its own for.
    func limit(of scope: Scope, _ name: @autoclosure () -> [UInt8], usesDefault: Bool) -> TrafficLimit? {
        guard let named = limits[scope] else { return nil }
        let fallback = usesDefault ? named[Self.wildcard] : nil
        guard let own = named[name()] else { return fallback }
        return TrafficLimit(requests: own.requests ?? fallback?.requests, bytes: own.bytes ?? fallback?.bytes)
    }
}
