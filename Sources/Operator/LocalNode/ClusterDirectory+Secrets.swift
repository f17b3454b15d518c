package import Access
package import Daemon
import Encoding
import Glibc
import JSON

extension ClusterDirectory {
    package var secretFiles: SecretFiles { SecretFiles { try load().map { ($0.accessKey, $0.isWrapped) } } }

    /// The variables of `credentials.env` or `openrc`; `nil` if the file is missing.
    package func exportedVariables(in name: String) throws -> [String: String]? {
        guard let bytes = try secretFiles.read(file(name)) else { return nil }
        var variables: [String: String] = [:]
        for line in String(decoding: SavedText.utf8(bytes), as: UTF8.self).split(whereSeparator: \.isNewline) {
            let parts = line.trimmingPrefix("export ").split(separator: "=", maxSplits: 1)
            guard parts.count == 2 else { continue }
            variables[String(parts[0])] = String(decoding: Quoting.unquoted(Array(parts[1].utf8)), as: UTF8.self)
        }
        return variables
    }

    /// Encrypts the cluster key and the other secrets of the directory. It can be repeated after an interruption.
    package func wrapKeys(with wrapping: WrappingKey, formats: FormatLevel) throws {
        var identity = try open()
        if !identity.isWrapped(with: wrapping) {
            try identity.wrap(with: wrapping)
            identity.finishedFormats = formats
            try SecretFiles.replace(file("cluster.json"), with: identity.stored, erasing: true)
        }
        // A start writes these two anew, and they outlast a cluster key that is lost.
        for path in ["openrc", "clouds.yaml"].map(file) {
            do { _ = try secretFiles.read(path) } catch is SecretFiles.Undecryptable { unlink(path) }
        }
        for path in paths(matching: ["cluster.json"], isCurrent: false) {
            let json = try AtomicFile.read(path, limit: DataFile.maxLength).flatMap { try? JSONValue(parsing: $0) }
            guard var former = json.flatMap({ try? ClusterIdentity(json: $0) }) else { continue }
            try former.wrap(with: wrapping)
            try SecretFiles.replace(path, with: former.stored, erasing: true)
        }
        let secrets = ["credentials.env", "openrc", "clouds.yaml", "cloud/*-keys/*"]
        for path in paths(matching: secrets, isCurrent: true) + paths(matching: secrets, isCurrent: false) {
            do { try secretFiles.read(path).map { try secretFiles.write($0, to: path) } } catch is SecretFiles
                .Undecryptable
            {}
        }
    }

    /// - Parameter isCurrent: false for the files that a restore has put aside.
    private func paths(matching patterns: [String], isCurrent: Bool) -> [String] {
        let aside = patterns.flatMap { pattern in
            [
                "replaced-*/\(pattern)", "replaced-*.\(pattern.replacing("/", with: "-")).old",
                pattern.replacing("cloud/", with: "cloud.before-restore-*/"),
            ]
            .filter { $0 != pattern }
        }
        func find(_ parts: ArraySlice<Substring>, in folder: String) -> [String] {
            guard let part = parts.first else { return Self.isRegularFile(folder) ? [folder] : [] }
            return Self.entries(of: folder).filter { fnmatch(String(part), $0, 0) == 0 }.flatMap {
                find(parts.dropFirst(), in: "\(folder)/\($0)")
            }
        }
        return (isCurrent ? patterns : aside).flatMap { find($0.split(separator: "/")[...], in: path) }
    }

    /// Gives the variables of `credentials.env` or `openrc` that hold the password another one.
    package func replacePassword(_ variable: String, in name: String, with password: String) throws {
        guard let variables = try exportedVariables(in: name), let old = variables[variable],
            let bytes = try secretFiles.read(file(name))
        else { return }
        let lines = String(decoding: bytes, as: UTF8.self).split(separator: "\n").map { line in
            let key = String(line.trimmingPrefix("export ").prefix { $0 != "=" })
            let holdsIt = [variable, "AWS_SECRET_ACCESS_KEY"].contains(key) && variables[key] == old
            return holdsIt ? "export \(key)=\(Quoting.shell(password))\n" : line + "\n"
        }
        try secretFiles.write(Array(lines.joined().utf8), to: file(name))
        guard name == "openrc", let clouds = try secretFiles.read(file("clouds.yaml")) else { return }
        let (before, after) = (" password: \(Quoting.yaml(old))\n", " password: \(Quoting.yaml(password))\n")
        try secretFiles.write(clouds.replacing(Array(before.utf8), with: Array(after.utf8)), to: file("clouds.yaml"))
    }
}
