import Access
import JSON

/// How a node faces its clients, as stored in `member.json`.
package struct FrontendSettings: Equatable, Sendable {
    package var publicURL: String?
    package var cloudPublicURL: String?
    package var trustedProxies: [String] = []
    /// An absolute path, or `standardError`.
    package var accessLog: String?
    /// The token itself is not stored.
    package var metricsTokenDigest: String?

    package static let standardError = "stderr"

    package init() {}

    init(json: JSONValue) {
        publicURL = json["public_url"]?.string
        cloudPublicURL = json["cloud_public_url"]?.string
        trustedProxies = json["trusted_proxies"]?.array?.compactMap(\.string) ?? []
        accessLog = json["access_log"]?.string
        metricsTokenDigest = json["metrics_token_digest"]?.string
    }

    var members: [JSONMember] {
        let strings = [
            ("public_url", publicURL), ("cloud_public_url", cloudPublicURL), ("access_log", accessLog),
            ("metrics_token_digest", metricsTokenDigest),
        ]
        let proxies = JSONMember("trusted_proxies", .array(trustedProxies.map { .string($0) }))
        return strings.compactMap { name, value in value.map { JSONMember(name, .string($0)) } }
            + (trustedProxies.isEmpty ? [] : [proxies])
    }

    /// The public origin of the OpenStack services.
    package var cloudOrigin: String? { cloudPublicURL ?? publicURL }

    /// The hosts of the public URLs, for the node's own certificate.
    package var hosts: [String] {
        [publicURL, cloudPublicURL].compactMap { url in
            guard let authority = url?.split(separator: "/").last else { return nil }
            return String(
                authority.hasPrefix("[") ? authority.dropFirst().prefix { $0 != "]" } : authority.prefix { $0 != ":" })
        }
    }

    package static func digest(of token: [UInt8]) -> String {
        let code = MessageAuthenticator(key: Array("ringfort metrics token".utf8)).code(token)
        return String(decoding: ByteText.hex(code), as: UTF8.self)
    }
}
