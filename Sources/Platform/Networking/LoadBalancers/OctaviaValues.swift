import JSON
import PlatformKit
import SQL

/// Where Octavia reads and writes values differently from Neutron, whose forms the service stores.
enum OctaviaValues {
    /// What null stands for in a request. Null for `admin_state_up` is false, not its default.
    private static let nulls: [String: JSONValue] = [
        "name": "", "description": "", "admin_state_up": false, "weight": 1, "max_retries_down": 3,
    ]
    /// Attributes without a value, which clients also send as an empty string or list.
    private static let clearable: Set<String> = [
        "allowed_cidrs", "alpn_protocols", "tls_versions", "tls_ciphers", "default_tls_container_ref",
        "client_ca_tls_container_ref", "client_crl_container_ref", "tls_container_ref", "ca_tls_container_ref",
        "crl_container_ref",
    ]

    /// A request's body with what its nulls and empty values mean, also in nested resources.
    static func normalized(_ value: JSONValue) -> JSONValue {
        if let elements = value.array { return .array(elements.map(normalized)) }
        guard let members = value.members else { return value }
        let given = members.filter { $0.value != .null || !["project_id", "tenant_id"].contains($0.name) }
        return .object(
            given.map { member in
                if member.value == .null, let meaning = nulls[member.name] { return JSONMember(member.name, meaning) }
                let isEmpty = member.value == .string("") || member.value == .array([])
                return JSONMember(
                    member.name, isEmpty && clearable.contains(member.name) ? .null : normalized(member.value))
            })
    }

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
