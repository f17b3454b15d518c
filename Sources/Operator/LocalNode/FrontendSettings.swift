import Access
import JSON

/// What a node may have open, for `doctor`.
package enum NodeOpening: String, Decodable, Sendable {
    /// Every client can read `/metrics`.
    case metrics
    /// Every client's `X-Forwarded-Proto` counts.
    case forwardedScheme = "forwarded-proto"
    /// The cluster key is on a data disk, and is not wrapped.
    case keyOnDataDisk = "key-on-data-disk"
}

/// How a node faces its clients, as stored in `member.json`.
package struct FrontendSettings: Equatable, Sendable {
    package var publicURL: String?
    package var cloudPublicURL: String?
    package var trustedProxies: [String] = []
    /// An absolute path, or `standardError`.
    package var accessLog: String?
    /// The token itself is not stored.
    package var metricsTokenDigest: String?
    /// Whether the operator has opened `/metrics` to everybody.
    package var hasPublicMetrics = false
    /// What was open under release 1.0, and stays so until the operator decides.
    package var leftOpen: Set<NodeOpening> = []

    package static let standardError = "stderr"

    package init() {}

    /// - Parameters:
    ///   - isExposed: whether other machines can reach the node.
    ///   - hasTLS: whether it serves HTTPS itself.
    init(_ object: JSONObject, isExposed: Bool, hasTLS: Bool) throws {
        publicURL = try object["public_url"]
        cloudPublicURL = try object["cloud_public_url"]
        trustedProxies = try object["trusted_proxies", default: []]
        accessLog = try object["access_log"]
        metricsTokenDigest = try object["metrics_token_digest"]
        hasPublicMetrics = try object["public_metrics", default: false]
        if object.has("left_open") {
            leftOpen = try object["left_open"]
        } else if isExposed {
            if metricsTokenDigest == nil { leftOpen.insert(.metrics) }
            if trustedProxies.isEmpty, !hasTLS { leftOpen.insert(.forwardedScheme) }
        }
    }

    var json: JSONValue {
        JSONValue(omittingNil: [
            "public_url": publicURL, "cloud_public_url": cloudPublicURL, "access_log": accessLog,
            "metrics_token_digest": metricsTokenDigest,
            "trusted_proxies": trustedProxies.isEmpty ? nil : trustedProxies,
            "left_open": leftOpen.map(\.rawValue).sorted(), "public_metrics": hasPublicMetrics.ifSet,
        ])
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
