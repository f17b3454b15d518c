import Access
import HTTPClient
import Proxy
import S3Protocol
import StorageWire

/// The actions of IAM on OpenID Connect providers.
enum IAMProviders {
    private static let maxValueLength = 255
    private static let maxClientIDs = 50
    private static let maxThumbprints = 5
    private static let thumbprintLength = 40

    static func create(_ permit: IAMPermit, _ url: String) async throws -> IAMResult {
        let (account, kind, isOfProject) = (permit.account, PrincipalKind.provider, permit.caller.signer.isOfProject)
        let provider = try newProvider(at: url, permit.form)
        guard permit.entries(kind).count < kind.quota else {
            throw IAMError.limit("An account has at most \(kind.quota) OpenID Connect providers.")
        }
        let (name, key) = (WebIdentityProvider.entryName(provider.name), try NewEntry.makeKey())
        try await permit.edit { users, now throws(UserFile.Failure) in
            try users.add(kind, account: account, name: name, key: key, roles: [], now: now)
            try users.change(account, kind.name(name), now: now) { entry throws(UserFile.Failure) in
                entry.provider = provider
                entry.isOfProject = isOfProject
            }
        }
        return IAMResult { $0.add("OpenIDConnectProviderArn", FederatedPrincipal(provider.name, of: account).arn) }
    }

    static func get(_ permit: IAMPermit, _ registered: RegisteredProvider) -> IAMResult {
        let provider = registered.provider
        return IAMResult { xml in
            // As at Amazon, where every URL has this scheme.
            xml.add("Url", (provider.url.hasPrefix("https://") ? provider.name : provider.url).utf8)
            for (name, values) in [("ClientIDList", provider.clientIDs), ("ThumbprintList", provider.thumbprints)] {
                xml.add(named: name) { xml in
                    for value in values { xml.add("member", value.utf8) }
                }
            }
            xml.add("CreateDate", SwiftTimestamp.s3(registered.entry.created))
        }
    }

    static func list(_ permit: IAMPermit) -> IAMResult {
        let names = permit.entries(.provider).compactMap { $0.provider?.name }.sorted()
        let arns = names.map { FederatedPrincipal($0, of: permit.account).arn }
        return IAMResult { xml in xml.addMembers("OpenIDConnectProviderList", arns) { $0.add("Arn", $1) } }
    }

    static func delete(_ permit: IAMPermit, _ registered: RegisteredProvider) async throws -> IAMResult {
        try await permit.remove(registered.entry)
    }

    static func addClientID(_ permit: IAMPermit, _ registered: RegisteredProvider) async throws -> IAMResult {
        let (id, known) = (try string(permit.form.required("ClientID"), in: "ClientID"), registered.provider.clientIDs)
        guard known.contains(id) || known.count < maxClientIDs else {
            throw IAMError.limit("A provider has at most \(maxClientIDs) client IDs.")
        }
        return try await permit.change(registered.entry) { entry throws(UserFile.Failure) in
            if entry.provider?.clientIDs.contains(id) == false { entry.provider?.clientIDs.append(id) }
        }
    }

    static func removeClientID(_ permit: IAMPermit, _ registered: RegisteredProvider) async throws -> IAMResult {
        let id = try string(permit.form.required("ClientID"), in: "ClientID")
        return try await permit.change(registered.entry) { entry throws(UserFile.Failure) in
            entry.provider?.clientIDs.removeAll { $0 == id }
        }
    }

    static func updateThumbprints(_ permit: IAMPermit, _ registered: RegisteredProvider) async throws -> IAMResult {
        let thumbprints = try thumbprints(in: permit.form)
        return try await permit.change(registered.entry) { entry throws(UserFile.Failure) in
            entry.provider?.thumbprints = thumbprints
        }
    }

    // MARK: Fields

    private static func newProvider(at url: String, _ form: IAMForm) throws(IAMError) -> WebIdentityProvider {
        try form.refuse("Tags.member.1.Key")
        guard url.utf8.count <= maxValueLength, url.hasPrefix("https://") || url.hasPrefix("http://"),
            HTTPURL(url) != nil, !url.contains(where: "?#*".contains)
        else { throw .invalidInput("Url must be the issuer's URL, of at most \(maxValueLength) characters.") }
        var seen: Set<String> = []
        let clientIDs = try strings(form.values(from: "ClientIDList.member."), in: "ClientIDList", max: maxClientIDs)
        return WebIdentityProvider(
            url: url, clientIDs: clientIDs.filter { seen.insert($0).inserted }, thumbprints: try thumbprints(in: form))
    }

    private static func thumbprints(in form: IAMForm) throws(IAMError) -> [String] {
        let list = try strings(form.values(from: "ThumbprintList.member."), in: "ThumbprintList", max: maxThumbprints)
        guard list.allSatisfy({ $0.utf8.count == thumbprintLength }) else {
            throw .invalid("A thumbprint has \(thumbprintLength) characters.")
        }
        return list
    }

    private static func strings(_ values: [[UInt8]], in field: String, max: Int) throws(IAMError) -> [String] {
        guard values.count <= max else { throw .invalid("\(field) has at most \(max) members.") }
        return try values.map { value throws(IAMError) in try string(value, in: field) }
    }

    private static func string(_ value: [UInt8], in field: String) throws(IAMError) -> String {
        guard 1...maxValueLength ~= value.count, value.allSatisfy({ $0 >= 32 && $0 < 127 }) else {
            throw .invalid("A value of \(field) has 1 to \(maxValueLength) printable ASCII characters.")
        }
        return String(decoding: value, as: UTF8.self)
    }
}

/// An OpenID Connect provider, and its entry in the user file.
struct RegisteredProvider {
    let entry: UserFile.User
    let provider: WebIdentityProvider
}
