/// Buckets in the names of hosts: `BUCKET.DOMAIN/x` is `/BUCKET/x` of the S3 API.
package struct BucketDomains: Equatable, Sendable {
    package struct Place: Equatable {
        package var bucket: [UInt8]?
    }

    /// In lower case, each with a dot before it.
    private let domains: [[UInt8]]

    /// `nil` without a domain.
    ///
    /// - Parameter setting: which has them.
    init?(_ values: SettingValues, _ setting: Setting) throws(SettingError) {
        domains = values.list(setting).map { name in
            Array((name.hasPrefix(".") ? name : "." + name).utf8).map(ASCII.lower)
        }
        let isKnown = { (byte: UInt8) in
            ASCII.isLetter(byte) || ASCII.isDigit(byte) || byte == UInt8(ascii: "-") || byte == UInt8(ascii: ".")
        }
        for domain in domains where domain.count < 2 || !domain.allSatisfy(isKnown) {
            throw values.wrong(setting)
        }
        if domains.isEmpty { return nil }
    }

    /// What a host names; `nil` when it is in none of the domains. The domain itself names no bucket.
    ///
    /// - Parameter host: value of `Host`, with or without a port.
    package func place(of host: [UInt8]) -> Place? {
        let name = host.prefix { $0 != UInt8(ascii: ":") }.map(ASCII.lower)
        if domains.contains(where: { $0.dropFirst().elementsEqual(name) }) { return Place(bucket: nil) }
        guard let domain = domains.first(where: { name.count > $0.count && name.suffix($0.count).elementsEqual($0) })
        else { return nil }
        return Place(bucket: Array(name.dropLast(domain.count)))
    }
}
