import Daemon
import Glibc
import JSON
import LocalNode

/// The aliases of `mc`: its `config.json`, which MinIO's own `mc` can share, and the `MC_HOST_` variables.
struct AliasFile {
    let folder: String

    var path: String { folder + "/config.json" }

    /// A container's user often has no home directory.
    init(_ line: MCCommandLine) throws {
        if let named = line["config-dir"] ?? environmentVariable("MC_CONFIG_DIR") {
            guard !named.isEmpty else { throw CommandError("--config-dir must not be empty") }
            folder = named
        } else if let home = environmentVariable("HOME"), access(home + "/.mc", F_OK) == 0 || access(home, W_OK) == 0 {
            folder = home + "/.mc"
        } else {
            folder = "/tmp/.mc-\(geteuid())"
            var facts = stat()
            guard
                mkdir(folder, 0o700) == 0 || errno != EEXIST
                    || lstat(folder, &facts) == 0 && facts.st_uid == geteuid() && facts.st_mode == S_IFDIR | 0o700
            else { throw CommandError("\(folder) is not a private directory of this user. Pass --config-dir.") }
        }
    }

    /// Variables override the file.
    func aliases() throws -> [String: EndpointSettings.Alias] {
        try names().reduce(into: [:]) { $0[$1] = try alias($1) }
    }

    func alias(_ name: String) throws -> EndpointSettings.Alias? {
        guard Self.isName(name) else { return nil }
        if let text = environmentVariable("MC_HOST_" + name) {
            guard text.contains("@") else { return EndpointSettings.Alias(url: text) }
            let host = try EndpointSettings(host: text)
            return EndpointSettings.Alias(
                url: host.url, accessKey: host.accessKey, secretKey: host.secretKey, sessionToken: host.sessionToken)
        }
        return try EndpointSettings.aliasFile(path)?.aliases[name] ?? (name == "local" ? Self.local() : nil)
    }

    func settings(of name: String) throws -> EndpointSettings? { try alias(name).map(settings(of:)) }

    /// Without keys, requests are anonymous.
    func settings(of alias: EndpointSettings.Alias) -> EndpointSettings {
        var settings = EndpointSettings(alias: alias) ?? EndpointSettings()
        if !settings.hasKeys { (settings.url, settings.accessKey, settings.secretKey) = (alias.url, "", "") }
        settings.trustAuthorities(in: [folder])
        return settings
    }

    /// Replaces an alias, or removes it for `nil`. The rest of the file stays as it is.
    func save(_ alias: JSONValue?, as name: String) throws {
        let directory = try LocalPath.openFolder(folder, creating: true, mode: 0o700)
        // A health check and a script may both be setting an alias.
        flock(directory.descriptor, LOCK_EX)
        defer { flock(directory.descriptor, LOCK_UN) }
        let document = try EndpointSettings.aliasFile(path)?.document ?? JSONValue(fields: ["version": "10"])
        let present = document["aliases"]?.members ?? []
        guard alias != nil || present.contains(where: { $0.name == name }) else {
            throw CommandError("\(path) has no alias '\(name)'")
        }
        let aliases = present.filter { $0.name != name } + (alias.map { [JSONMember(name, $0)] } ?? [])
        let changed = document.with([JSONMember("aliases", .object(aliases))])
        try AtomicFile.update(changed.encoded + [10], at: path, mode: 0o600, usesReserve: false)
    }

    static func isName(_ name: String) -> Bool {
        name.first?.isLetter == true && name.utf8.allSatisfy { $0.isLetterOrDigit || "-_".utf8.contains($0) }
    }

    private func names() throws -> [String] {
        let variables = ProcessEnvironment.values.keys.filter { $0.hasPrefix("MC_HOST_") }.map {
            String($0.dropFirst(8))
        }
        return try variables + (EndpointSettings.aliasFile(path)?.aliases.keys.sorted() ?? []) + ["local"]
    }

    /// The server in the same container. As in Bitnami's image, it has the root user's keys if they are set.
    private static func local() -> EndpointSettings.Alias {
        let (scheme, port) = (environmentVariable("MINIO_SCHEME"), environmentVariable("MINIO_API_PORT_NUMBER"))
        return EndpointSettings.Alias(
            url: "\(scheme ?? "http")://localhost:\(port ?? "9000")", accessKey: environmentVariable("MINIO_ROOT_USER"),
            secretKey: environmentVariable("MINIO_ROOT_PASSWORD"))
    }
}
