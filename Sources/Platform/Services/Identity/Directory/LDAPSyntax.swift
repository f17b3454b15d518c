import Access
internal import CLDAP
import Glibc

/// Builds search filters (RFC 4515) in which values are only ever values.
enum LDAPFilter {
    static func equals(_ attribute: String, _ value: some Sequence<UInt8>) -> String {
        let escaped = value.flatMap { byte -> [UInt8] in
            let isPlain = (byte | 32) &- 97 < 26 || byte &- 48 < 10
            return isPlain ? [byte] : [UInt8(ascii: "\\")] + ByteText.hex([byte])
        }
        return "(\(attribute)=\(String(decoding: escaped, as: UTF8.self)))"
    }

    static func all(_ filters: [String]) -> String { "(&\(filters.joined()))" }
    static func any(_ filters: [String]) -> String { "(|\(filters.joined()))" }

    /// Whether libldap can encode a filter.
    static func isValid(_ filter: String) -> Bool {
        var handle: OpaquePointer?
        guard libldap.ldap_initialize(&handle, nil) == LDAP_SUCCESS else { return false }
        defer { _ = libldap.ldap_unbind_ext(handle, nil, nil) }
        var encoded = berval()
        defer { libldap.ber_memfree(encoded.bv_val) }
        var text = Array(filter.utf8CString)
        return libldap.ldap_create_assertion_control_value(handle, &text, &encoded) == LDAP_SUCCESS
    }
}

/// A distinguished name (RFC 4514), in a form that is equal for different spellings.
struct DistinguishedName: Hashable {
    /// The attributes and values of each relative name, from the entry up to the root.
    private let parts: [[[String]]]

    init?(_ text: String) {
        guard let parts = Self.parse(text) else { return nil }
        self.parts = parts.map { part in
            part.map { [$0.attribute, $0.value.lowercased()] }.sorted { $0.lexicographicallyPrecedes($1) }
        }
    }

    /// Returns the value of an attribute in the entry's own relative name.
    static func value(of attribute: String, in text: String) -> String? {
        parse(text)?.first?.first { $0.attribute == attribute.lowercased() }?.value
    }

    private static func parse(_ text: String) -> [[(attribute: String, value: String)]]? {
        // The result points into the text.
        text.withCString { text in
            var name: LDAPDN?
            guard libldap.ldap_str2dn(text, &name, UInt32(LDAP_DN_FORMAT_LDAP)) == LDAP_SUCCESS, let name else {
                return nil
            }
            defer { libldap.ldap_dnfree(name) }
            return elements(of: name).map { part in
                elements(of: part).map { pair in
                    (
                        String(decoding: pair.pointee.la_attr.bytes, as: UTF8.self).lowercased(),
                        String(decoding: pair.pointee.la_value.bytes, as: UTF8.self)
                    )
                }
            }
        }
    }
}
