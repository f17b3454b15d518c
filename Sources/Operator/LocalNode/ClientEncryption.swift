import JSON

/// Whether clients speak TLS with a proxy, and what they are shown.
package enum ClientEncryption: Decodable, Equatable, Sendable {
    /// HTTP in the clear, for whatever ends TLS before the proxy.
    case none
    /// With a certificate of the cluster's own authority.
    case own
    /// With one that others vouch for: PEM files.
    case files(certificate: String, key: String)

    package var scheme: String { self == .none ? "http" : "https" }

    package init(from decoder: any Decoder) throws {
        let object = try JSONObject(from: decoder)
        let hasFiles = object.has("certificate") || object.has("key")
        self = try hasFiles ? .files(certificate: object["certificate"], key: object["key"]) : .own
    }

    var json: JSONValue? {
        switch self {
        case .none: nil
        case .own: .object([])
        case .files(let certificate, let key): JSONValue(fields: ["certificate": certificate, "key": key])
        }
    }
}
