import JSON
import PlatformKit
import Testing

@testable import Identity

struct DirectoryReaderTests {
    /// One group of five users, whose members come two at a time, as Active Directory sends those of a large group.
    private struct RangedDirectory: LDAPSearching {
        let users = (0..<5).map { "cn=user\($0),ou=Users,dc=org" }

        func search(_ base: String, _ scope: LDAPScope, filter: String, attributes: [String]) -> [LDAPEntry]? {
            guard !base.hasPrefix("ou=Users") else {
                return users.enumerated().map { number, dn in
                    LDAPEntry(dn: dn, attributes: ["objectguid": [[0xFF, 0, UInt8(number)]], "sn": [Array(dn.utf8)]])
                }
            }
            let start = scope == .base ? Int(attributes[0].filter(\.isNumber)) ?? 0 : 0
            let name = "member;range=\(start)-\(start + 2 < users.count ? "\(start + 1)" : "*")"
            let values = users[start...].prefix(2).map { Array($0.utf8) }
            return [LDAPEntry(dn: "cn=all,dc=org", attributes: ["cn": [[97]], "ou": [[97]], name: values])]
        }
    }

    @Test func rangesOfMembersAndBinaryIDsAreRead() throws {
        let settings = try DirectorySettings(["suffix": "dc=org", "user_id_attribute": "objectGUID"])
        let (contents, duplicates) = try DirectoryReader(server: RangedDirectory(), settings: settings, domain: "corp")
            .readAll()
        #expect(contents.users.values.map(\.directoryID).sorted() == (0..<5).map { "ff000\($0)" })
        #expect(Set(contents.memberships.map(\.user)) == Set(contents.users.keys) && duplicates.isEmpty)
    }

    @Test func onlyHostsAndPortsAreServers() {
        #expect(DirectorySettings.Server("LDAPS://DC.example/")?.url == "ldaps://dc.example:636")
        #expect(DirectorySettings.Server("ldap://[::1]")?.url == "ldap://[::1]:389")
        for url in [
            "ldapi://%2Fsocket", "ldap://", "ldap://:389", "ldap://a:0", "ldap://a:b@c", "ldap://a/dc=org??sub",
        ] {
            #expect(DirectorySettings.Server(url[...]) == nil, "\(url)")
        }
    }

    @Test func everyByteOfAValueStaysAValue() throws {
        _ = try DirectorySettings([:])
        for byte in UInt8.min ... .max {
            let filter = LDAPFilter.equals("cn", [byte])
            let special = filter.utf8.filter { "()*".utf8.contains($0) }
            #expect(LDAPFilter.isValid(filter) && special.count == 2, "\(byte)")
        }
    }
}
