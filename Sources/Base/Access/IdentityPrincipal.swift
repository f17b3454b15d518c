/// A user, group or project of the identity service, as policies name it: `:user/ID`, or `DOMAIN:user/NAME`.
///
/// Names are in lower case, because the service ignores their case.
package struct IdentityPrincipal: Hashable, Sendable {
    package enum Kind: String, Sendable {
        case user, group, project
    }

    /// What precedes `text` in an ARN.
    package static let arnPrefix = Array("arn:aws:identitystore::".utf8)
    /// Stands for the groups of a user who has too many to list. No policy can name it.
    package static let unlistedGroups = IdentityPrincipal(.group, id: "")

    package let kind: Kind
    /// The id or name of a domain; empty if `name` is an id.
    package let domain: String
    package let name: String

    package init(_ kind: Kind, id: String) {
        self.kind = kind
        domain = ""
        name = id
    }

    private init(_ kind: Kind, name: String, in domain: String) {
        self.kind = kind
        self.domain = domain.lowercased()
        self.name = name.lowercased()
    }

    /// The project that owns an account, which is without `AUTH_`.
    package init(projectOf account: some Collection<UInt8>) {
        self.init(.project, id: String(decoding: account, as: UTF8.self))
    }

    /// Returns every way to name a user or group.
    package static func spellings(
        _ kind: Kind, id: String, name: String, domain: (id: String, name: String)
    ) -> [IdentityPrincipal] {
        let domains = [domain.id, domain.name].filter { !$0.isEmpty && !$0.utf8.contains(UInt8(ascii: ":")) }
        return [IdentityPrincipal(kind, id: id)] + domains.map { IdentityPrincipal(kind, name: name, in: $0) }
    }

    package var text: [UInt8] { Array("\(domain):\(kind.rawValue)/\(name)".utf8) }
    package var arn: [UInt8] { Self.arnPrefix + text }

    /// `nil` for anything that `text` does not produce.
    package init?(text: ArraySlice<UInt8>) {
        guard let colon = text.firstIndex(of: UInt8(ascii: ":")),
            let slash = text[colon...].firstIndex(of: UInt8(ascii: "/")),
            let kind = Kind(rawValue: String(decoding: text[(colon + 1)..<slash], as: UTF8.self)),
            let domain = String(validating: text[..<colon], as: UTF8.self),
            let name = String(validating: text[(slash + 1)...], as: UTF8.self)
        else { return nil }
        self = domain.isEmpty ? IdentityPrincipal(kind, id: name) : IdentityPrincipal(kind, name: name, in: domain)
    }
}
