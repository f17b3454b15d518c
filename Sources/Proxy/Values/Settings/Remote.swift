package import Access
import Ring
import S3Protocol

/// An S3 endpoint that an operator has registered for bucket replication.
///
/// It is stored in the cluster map as the setting `remote.NAME`, with its credentials encrypted by the cluster key.
package struct Remote: Equatable, Sendable {
    package let name: String
    package let region: String
    /// The storage accounts that may replicate to it; `nil` for all.
    package let accounts: [String]?
    /// Whether encrypted objects are sent without asking the remote to encrypt them.
    package let allowsUnencrypted: Bool
    /// The bytes a second that each node may send to it; `nil` for no limit.
    package let rateLimit: Int?
    /// Whether a version that is deleted there by its id is deleted here too, if the rules go in both directions.
    package var sharesDeletes = false
    /// Set for the remote of a `SiteLink`.
    package let site: SiteLink.Terms?
    let server: StoreURL
    private var sealedCredentials: [UInt8]

    package static let settingPrefix = "remote."
    static let rateLimits = (64 << 10)...(1 << 40)
    private static let maxCredentialLength = 256

    /// Errors never repeat the URL or the credentials.
    package init(
        name: String, url: String, region: String, accounts: [String]?, allowsUnencrypted: Bool, rateLimit: Int? = nil,
        site: SiteLink.Terms? = nil
    ) throws(SettingError) {
        guard site == nil ? RemoteDestination.isRemoteName(name.utf8) : name == RemoteDestination.linkedSite else {
            throw SettingError("the name of a remote has up to 63 lower-case letters, digits and hyphens")
        }
        guard let page = WebPage(url.utf8), page.path == [UInt8(ascii: "/")] else {
            throw SettingError("the URL of a remote is http(s)://HOST[:PORT], without credentials, a bucket or a query")
        }
        guard (1...63).contains(region.utf8.count),
            region.utf8.allSatisfy({ ASCII.isLetter($0) || ASCII.isDigit($0) || "-_".utf8.contains($0) })
        else { throw SettingError("a region has up to 63 letters, digits, hyphens and underscores") }
        guard rateLimit.map(Self.rateLimits.contains) ?? true else {
            throw SettingError("a rate limit is from 64KiB to 1TiB a second, or 0 for none")
        }
        self.name = name
        self.site = site
        self.rateLimit = rateLimit
        self.region = region
        self.accounts = accounts
        self.allowsUnencrypted = allowsUnencrypted
        server = page.place
        sealedCredentials = []
    }

    package var url: String { "\(server.isEncrypted ? "https" : "http")://\(server.authority)" }

    package func allows(_ account: [UInt8]) -> Bool {
        accounts?.contains(String(decoding: account, as: UTF8.self)) ?? true
    }

    // MARK: Credentials

    /// No client can name a key with a zero byte.
    private var keyName: [UInt8] { [0] + Array("remote \(name)".utf8) }

    package mutating func setCredentials(accessKey: String, secretKey: String, keys: ObjectKeys) throws(SettingError) {
        let lengths = 1...Self.maxCredentialLength
        guard lengths.contains(accessKey.utf8.count), accessKey.utf8.allSatisfy({ 33..<127 ~= $0 }),
            !accessKey.contains(",")
        else { throw SettingError("an access key has 1 to 256 ASCII characters, without spaces or commas") }
        guard lengths.contains(secretKey.utf8.count), secretKey.utf8.allSatisfy({ $0 >= 32 }) else {
            throw SettingError("a secret key is one line of 1 to 256 bytes")
        }
        guard let sealed = try? keys.seal(Array("\(accessKey)\n\(secretKey)".utf8), with: keyName) else {
            throw SettingError("the credentials could not be encrypted")
        }
        sealedCredentials = sealed
    }

    /// `nil` if the credentials were not encrypted with these keys.
    package func credentials(_ keys: ObjectKeys?) -> (accessKey: [UInt8], secretKey: [UInt8])? {
        guard let pair = (try? keys?.open(sealedCredentials, with: keyName))?.split(separator: 10), pair.count == 2
        else { return nil }
        return (Array(pair[0]), Array(pair[1]))
    }

    func signer(_ keys: ObjectKeys?) -> RequestSigner? {
        credentials(keys).map { RequestSigner(accessKey: $0.accessKey, secretKey: $0.secretKey, region: region) }
    }

    // MARK: As it is stored

    /// The value of its setting.
    package var stored: String {
        let fields = JSONValue(fields: [
            "url": url, "region": region, "accounts": accounts, "allow_unencrypted": allowsUnencrypted,
            "rate_limit": rateLimit, "share_deletes": sharesDeletes, "credentials": sealedCredentials,
        ])
        return (site.map { fields.adding(["site": $0]) } ?? fields).text
    }

    private init(name: String, stored: JSONValue) throws {
        let object: JSONObject = try stored.read()
        // Only an explicit null stands for all accounts.
        guard stored["accounts"] != nil else { throw object.invalid("accounts") }
        try self.init(
            name: name, url: object["url"], region: object["region"], accounts: object["accounts"],
            allowsUnencrypted: object["allow_unencrypted", default: false], rateLimit: object["rate_limit"],
            site: object["site"])
        sharesDeletes = try object["share_deletes", default: false]
        sealedCredentials = try object["credentials"]
    }

    /// The remotes among a cluster's settings, by name.
    package static func all(in settings: [String: String]) throws(SettingError) -> [String: Remote] {
        var remotes: [String: Remote] = [:]
        for (setting, value) in settings where setting.hasPrefix(settingPrefix) {
            let name = String(setting.dropFirst(settingPrefix.count))
            do { remotes[name] = try Remote(name: name, stored: JSONValue(parsing: value.utf8)) } catch {
                throw error as? SettingError
                    ?? SettingError("\(setting) is not valid: \(error). Use `ringfort remote add`")
            }
        }
        return remotes
    }
}
