import Access
import HTTPClient
import Logging
import NIOCore
import S3Protocol
import StorageWire

/// Operations of IAM on OpenID Connect providers.
extension ServiceRequest {
    private static let maxValueLength = 255
    private static let maxClientIDs = 50
    private static let maxThumbprints = 5
    private static let thumbprintLength = 40

    func createProvider() throws(ServiceError) {
        let account = place.account
        let url = String(decoding: try required("Url"), as: UTF8.self)
        try allow(on: principal(named: WebIdentityProvider.name(of: url)).arn)
        try refuse("Tags.member.1.Key")
        guard url.utf8.count <= Self.maxValueLength, url.hasPrefix("https://") || url.hasPrefix("http://"),
            HTTPURL(url) != nil, !url.contains(where: "?#*".contains)
        else {
            throw ServiceError(
                "InvalidInput", 400, "Url must be the issuer's URL, of at most \(Self.maxValueLength) characters.")
        }
        var clientIDs: [String] = []
        for id in try values(of: "ClientIDList", from: "ClientIDList.member.", max: Self.maxClientIDs)
        where !clientIDs.contains(id) {
            clientIDs.append(id)
        }
        let provider = WebIdentityProvider(url: url, clientIDs: clientIDs, thumbprints: try thumbprints())
        // Nodes before 0.11 cannot read a users file with a provider, and would not start again.
        guard users.principals(.provider, of: account).isEmpty, let nodesLacking = gateway.nodesLacking else {
            return try add(provider)
        }
        nodesLacking(.version9, loop.eventLoop).assumeIsolated().whenSuccess { [self] nodes in
            do throws(ServiceError) {
                try expectAllUpgraded(except: nodes)
                try add(provider)
            } catch {
                fail(error)
            }
        }
    }

    private func expectAllUpgraded(except nodes: [String]) throws(ServiceError) {
        guard !nodes.isEmpty else { return }
        // Accounts are not told the names of nodes.
        gateway.logger.warning(
            "Refused an OpenID Connect provider because nodes are unreachable or older than 0.11",
            metadata: ["nodes": "\(nodes.joined(separator: ", "))"])
        throw ServiceError(
            "InvalidInput", 400,
            "An account's first OpenID Connect provider needs all nodes to be reachable and to run 0.11 or later. "
                + "Try again later, or ask an operator.")
    }

    private func add(_ provider: WebIdentityProvider) throws(ServiceError) {
        let (account, kind) = (place.account, PrincipalKind.provider)
        guard users.principals(kind, of: account).count < kind.quota else {
            throw ServiceError("LimitExceeded", 409, "An account has at most \(kind.quota) OpenID Connect providers.")
        }
        // Every entry of the users file has a key. This one signs nothing.
        guard let key = try? RandomBytes.makeKeyText() else { throw ServiceError(.badKey) }
        let (name, now) = (WebIdentityProvider.entryName(provider.name), gateway.timestamps.wallTicks())
        let arn = principal(named: provider.name).arn
        let isOfProject = try signer.isOfProject
        edit { users throws(UserFile.Failure) in
            try users.add(kind, account: account, name: name, key: key, roles: [], now: now)
            try users.change(account, kind.name(name), now: now) { entry throws(UserFile.Failure) in
                entry.provider = provider
                entry.isOfProject = isOfProject
            }
        } _: { xml, _ in
            xml.add("OpenIDConnectProviderArn", arn)
        }
    }

    func getProvider() throws(ServiceError) {
        let (entry, provider) = try namedProvider()
        answer { xml in
            // As at Amazon, where every URL has this scheme.
            xml.add("Url", (provider.url.hasPrefix("https://") ? provider.name : provider.url).utf8)
            for (name, values) in [("ClientIDList", provider.clientIDs), ("ThumbprintList", provider.thumbprints)] {
                xml.add(named: name) { xml in
                    for value in values { xml.add("member", value.utf8) }
                }
            }
            xml.add("CreateDate", SwiftTimestamp.s3(entry.created))
        }
    }

    func listProviders() throws(ServiceError) {
        try allow(on: [UInt8(ascii: "*")])
        let names = users.principals(.provider, of: place.account).compactMap { $0.provider?.name }.sorted()
        let arns = names.map { principal(named: $0).arn }
        answer { xml in
            xml.add("OpenIDConnectProviderList") { xml in
                for arn in arns { xml.add("member") { $0.add("Arn", arn) } }
            }
        }
    }

    func deleteProvider() throws(ServiceError) {
        let (entry, now) = (try namedProvider().entry, gateway.timestamps.wallTicks())
        edit { users throws(UserFile.Failure) in try users.remove(account: entry.account, name: entry.name, now: now) }
    }

    func setClientID(isAccepted: Bool) throws(ServiceError) {
        let (entry, provider) = try namedProvider()
        let id = try Self.text(try required("ClientID"), in: "ClientID")
        guard !isAccepted || provider.clientIDs.contains(id) || provider.clientIDs.count < Self.maxClientIDs else {
            throw ServiceError("LimitExceeded", 409, "A provider has at most \(Self.maxClientIDs) client IDs.")
        }
        change(entry) { entry throws(UserFile.Failure) in
            if !isAccepted {
                entry.provider?.clientIDs.removeAll { $0 == id }
            } else if entry.provider?.clientIDs.contains(id) == false {
                entry.provider?.clientIDs.append(id)
            }
        }
    }

    func updateThumbprints() throws(ServiceError) {
        let (entry, thumbprints) = (try namedProvider().entry, try thumbprints())
        change(entry) { entry throws(UserFile.Failure) in entry.provider?.thumbprints = thumbprints }
    }

    /// Returns the entry of a provider of the caller's account.
    func registeredProvider(_ provider: FederatedPrincipal) -> UserFile.User? {
        guard provider.account == StorageAccount.name(of: place.account) else { return nil }
        return users.provider(named: provider.name, of: place.account)
    }

    private func principal(named name: String) -> FederatedPrincipal {
        FederatedPrincipal(account: StorageAccount.name(of: place.account), name: name)
    }

    /// Returns the provider that the request names, if the caller may do this with it.
    private func namedProvider() throws(ServiceError) -> (entry: UserFile.User, provider: WebIdentityProvider) {
        guard let named = FederatedPrincipal(arn: try required(PrincipalKind.provider.field)) else {
            throw ServiceError("InvalidInput", 400, "OpenIDConnectProviderArn is not the ARN of a provider.")
        }
        try allow(on: named.arn)
        guard let entry = registeredProvider(named), let provider = entry.provider else {
            throw ServiceError("NoSuchEntity", 404, "There is no such OpenID Connect provider.")
        }
        if !action.hasPrefix("Get") { try expectMayChange([entry]) }
        return (entry, provider)
    }

    private func thumbprints() throws(ServiceError) -> [String] {
        let list = try values(of: "ThumbprintList", from: "ThumbprintList.member.", max: Self.maxThumbprints)
        guard list.allSatisfy({ $0.utf8.count == Self.thumbprintLength }) else {
            throw .invalid("A thumbprint has \(Self.thumbprintLength) characters.")
        }
        return list
    }

    /// Returns the values of `NAME.member.1`, `NAME.member.2` and so on.
    private func values(of name: String, from prefix: StaticString, max: Int) throws(ServiceError) -> [String] {
        let found = fields.all(from: prefix)
        guard found.count <= max else { throw .invalid("\(name) has at most \(max) members.") }
        return try found.map { field throws(ServiceError) in try Self.text(field.value, in: name) }
    }

    private static func text(_ value: [UInt8], in field: String) throws(ServiceError) -> String {
        guard 1...maxValueLength ~= value.count, value.allSatisfy({ $0 >= 32 && $0 < 127 }) else {
            throw .invalid("A value of \(field) has 1 to \(maxValueLength) printable ASCII characters.")
        }
        return String(decoding: value, as: UTF8.self)
    }
}
