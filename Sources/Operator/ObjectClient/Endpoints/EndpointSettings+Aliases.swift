import Daemon
import JSON
import LocalNode
import S3Protocol

extension EndpointSettings {
    /// An alias in the `config.json` of `mc`.
    struct Alias: Decodable {
        var url, accessKey, secretKey, sessionToken, path: String?
    }

    private static let maxAliasFileBytes = 1 << 20

    /// Finds the store that a migration reads: a URL with MinIO's root variables, an alias of `mc`, or an AWS profile.
    package static func source(_ name: String) throws -> EndpointSettings {
        var settings = try find(source: name)
        settings.trustAuthorities(in: configFolders + (environmentVariable("HOME").map { [$0 + "/.minio"] } ?? []))
        return settings
    }

    /// Those of `mc`.
    private static var configFolders: [String] {
        environmentVariable("MC_CONFIG_DIR").map { [$0] }
            ?? environmentVariable("HOME").map { [$0 + "/.mc", $0 + "/.mcli"] } ?? []
    }

    /// Trusts the certificates in each folder's `certs/CAs` besides the machine's, unless an authority has been named.
    ///
    /// libcurl takes them as one file. If the cache has no room for that, the error about the certificate has a remedy.
    mutating func trustAuthorities(in folders: [String]) {
        guard caFile == nil, url?.lowercased().hasPrefix("https:") == true, let cache = cacheFolder("authorities"),
            let text = AuthorityBundle.text(adding: folders.map { $0 + "/certs/CAs" }),
            (try? LocalPath.openFolder(cache, creating: true, mode: 0o700)) != nil
        else { return }
        let path = "\(cache)/\(Checksum(.sha256, of: text).hex.prefix(16)).pem"
        if (try? AtomicFile.update(text, at: path, usesReserve: false)) != nil { caFile = path }
    }

    private static func find(source name: String) throws -> EndpointSettings {
        guard !name.contains("://") else {
            guard let user = environmentVariable("MINIO_ROOT_USER"),
                let password = environmentVariable("MINIO_ROOT_PASSWORD")
            else { throw CommandError("a URL as the source needs its keys in MINIO_ROOT_USER and MINIO_ROOT_PASSWORD") }
            return EndpointSettings(url: name, keys: [user, password])
        }
        if let text = environmentVariable("MC_HOST_" + name) { return try EndpointSettings(host: text) }
        for path in configFolders.map({ $0 + "/config.json" }) {
            if let settings = try aliasFile(path)?.aliases[name].flatMap(EndpointSettings.init(alias:)) {
                return settings
            }
        }
        do { return try profile(name) } catch {
            throw CommandError("`mc` has no alias '\(name)' with keys, and \(error)")
        }
    }

    /// Reads the `config.json` of `mc`; `nil` if there is none.
    static func aliasFile(_ path: String) throws -> (document: JSONValue, aliases: [String: Alias])? {
        struct Configuration: Decodable { let aliases: [String: Alias]? }
        guard let bytes = try AtomicFile.read(path, limit: maxAliasFileBytes) else { return nil }
        do {
            let document = try JSONValue(parsing: bytes)
            return (document, try document.read(as: Configuration.self).aliases ?? [:])
        } catch { throw CommandError("\(path) is not valid: \(error)") }
    }

    /// - Parameter keys: the access key, the secret, and perhaps a session token.
    private init(url: String, keys: [String]) {
        self.init()
        self.url = url
        accessKey = keys[0]
        secretKey = keys[1]
        sessionToken = keys.dropFirst(2).first.flatMap { $0.isEmpty ? nil : $0 }
    }

    /// Reads `https://KEY:SECRET[:TOKEN]@HOST`. An error does not quote it.
    init(host text: String) throws {
        guard let scheme = text.firstRange(of: "://"), let at = text.lastIndex(of: "@"), scheme.upperBound < at,
            case let keys = text[scheme.upperBound..<at].split(separator: ":", maxSplits: 2).map(String.init),
            keys.count > 1
        else { throw CommandError("an MC_HOST_ variable has the form https://KEY:SECRET@HOST") }
        self.init(url: String(text[..<scheme.upperBound] + text[at...].dropFirst()), keys: keys)
    }

    /// `nil` for the aliases without real keys that `mc` starts with.
    init?(alias: Alias) {
        guard let url = alias.url, let key = alias.accessKey, let secret = alias.secretKey, !key.isEmpty,
            key != "YOUR-ACCESS-KEY-HERE"
        else { return nil }
        self.init(url: url, keys: [key, secret, alias.sessionToken ?? ""])
        if alias.path == "off" { addressingStyle = "virtual" }
    }
}
