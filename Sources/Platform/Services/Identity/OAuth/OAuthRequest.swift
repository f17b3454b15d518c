import Access
import PlatformKit

/// A request that is signed with the secrets of a program and a token (RFC 5849, HMAC-SHA1).
struct OAuthRequest: Sendable {
    private let parameters: [(name: String, value: String)]
    private let message: [UInt8]

    /// Seconds by which a signature may be old, or clocks differ.
    static let longestAge: Int64 = 600
    private static let mostParameters = 100

    /// `nil` for a request that is not signed in this way.
    init?(_ call: Call) {
        guard let header = call.header("authorization"),
            // All that is signed here is posted.
            let request = OAuthRequest(
                method: "POST", url: call.url(), query: call.query, authorization: header)
        else { return nil }
        self = request
    }

    /// - Parameters:
    ///   - url: what comes after a question mark does not count.
    ///   - query: decoded.
    init?(method: String, url: String, query: [(name: String, value: String)], authorization: String) {
        let scheme = "oauth "
        guard authorization.lowercased().hasPrefix(scheme) else { return nil }
        let fields = authorization.dropFirst(scheme.count).split(separator: ",").map { field in
            let sides = field.split(separator: "=", maxSplits: 1).map { side in
                RequestTarget.decoded(side.filter { !$0.isWhitespace && $0 != "\"" }[...], plusIsBlank: false)
            }
            return (name: sides.first ?? "", value: sides.count > 1 ? sides[1] : "")
        }
        let names = fields.map(\.name)
        guard fields.count + query.count <= Self.mostParameters, Set(names).count == names.count else { return nil }
        let version = fields.first { $0.name == "oauth_version" }?.value
        guard fields.contains(where: { $0 == ("oauth_signature_method", "HMAC-SHA1") }), ["1.0", nil].contains(version)
        else { return nil }
        parameters = fields
        let signed = (fields.filter { !["realm", "oauth_signature"].contains($0.name) } + query).map {
            (RequestTarget.encoded($0.name), RequestTarget.encoded($0.value))
        }.sorted { ($0.0, $0.1) < ($1.0, $1.1) }
        let text = signed.map { "\($0)=\($1)" }.joined(separator: "&")
        let parts = [method.uppercased(), Self.base(of: url), text].map { RequestTarget.encoded($0) }
        message = Array(parts.joined(separator: "&").utf8)
    }

    /// A parameter such as `oauth_token`.
    subscript(name: String) -> String? { parameters.first { $0.name == name }?.value }

    /// When it was signed, in seconds since 1970.
    var time: Int64? { self["oauth_timestamp"].flatMap { Int64($0) } }

    /// - Parameter token: the secret of the token; empty where there is none yet.
    func isSigned(consumer: String, token: String) -> Bool {
        guard let code = self["oauth_signature"].flatMap({ ByteText.bytes(base64: $0.utf8) }) else { return false }
        let key = [consumer, token].map { RequestTarget.encoded($0) }.joined(separator: "&")
        return KeyedDigest.sha1.verify(code, of: message, key: Array(key.utf8))
    }

    /// RFC 5849 3.4.1.2
    private static func base(of url: String) -> String {
        let parts = url.prefix { $0 != "?" }.split(separator: "/", maxSplits: 3, omittingEmptySubsequences: false)
        guard parts.count > 2 else { return url }
        let scheme = parts[0].lowercased()
        var host = parts[2].lowercased()
        let port = scheme == "https:" ? ":443" : ":80"
        if host.hasSuffix(port) { host.removeLast(port.count) }
        return "\(scheme)//\(host)/\(parts.count > 3 ? parts[3] : "")"
    }
}
