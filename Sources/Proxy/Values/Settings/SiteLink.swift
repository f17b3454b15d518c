package import Access
import S3Protocol

/// The link to a second site: a `Remote` of a reserved name, whose credentials are the link's secret.
package struct SiteLink: Equatable, Sendable {
    /// What `ringfort site link` has agreed on.
    package struct Terms: Codable, Equatable, Sendable {
        /// The other site's `SiteSurvey.site`.
        package let peer: String
        /// How long old versions stay in the buckets in which the link turns versioning on.
        package let keepDays: Int

        package init(peer: String, keepDays: Int) {
            self.peer = peer
            self.keepDays = keepDays
        }
    }

    package let remote: Remote
    package let terms: Terms
    /// For requests to the other site.
    package var secret: SiteSecret { secret(forRequestsTo: terms.peer) }
    private let shared: SiteSecret

    package static let setting = Remote.settingPrefix + RemoteDestination.linkedSite
    package static let keepDays = 1...36_500

    /// Among a cluster's settings.
    package static func remote(in settings: [String: String]) throws(SettingError) -> Remote? {
        try Remote.all(in: settings)[RemoteDestination.linkedSite]
    }

    /// For a new link.
    package init(url: String, terms: Terms, secret: SiteSecret, keys: ObjectKeys) throws(SettingError) {
        guard Self.keepDays.contains(terms.keepDays) else {
            throw SettingError("old versions stay for 1 to 36500 days")
        }
        var remote = try Remote(
            name: RemoteDestination.linkedSite, url: url, region: "us-east-1", accounts: nil, allowsUnencrypted: false,
            site: terms)
        remote.sharesDeletes = true
        try remote.setCredentials(accessKey: secret.id, secretKey: secret.secret, keys: keys)
        self.remote = remote
        self.terms = terms
        shared = secret
    }

    /// `nil` if there is none among the remotes, or these keys do not open it.
    package init?(among remotes: [String: Remote]?, _ keys: ObjectKeys?) {
        guard let remote = remotes?[RemoteDestination.linkedSite], let terms = remote.site,
            let pair = remote.credentials(keys)
        else { return nil }
        self.remote = remote
        self.terms = terms
        shared = SiteSecret(
            id: String(decoding: pair.accessKey, as: UTF8.self), secret: String(decoding: pair.secretKey, as: UTF8.self)
        )
    }

    /// Each direction has its own, so a site whose link leads back to itself never takes itself for the other.
    ///
    /// - Parameter site: a `SiteSurvey.site`.
    package func secret(forRequestsTo site: String) -> SiteSecret {
        let code = KeyedDigest.sha256.code(of: Array("to \(site)".utf8), key: Array(shared.secret.utf8))
        return SiteSecret(id: shared.id, secret: String(decoding: ByteText.hex(code), as: UTF8.self))
    }
}

extension ProxySettings {
    /// `nil` unless the site is linked.
    var siteTerms: SiteLink.Terms? { remotes[RemoteDestination.linkedSite]?.site }
}
