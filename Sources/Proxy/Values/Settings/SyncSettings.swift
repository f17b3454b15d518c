import Access

/// With which other clusters containers may be synced.
///
/// Clusters of a realm share a key, and users name them as `//realm/cluster/account/container`; other stores they may name by URL when their host is allowed.
package struct SyncSettings: Sendable {
    package struct Realm: Hashable, Sendable {
        /// In upper case, as those of clusters.
        var name: String
        var key: [UInt8] = []
        /// The one of before, or the next one: it counts too, so that clusters can change theirs one after the other.
        var secondKey: [UInt8]?
        /// Where their accounts are.
        var clusters: [String: StoreURL] = [:]
    }

    private let realms: [String: Realm]
    /// Which of the clusters this one is.
    private let current: (realm: String, cluster: String)?
    private let hosts: Set<String>

    /// Where nothing is set: then no container is synced.
    package static let none = SyncSettings()

    private init() {
        realms = [:]
        current = nil
        hosts = []
    }

    /// `nil` when nothing is set. Errors don't repeat what was set: it has keys in it.
    init?(_ values: SettingValues) throws(SettingError) {
        var realms: [String: Realm] = [:]
        for text in values.text(.syncRealms).split(separator: ";") {
            let words = text.split(separator: " ")
            guard !words.isEmpty else { continue }
            let realm = try Self.realm(words)
            guard realms.updateValue(realm, forKey: realm.name) == nil else {
                throw SettingError("sync.realms has the realm \(realm.name) twice")
            }
        }
        self.realms = realms
        hosts = Set(values.list(.syncHosts).map { $0.lowercased() })
        let names = values.text(.syncCurrent).split(separator: "/").map { $0.uppercased() }
        if names.isEmpty {
            current = nil
        } else {
            guard names.count == 2, realms[names[0]]?.clusters[names[1]] != nil else {
                throw SettingError("sync.current takes REALM/CLUSTER, and both have to be in sync.realms")
            }
            current = (names[0], names[1])
        }
        if realms.isEmpty, hosts.isEmpty { return nil }
    }

    private static func realm(_ words: [Substring]) throws(SettingError) -> Realm {
        func isName(_ text: some StringProtocol) -> Bool {
            !text.isEmpty && text.utf8.allSatisfy { ASCII.isLetter($0) || ASCII.isDigit($0) || "-_.".utf8.contains($0) }
        }
        guard isName(words[0]) else {
            throw SettingError("sync.realms takes \(Setting.Form.realms.rawValue); a realm begins with its name")
        }
        var realm = Realm(name: words[0].uppercased())
        for word in words.dropFirst() {
            let pair = word.split(separator: "=", maxSplits: 1, omittingEmptySubsequences: false)
            guard pair.count == 2, isName(pair[0]), !pair[1].isEmpty else {
                throw SettingError("the realm \(realm.name) of sync.realms has something that is not NAME=VALUE")
            }
            switch pair[0] {
            case "key": realm.key = Array(pair[1].utf8)
            case "key2": realm.secondKey = Array(pair[1].utf8)
            default:
                guard let url = try? StoreURL(pair[1].utf8) else {
                    throw SettingError(
                        "the cluster \(pair[0]) of the realm \(realm.name) has no URL such as http://host:8080/v1/")
                }
                realm.clusters[pair[0].uppercased()] = url
            }
        }
        guard !realm.key.isEmpty else { throw SettingError("the realm \(realm.name) of sync.realms has no key") }
        return realm
    }

    package func realm(named name: some Collection<UInt8>) -> Realm? {
        realms[String(decoding: name, as: UTF8.self).uppercased()]
    }

    /// Whether a host may be synced with though it is in no realm.
    package func allows(host: String) -> Bool { hosts.contains(host.lowercased()) }

    /// The section of `/info`.
    var info: String? {
        guard !realms.isEmpty else { return nil }
        let list = realms.values.filter { !$0.clusters.isEmpty }.sorted { $0.name < $1.name }.map { realm in
            let clusters = realm.clusters.keys.sorted().map { name in
                let isCurrent = current.map { $0 == (realm.name, name) } ?? false
                return "\"\(name)\":{\(isCurrent ? "\"current\":true" : "")}"
            }
            return "\"\(realm.name)\":{\"clusters\":{\(clusters.joined(separator: ","))}}"
        }
        return "\"container_sync\":{\"realms\":{\(list.joined(separator: ","))}}"
    }
}

/// The container that another one is synced to.
package struct SyncDestination: Hashable, Sendable {
    let url: StoreURL
    /// `nil` where only the host is allowed: then the container's own key is all that is shown.
    let realm: SyncSettings.Realm?

    /// From the value of `X-Container-Sync-To`.
    ///
    /// - Throws: 400 with OpenStack Swift's sentence.
    package init(_ value: [UInt8], _ settings: SyncSettings) throws(OperationError) {
        let slash = UInt8(ascii: "/")
        let text = value[..<(value.lastIndex { $0 != slash }.map { $0 + 1 } ?? 0)]
        guard text.starts(with: [slash, slash]) else {
            url = try StoreURL(text)
            realm = nil
            guard settings.allows(host: url.host) else { throw StoreURL.invalid(host: url.host) }
            return
        }
        func shown(_ text: some Collection<UInt8>) -> String { "'\(String(decoding: text, as: UTF8.self))'" }
        let names = text.dropFirst(2).split(separator: slash, omittingEmptySubsequences: false)
        let place = names.dropFirst(2).map { PercentEncoding.decoded($0) }
        guard names.count == 4, place.allSatisfy(Self.isName) else {
            throw OperationError(.invalid, "Invalid X-Container-Sync-To format \(shown(value))")
        }
        guard let realm = settings.realm(named: names[0]) else {
            throw OperationError(.invalid, "No realm key for \(shown(names[0]))")
        }
        guard let cluster = realm.clusters[String(decoding: names[1], as: UTF8.self).uppercased()] else {
            throw OperationError(.invalid, "No cluster endpoint for \(shown(names[0])) \(shown(names[1]))")
        }
        self.realm = realm
        url = cluster.appending(place[0] + [slash] + place[1])
    }

    /// Whether it can be an account or a container, and leads nowhere else on the way.
    private static func isName(_ text: [UInt8]) -> Bool {
        !text.isEmpty && !text.contains(UInt8(ascii: "/")) && !text.equals(".") && !text.equals("..")
    }
}
