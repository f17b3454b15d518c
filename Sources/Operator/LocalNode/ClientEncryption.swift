import JSON

/// Whether clients speak TLS with a proxy, and what they are shown.
package enum ClientEncryption: Equatable, Sendable {
    /// HTTP in the clear, for whatever ends TLS before the proxy.
    case none
    /// With a certificate of the cluster's own authority.
    case own
    /// With one that others vouch for: PEM files.
    case files(certificate: String, key: String)

    package var scheme: String { self == .none ? "http" : "https" }

    init(json: JSONValue?) {
        if let certificate = json?["certificate"]?.string, let key = json?["key"]?.string {
            self = .files(certificate: certificate, key: key)
        } else {
            self = json == nil ? .none : .own
        }
    }

    var json: JSONValue? {
        switch self {
        case .none: nil
        case .own: .object([])
        case .files(let certificate, let key):
            .object([JSONMember("certificate", .string(certificate)), JSONMember("key", .string(key))])
        }
    }
}
