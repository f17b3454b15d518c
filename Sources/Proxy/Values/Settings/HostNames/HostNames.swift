import Access

/// Accounts and containers in the names of hosts: `CONTAINER.ACCOUNT.DOMAIN` with the path `/x` is `/v1/ACCOUNT/CONTAINER/x`.
///
/// Other names may be aliases of such (CNAME in DNS): `www.example.org` of `site.photos.DOMAIN`.
package struct HostNames: Equatable, Sendable {
    /// Where a request leads, by the host that it names.
    package enum Decision: Equatable {
        /// Its path says all.
        case plain
        /// This comes before its path.
        case below([UInt8])
        /// That depends on what this name is an alias of.
        case ask([UInt8])
        case refused(OperationError)
    }

    /// What is known of a name.
    package enum Alias: Equatable, Sendable {
        case unknown
        case none
        case of([UInt8])
    }

    /// In lower case, each with a dot before it.
    private let domains: [[UInt8]]
    /// How many aliases are followed.
    let depth: Int

    private static let maximumDepth = 10
    /// RFC 1035 2.3.4, without the dot at the end.
    private static let longestName = 253
    private static let badName = OperationError(.invalid, "Bad domain in host header")

    /// `nil` without a domain.
    init?(_ values: SettingValues) throws(SettingError) {
        domains = values.list(.hostNamesDomains).map { name in
            Array((name.hasPrefix(".") ? name : "." + name).utf8).map(ASCII.lower)
        }
        for domain in domains where !domain.dropFirst().allSatisfy(Self.isNameCharacter) || domain.count < 2 {
            throw values.wrong(.hostNamesDomains)
        }
        depth = Int(try values.number(.hostNamesAliases, in: 0...Double(Self.maximumDepth)))
        if domains.isEmpty { return nil }
    }

    /// - Parameter host: value of `Host`, with or without a port.
    package func decide(_ host: [UInt8], alias: ([UInt8]) -> Alias) -> Decision {
        guard host.first != UInt8(ascii: "[") else { return .plain }
        var name = Array(host.prefix { $0 != UInt8(ascii: ":") })
        if name.last == UInt8(ascii: ".") { name.removeLast() }
        guard name.count <= Self.longestName else { return .refused(Self.badName) }
        for step in 0...depth {
            if let place = place(name) { return place }
            // Of names without a dot and of addresses there are no aliases.
            guard depth > 0, name.contains(UInt8(ascii: ".")), !name.allSatisfy(Self.isPartOfAddress) else {
                return .plain
            }
            guard step < depth else { break }
            switch alias(name.map(ASCII.lower)) {
            case .unknown: return .ask(name.map(ASCII.lower))
            case .none: return .refused(OperationError(.invalid, "CNAME lookup failed to resolve to a valid domain"))
            case .of(let next): name = next
            }
        }
        return .refused(OperationError(.invalid, "CNAME lookup failed after \(depth) tries"))
    }

    /// `nil` when the name is not in one of the domains.
    private func place(_ name: [UInt8]) -> Decision? {
        let lower = name.map(ASCII.lower)
        // The domain itself is that of the proxies.
        if domains.contains(where: { $0.dropFirst().elementsEqual(lower) }) { return .plain }
        guard let domain = domains.first(where: { lower.count >= $0.count && lower.suffix($0.count).elementsEqual($0) })
        else { return nil }
        let parts = name.dropLast(domain.count).split(
            separator: UInt8(ascii: "."), omittingEmptySubsequences: false)
        guard parts.count <= 2, parts.allSatisfy({ !$0.isEmpty && $0.allSatisfy(Self.isNameCharacter) }) else {
            return .refused(Self.badName)
        }
        let container = parts.count == 2 ? [UInt8(ascii: "/")] + parts[0] : []
        return .below(Array("/v1/".utf8) + Self.account(parts[parts.count - 1]) + container)
    }

    /// The account's prefix may be in any case, have a dash instead of its underscore, which many resolvers refuse, or be missing.
    private static func account(_ label: ArraySlice<UInt8>) -> [UInt8] {
        let prefix = StorageAccount.resellerPrefix
        let start = label.prefix(prefix.count).map { $0 == UInt8(ascii: "-") ? UInt8(ascii: "_") : ASCII.upper($0) }
        return start == prefix ? prefix + label.dropFirst(prefix.count) : StorageAccount.name(of: Array(label))
    }

    private static func isNameCharacter(_ byte: UInt8) -> Bool {
        ASCII.isLetter(byte) || ASCII.isDigit(byte) || byte == UInt8(ascii: "-") || byte == UInt8(ascii: "_")
            || byte == UInt8(ascii: ".")
    }

    private static func isPartOfAddress(_ byte: UInt8) -> Bool { ASCII.isDigit(byte) || byte == UInt8(ascii: ".") }

    /// Sections of `/info`.
    var info: String {
        let prefix = String(decoding: StorageAccount.resellerPrefix.dropLast(), as: UTF8.self)
        let remap = "\"domain_remap\":{\"default_reseller_prefix\":\"\(prefix)\"}"
        return depth == 0 ? remap : remap + ",\"cname_lookup\":{\"lookup_depth\":\(depth)}"
    }
}
