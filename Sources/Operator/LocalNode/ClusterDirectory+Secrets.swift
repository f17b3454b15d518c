package import Access
package import Daemon
import Encoding
import Glibc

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
        let keyFiles = try stateFiles().filter { fnmatch("cloud/*-keys/*", $0, 0) == 0 }
        for path in (["credentials.env", "openrc", "clouds.yaml"] + keyFiles).map(file) {
            if let bytes = try secretFiles.read(path) { try secretFiles.write(bytes, to: path) }
        }
    }
}
