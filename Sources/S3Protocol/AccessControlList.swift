internal import Access

/// What others than its owner may do with a bucket or an object.
///
/// Source: Amazon S3 User Guide, "Access control list (ACL) overview".
package struct AccessControlList: Equatable, Sendable {
    package enum Grantee: Equatable, Sendable {
        /// By the canonical id.
        case user([UInt8])
        case everyone
        /// Whoever signs.
        case authenticated
        case logDelivery
    }

    package enum Permission: String, CaseIterable, Sendable {
        case read = "READ"
        case write = "WRITE"
        case readACL = "READ_ACP"
        case writeACL = "WRITE_ACP"
        case fullControl = "FULL_CONTROL"
    }

    package struct Grant: Equatable, Sendable {
        package var grantee: Grantee
        package var permission: Permission

        package init(_ permission: Permission, to grantee: Grantee) {
            self.permission = permission
            self.grantee = grantee
        }
    }

    /// As many as Amazon takes.
    private static let mostGrants = 100

    package var grants: [Grant]

    package init(_ grants: [Grant]) { self.grants = grants }

    /// Only the owner's: what a bucket or an object has of which nothing is said.
    package static func owned(by owner: [UInt8]) -> AccessControlList {
        AccessControlList([Grant(.fullControl, to: .user(owner))])
    }

    /// Whether somebody has been given a permission.
    ///
    /// - Parameter ids: canonical ids of whoever asks; `nil`: nobody has signed.
    package func allows(_ permission: Permission, to ids: [[UInt8]]?) -> Bool {
        grants.contains { grant in
            guard grant.permission == permission || grant.permission == .fullControl else { return false }
            return switch grant.grantee {
            case .user(let id): ids?.contains(id) ?? false
            case .everyone: true
            case .authenticated: ids != nil
            case .logDelivery: false
            }
        }
    }
}

// MARK: What clients say

extension AccessControlList {
    /// A list that has a name (`x-amz-acl`).
    ///
    /// - Parameter bucketOwner: of the bucket that an object is in.
    /// - Throws: `InvalidArgument` for another name.
    package init(canned name: [UInt8], owner: [UInt8], bucketOwner: [UInt8]) throws(S3Error) {
        var grants: [Grant] = []
        switch String(decoding: name, as: UTF8.self) {
        case "private", "aws-exec-read": break
        case "public-read": grants.append(Grant(.read, to: .everyone))
        case "public-read-write": grants += [Grant(.read, to: .everyone), Grant(.write, to: .everyone)]
        case "authenticated-read": grants.append(Grant(.read, to: .authenticated))
        case "bucket-owner-read": if owner != bucketOwner { grants.append(Grant(.read, to: .user(bucketOwner))) }
        case "bucket-owner-full-control":
            if owner != bucketOwner { grants.append(Grant(.fullControl, to: .user(bucketOwner))) }
        case "log-delivery-write": grants += [Grant(.write, to: .logDelivery), Grant(.readACL, to: .logDelivery)]
        default:
            throw S3Error(
                .invalidArgument, details: [.init("ArgumentName", "x-amz-acl".utf8), .init("ArgumentValue", name)])
        }
        self.init(grants + Self.owned(by: owner).grants)
    }

    /// The grants of one header: `id="…", uri="…", emailAddress="…"`.
    ///
    /// - Parameter emails: canonical ids by addresses in lower case.
    package static func grants(_ value: [UInt8], _ permission: Permission, emails: [[UInt8]: [UInt8]] = [:])
        throws(S3Error) -> [Grant]
    {
        var grants: [Grant] = []
        for part in value.split(separator: UInt8(ascii: ",")) {
            let pair = part.split(separator: UInt8(ascii: "="), maxSplits: 1).map { Self.trimmed($0) }
            guard pair.count == 2 else {
                throw S3Error(.invalidArgument, "Grants are of the form id=\"…\" or uri=\"…\"")
            }
            guard grants.count < mostGrants else { throw S3Error(.malformedACLError) }
            grants.append(
                Grant(
                    permission, to: try grantee(String(decoding: pair[0], as: UTF8.self).lowercased(), pair[1], emails))
            )
        }
        return grants
    }

    /// Without white space and quotes around it.
    private static func trimmed(_ text: ArraySlice<UInt8>) -> [UInt8] {
        Array(text.trimming { $0 == 32 || $0 == 9 || $0 == UInt8(ascii: "\"") })
    }

    private static func grantee(_ kind: String, _ value: [UInt8], _ emails: [[UInt8]: [UInt8]]) throws(S3Error)
        -> Grantee
    {
        switch kind {
        case "id": return .user(value)
        case "uri":
            guard let group = groups.first(where: { Array($0.uri.utf8) == value }) else {
                throw S3Error(.invalidArgument, "Invalid group uri", details: [.init("ArgumentValue", value)])
            }
            return group.grantee
        case "emailaddress":
            if let id = emails[value.lowercased] { return .user(id) }
            throw S3Error(.unresolvableGrantByEmailAddress, details: [.init("EmailAddress", value)])
        default: throw S3Error(.invalidArgument, "Grants are of the form id=\"…\" or uri=\"…\"")
        }
    }

    fileprivate static let groups: [(grantee: Grantee, uri: String)] = [
        (.everyone, "http://acs.amazonaws.com/groups/global/AllUsers"),
        (.authenticated, "http://acs.amazonaws.com/groups/global/AuthenticatedUsers"),
        (.logDelivery, "http://acs.amazonaws.com/groups/s3/LogDelivery"),
    ]

    /// An `AccessControlPolicy`.
    ///
    /// - Returns: also whom it calls the owner.
    package static func parse(_ document: XMLElement, emails: [[UInt8]: [UInt8]] = [:]) throws(S3Error) -> (
        list: AccessControlList, owner: [UInt8]?
    ) {
        guard document.has("AccessControlPolicy"), let list = document.child("AccessControlList") else {
            throw S3Error(.malformedACLError)
        }
        var grants: [Grant] = []
        for element in list.all("Grant") {
            guard let grantee = element.child("Grantee"),
                let permission = element.child("Permission").flatMap({
                    Permission(rawValue: String(decoding: $0.trimmedText, as: UTF8.self))
                })
            else { throw S3Error(.malformedACLError) }
            let named: (String, XMLElement)? =
                grantee.child("ID").map { ("id", $0) } ?? grantee.child("URI").map { ("uri", $0) }
                ?? grantee.child("EmailAddress").map { ("emailaddress", $0) }
            guard let (kind, value) = named else {
                throw S3Error(.malformedACLError, "<Grantee> needs <ID>, <URI> or <EmailAddress>")
            }
            grants.append(Grant(permission, to: try Self.grantee(kind, value.trimmedText, emails)))
        }
        guard grants.count <= mostGrants else {
            throw S3Error(.malformedACLError, "An ACL has at most \(mostGrants) grants")
        }
        return (AccessControlList(grants), document.child("Owner")?.child("ID")?.trimmedText)
    }
}

extension XMLWriter {
    /// The elements of an `AccessControlPolicy`.
    package mutating func add(_ list: AccessControlList, owner: [UInt8]) {
        func isUser(_ grant: AccessControlList.Grant) -> Bool { if case .user = grant.grantee { true } else { false } }
        add("Owner") { xml in
            xml.add("ID", owner)
            xml.add("DisplayName", owner)
        }
        add("AccessControlList") { xml in
            // Groups first, as in canned lists and with Ceph.
            for grant in list.grants.filter({ !isUser($0) }) + list.grants.filter(isUser) {
                xml.add("Grant") { xml in
                    xml.add(grant.grantee)
                    xml.add("Permission", grant.permission.rawValue.utf8)
                }
            }
        }
    }

    private mutating func add(_ grantee: AccessControlList.Grantee) {
        if case .user(let id) = grantee {
            add(raw: "<Grantee xmlns:xsi=\"http://www.w3.org/2001/XMLSchema-instance\" xsi:type=\"CanonicalUser\">")
            add("ID", id)
            add("DisplayName", id)
        } else {
            add(raw: "<Grantee xmlns:xsi=\"http://www.w3.org/2001/XMLSchema-instance\" xsi:type=\"Group\">")
            add("URI", (AccessControlList.groups.first { $0.grantee == grantee }?.uri ?? "").utf8)
        }
        add(raw: "</Grantee>")
    }
}

// MARK: As it is stored

extension AccessControlList {
    /// `FULL_CONTROL 415554485f61,READ *`: grantees are hexadecimal ids, or a sign for a group; `-` without any.
    package var stored: [UInt8] {
        guard !grants.isEmpty else { return [UInt8(ascii: "-")] }
        let texts = grants.map { grant in
            let grantee =
                switch grant.grantee {
                case .user(let id): String(decoding: ByteText.hex(id), as: UTF8.self)
                case .everyone: "*"
                case .authenticated: "+"
                case .logDelivery: "!"
                }
            return "\(grant.permission.rawValue) \(grantee)"
        }
        return Array(texts.joined(separator: ",").utf8)
    }

    /// What can't be read grants nothing.
    package init(stored text: [UInt8]) {
        self.init(
            text.split(separator: UInt8(ascii: ",")).compactMap { part in
                let pair = part.split(separator: 32)
                guard pair.count == 2, let permission = Permission(rawValue: String(decoding: pair[0], as: UTF8.self))
                else { return nil }
                switch String(decoding: pair[1], as: UTF8.self) {
                case "*": return Grant(permission, to: .everyone)
                case "+": return Grant(permission, to: .authenticated)
                case "!": return Grant(permission, to: .logDelivery)
                default: return ByteText.bytes(hex: pair[1]).map { Grant(permission, to: .user($0)) }
                }
            })
    }
}
