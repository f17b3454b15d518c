import Access
internal import CLDAP
import Daemon
import JSON

/// A domain's `ldap` options, checked and with Keystone's defaults.
struct DirectorySettings: Sendable {
    struct Server: Sendable {
        let isTLS: Bool
        /// Host and port.
        let authority: String

        var url: String { "\(isTLS ? "ldaps" : "ldap")://\(authority)" }
        /// Without the brackets of an IPv6 address.
        var host: String { String(authority.dropLast(portText.count + 1).filter { $0 != "[" && $0 != "]" }) }
        var port: Int { Int(portText) ?? 0 }
        private var portText: Substring { authority.split(separator: ":").last ?? "" }

        /// Accepts only a host and a port: no local sockets, credentials or searches.
        init?(_ text: Substring) {
            let text = text.lowercased()
            isTLS = text.hasPrefix("ldaps://")
            guard isTLS || text.hasPrefix("ldap://") else { return nil }
            var place = text.dropFirst((isTLS ? "ldaps://" : "ldap://").count)
            if place.hasSuffix("/") { place.removeLast() }
            guard !place.isEmpty,
                place.allSatisfy({ $0.isASCII && ($0.isLetter || $0.isNumber || "-._:[]".contains($0)) })
            else { return nil }
            guard let colon = place.lastIndex(of: ":"), !place.hasSuffix("]") else {
                authority = "\(place):\(isTLS ? 636 : 389)"
                return
            }
            guard colon != place.startIndex, UInt16(place[colon...].dropFirst()) ?? 0 > 0 else { return nil }
            authority = String(place)
        }
    }

    /// Where users or groups are, and which attributes they have.
    struct Tree: Sendable {
        let base: String
        /// Whether it is an error if `base` does not exist.
        let isRequired: Bool
        let classFilter: String
        /// The class, and the administrator's filter.
        let filter: String
        let id: String
        let name: String
        let description: String?
    }

    /// How a user is known to be enabled.
    enum EnabledRule: Sendable {
        case always
        /// A Boolean attribute.
        case flag(attribute: String, fallback: String, isInverted: Bool)
        /// An integer attribute in which these bits mean disabled, such as 2 in `userAccountControl`.
        case mask(attribute: String, fallback: String, bits: Int)
        /// Membership in a group.
        case group(dn: String, Membership)
    }

    /// How a group lists its members.
    struct Membership: Sendable {
        let attribute: String
        /// Whether the values are users' ids instead of distinguished names.
        let hasIDs: Bool
    }

    /// Empty if `url` is not usable.
    let servers: [Server]
    let account: (dn: String, password: String)?
    /// Keystone's default is `cn`, with which a new user gets the roles of a former namesake.
    let namesIDAttribute: Bool
    var needsIDAttribute = false
    let usesStartTLS: Bool
    let verifiesCertificate: Bool
    let caFile: String?
    let caDirectory: String?
    let timeoutSeconds: Int
    let syncSeconds: Int
    let pageSize: Int32
    let aliasDereferencing: Int32
    let scope: LDAPScope
    let users: Tree
    let email: String?
    let defaultProject: String?
    let enabled: EnabledRule
    let groups: Tree
    let membership: Membership
    let hasNestedGroups: Bool

    private static let defaultTimeoutSeconds = 5
    /// Below Active Directory's limit of 1,000, and OpenLDAP's of 500.
    private static let defaultPageSize = 500
    private static let maxServers = 8

    /// - Parameter options: those of the group `ldap` that are set.
    init(_ options: [String: JSONValue]) throws(DirectoryError) {
        guard libldap.is_loaded else { throw DirectoryError("libldap 2.5 or 2.6 is not installed") }
        let values = OptionValues(options: options)
        namesIDAttribute = options["user_id_attribute"]?.string != nil
        let urls = try values.required("url").split { $0 == "," || $0.isWhitespace }
        let parsed = urls.compactMap { Server($0) }
        servers = parsed.count == urls.count && urls.count <= Self.maxServers ? parsed : []
        let password = try values.text("password") ?? ""
        account = try values.text("user").map { ($0, password) }
        usesStartTLS = try values.flag("use_tls")
        verifiesCertificate = try values.choice("tls_req_cert", ["demand": true, "allow": false, "never": false])
        caFile = try values.text("tls_cacertfile")
        caDirectory = try values.text("tls_cacertdir")
        let timeouts = [
            try values.integer("connection_timeout", in: -1...300),
            try values.integer("pool_connection_timeout", in: -1...300),
        ]
        timeoutSeconds = timeouts.first { $0 > 0 } ?? Self.defaultTimeoutSeconds
        syncSeconds = try values.integer("sync_interval", in: 1...86_400)
        let size = try values.integer("page_size", in: 0...100_000)
        pageSize = Int32(size == 0 ? Self.defaultPageSize : size)
        aliasDereferencing = try values.choice(
            "alias_dereferencing",
            [
                "default": LDAP_DEREF_NEVER, "never": LDAP_DEREF_NEVER, "searching": LDAP_DEREF_SEARCHING,
                "finding": LDAP_DEREF_FINDING, "always": LDAP_DEREF_ALWAYS,
            ])
        scope = try values.choice("query_scope", ["one": LDAPScope.oneLevel, "sub": .subtree])

        let ignored = try values.list("user_attribute_ignore")
        users = try Self.tree("user", unit: "Users", description: "user_description_attribute", values)
        email = ignored.contains("email") ? nil : try values.attribute("user_mail_attribute")
        defaultProject =
            ignored.contains("default_project_id") ? nil : try values.attribute("user_default_project_id_attribute")
        groups = try Self.tree("group", unit: "UserGroups", description: "group_desc_attribute", values)
        let membership = Membership(
            attribute: try values.attribute("group_member_attribute") ?? "member",
            hasIDs: try values.flag("group_members_are_ids"))
        self.membership = membership
        hasNestedGroups = try values.flag("group_ad_nesting")
        guard !hasNestedGroups || !membership.hasIDs else {
            throw DirectoryError("group_ad_nesting can't be combined with group_members_are_ids")
        }
        enabled = ignored.contains("enabled") ? .always : try Self.enabledRule(values, users.base, membership)
    }

    /// Why no server can be contacted with these settings.
    var problem: String? {
        if servers.isEmpty {
            return "url must be 1 to \(Self.maxServers) ldap:// or ldaps:// URLs with a host and port"
        }
        guard !needsIDAttribute else {
            return
                "set user_id_attribute to an attribute whose values are never used again, such as entryUUID or objectGUID"
        }
        return account?.password.isEmpty == true ? "user is set, but password is empty" : nil
    }

    /// Whether passwords reach only the real servers.
    var isProtected: Bool { verifiesCertificate && (usesStartTLS || servers.allSatisfy(\.isTLS)) }

    private static func tree(_ kind: String, unit: String, description: String, _ values: OptionValues)
        throws(DirectoryError) -> Tree
    {
        let base = try values.dn("\(kind)_tree_dn")
        let suffix = try values.dn("suffix") ?? ""
        let classFilter = LDAPFilter.equals("objectClass", try values.required("\(kind)_objectclass").utf8)
        let own = try values.text("\(kind)_filter") ?? ""
        let filter = LDAPFilter.all([classFilter, own])
        guard own.isEmpty || own.contains("(") && LDAPFilter.isValid(filter) else {
            throw DirectoryError("\(kind)_filter is not an LDAP filter in parentheses")
        }
        guard let id = try values.attribute("\(kind)_id_attribute"),
            let name = try values.attribute("\(kind)_name_attribute")
        else { throw DirectoryError("\(kind)_id_attribute and \(kind)_name_attribute can't be empty") }
        let hasDescription = try !values.list("\(kind)_attribute_ignore").contains("description")
        return Tree(
            base: base ?? "ou=\(unit),\(suffix)", isRequired: base != nil || kind == "user", classFilter: classFilter,
            filter: filter, id: id, name: name, description: hasDescription ? try values.attribute(description) : nil)
    }

    private static func enabledRule(_ values: OptionValues, _ userBase: String, _ membership: Membership)
        throws(DirectoryError) -> EnabledRule
    {
        let fallback = try values.required("user_enabled_default")
        let bits = try values.integer("user_enabled_mask", in: 0...Int(UInt32.max))
        let isInverted = try values.flag("user_enabled_invert")
        let dn = try values.dn("user_enabled_emulation_dn") ?? "cn=enabled_users,\(userBase)"
        let isLikeGroups = try values.flag("user_enabled_emulation_use_group_config")
        if try values.flag("user_enabled_emulation") {
            return .group(dn: dn, isLikeGroups ? membership : Membership(attribute: "member", hasIDs: false))
        }
        guard let attribute = try values.attribute("user_enabled_attribute") else { return .always }
        if bits != 0 { return .mask(attribute: attribute, fallback: fallback, bits: bits) }
        return .flag(attribute: attribute, fallback: fallback, isInverted: isInverted)
    }
}

/// Reads options as Keystone does, where numbers, Booleans and lists can also be strings. Errors never repeat a value.
private struct OptionValues {
    let options: [String: JSONValue]

    /// Returns `nil` for an empty option.
    func text(_ name: String) throws(DirectoryError) -> String? {
        switch value(name) {
        case .null: return nil
        case .string(let text): return text.isEmpty ? nil : text
        case .bool, .integer, .number: return value(name).text
        case .array, .object: throw DirectoryError("\(name) must be a string")
        }
    }

    func required(_ name: String) throws(DirectoryError) -> String {
        guard let text = try text(name) else { throw DirectoryError("\(name) can't be empty") }
        return text
    }

    func flag(_ name: String) throws(DirectoryError) -> Bool {
        switch try text(name)?.lowercased() {
        case "true", "yes", "on", "1": return true
        case "false", "no", "off", "0": return false
        default: throw DirectoryError("\(name) must be true or false")
        }
    }

    func integer(_ name: String, in range: ClosedRange<Int>) throws(DirectoryError) -> Int {
        guard let number = Int(try required(name)), range ~= number else {
            throw DirectoryError("\(name) must be an integer from \(range.lowerBound) to \(range.upperBound)")
        }
        return number
    }

    func choice<Value>(_ name: String, _ choices: [String: Value]) throws(DirectoryError) -> Value {
        guard let value = choices[try required(name).lowercased()] else {
            throw DirectoryError("\(name) must be one of \(choices.keys.sorted().joined(separator: ", "))")
        }
        return value
    }

    func list(_ name: String) throws(DirectoryError) -> [String] {
        if let values = value(name).array { return values.compactMap(\.string) }
        return (try text(name) ?? "").split { $0 == "," || $0.isWhitespace }.map { String($0) }
    }

    /// The name or OID of an attribute, which goes into filters as it is.
    func attribute(_ name: String) throws(DirectoryError) -> String? {
        guard let text = try text(name) else { return nil }
        guard text.allSatisfy({ $0.isASCII && ($0.isLetter || $0.isNumber || "-._;".contains($0)) }) else {
            throw DirectoryError("\(name) must be the name of an attribute")
        }
        return text
    }

    func dn(_ name: String) throws(DirectoryError) -> String? {
        guard let text = try text(name) else { return nil }
        guard DistinguishedName(text) != nil else { throw DirectoryError("\(name) must be a distinguished name") }
        return text
    }

    private func value(_ name: String) -> JSONValue {
        if let value = options[name], value != .null { return value }
        return DomainOptions.defaults["ldap"]?.first { $0.name == name }?.value ?? .null
    }
}

extension DirectorySettings {
    /// libldap loads a file that is not plain PEM without complaint, and then trusts nobody.
    static func checkAuthorities(in path: String) throws {
        guard let bytes = try? AtomicFile.read(path, limit: 4 << 20), !bytes.contains("-----BEGIN ".utf8) else {
            return
        }
        let isUTF16 = SavedText.utf8(bytes).contains("-----BEGIN ".utf8)
        let fix = isUTF16 ? "is UTF-16; save it as UTF-8" : "is not PEM; convert DER with `openssl x509 -inform der`"
        throw DirectoryError("the CA file \(path) \(fix)")
    }
}
