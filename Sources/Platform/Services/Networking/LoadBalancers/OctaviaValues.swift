import JSON
import PlatformKit
import SQL

/// Where Octavia reads and writes values differently from Neutron, whose forms the service stores.
enum OctaviaValues {
    /// What null stands for in a request. Null for `admin_state_up` is false, not its default.
    private static let nulls: [String: JSONValue] = [
        "name": "", "description": "", "admin_state_up": false, "weight": 1, "max_retries_down": 3,
        "backup": false, "connection_limit": -1, "insert_headers": .object([]), "client_authentication": "NONE",
        "hsts_include_subdomains": false, "hsts_preload": false, "tls_enabled": false, "invert": false,
    ].merging(Listeners.timeouts.mapValues { .integer($0) }) { $1 }
    /// Attributes without a value, which clients also send as an empty string, list or object.
    private static let clearable: Set<String> = [
        "allowed_cidrs", "alpn_protocols", "tls_versions", "tls_ciphers", "default_tls_container_ref",
        "client_ca_tls_container_ref", "client_crl_container_ref", "tls_container_ref", "ca_tls_container_ref",
        "crl_container_ref", "session_persistence", "cookie_name", "redirect_pool_id", "redirect_url",
        "redirect_prefix",
        "key", "domain_name", "http_method", "url_path", "expected_codes", "http_version",
    ]

    /// A request's body with what its nulls and empty values mean, also in nested resources.
    static func normalized(_ value: JSONValue) -> JSONValue {
        if let elements = value.array { return .array(elements.map(normalized)) }
        guard let members = value.members else { return value }
        let given = members.filter { $0.value != .null || !["project_id", "tenant_id"].contains($0.name) }
        // Clients send a listener's empty list of policies back in updates, where no other list is allowed.
        return .object(
            given.filter { $0.name != "l7policies" || ![.null, .array([])].contains($0.value) }.map { member in
                if member.value == .null, let meaning = nulls[member.name] { return JSONMember(member.name, meaning) }
                if let text = text(of: member) { return JSONMember(member.name, .string(text)) }
                let isEmpty = [.string(""), .array([]), .object([])].contains(member.value)
                return JSONMember(
                    member.name, isEmpty && clearable.contains(member.name) ? .null : normalized(member.value))
            })
    }

    /// Values that are stored as text, and that clients also send as numbers or booleans.
    private static func text(of member: JSONMember) -> String? {
        switch (member.name, member.value) {
        case ("http_version", .number(let version)): "\(version)"
        case ("http_version", .integer(let version)): "\(version).0"
        case ("expected_codes", .integer(let status)): "\(status)"
        case (let name, .bool(let value)) where name.hasPrefix("X-"): "\(value)"
        default: nil
        }
    }

    /// Whether a text has only what a URL can have without escapes.
    static func isURLText(_ text: String) -> Bool { text.utf8.allSatisfy { (0x21...0x7E).contains($0) } }

    /// Octavia's times are in UTC without saying so, and gophercloud parses no other form.
    static func removeZones(from view: inout [String: JSONValue]) {
        for name in ["created_at", "updated_at"] {
            if let time = view[name]?.string, time.hasSuffix("Z") { view[name] = .string(String(time.dropLast())) }
        }
    }

    /// A list filter by a time, or by an attribute that has the same value in all resources.
    static func filter(_ name: String, _ values: [String], of kind: Kind) -> Condition? {
        if ["created_at", "updated_at"].contains(name) {
            let times = values.map { text in Moment.seconds(text).map { Moment.text($0) } ?? text }
            return ("\(name) IN (\(marks(times.count)))", times.map { .text($0) })
        }
        guard case .only(let value)? = kind[name]?.type else { return nil }
        let text = (value.string ?? value.text).lowercased()
        return (value != .null && values.contains { $0.lowercased() == text } ? "1 = 1" : "1 = 0", [])
    }
}
