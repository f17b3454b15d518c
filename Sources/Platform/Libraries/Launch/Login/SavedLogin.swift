import Daemon
import Glibc
import JSON
import PlatformKit

/// What `ringfort login` remembers of a cloud, in a file that only its user can read. It never holds the password.
package struct SavedLogin: Codable, Sendable {
    /// A user or a project.
    struct Reference: Codable {
        let id, name: String
    }

    struct ApplicationCredential: Codable {
        let id, name, secret: String
    }

    struct KeyPair: Codable {
        let access, secret: String
    }

    private static let formatVersion = 1
    private static let maxFileBytes = 64 << 10

    var version = formatVersion
    /// Of the identity service, with `/v3`.
    let url: String
    let user, project: Reference
    let credential: ApplicationCredential
    let storeURL: String?
    var keyPair: KeyPair?
    /// A PEM file with the certificates to trust instead of the system's.
    package var caFile: String?

    /// `nil` if the cloud has no object store, or gives this user no key pair.
    package var s3: (endpoint: String, accessKey: String, secretKey: String)? {
        guard let storeURL, let keyPair else { return nil }
        return (storeURL, keyPair.access, keyPair.secret)
    }

    /// `XDG_CONFIG_HOME`, or `~/.config`.
    static var configurationHome: String? {
        environmentVariable("XDG_CONFIG_HOME").flatMap { $0.hasPrefix("/") ? $0 : nil }
            ?? environmentVariable("HOME").map { $0 + "/.config" }
    }

    /// `nil` if there is no file, or it is in a home directory that this user cannot enter.
    static var existingPath: String? {
        configurationHome.map { $0 + "/ringfort/login.json" }.flatMap { access($0, F_OK) == 0 ? $0 : nil }
    }

    /// The user's login; `nil` if they have none.
    package static func current() throws -> SavedLogin? {
        guard let path = existingPath, let bytes = try AtomicFile.read(path, limit: maxFileBytes) else { return nil }
        var status = stat()
        guard stat(path, &status) == 0, status.st_mode & 0o077 == 0 else {
            throw LaunchError("other users have access to the secrets in \(path); run: chmod 600 \(path)")
        }
        // A decoder's error could quote a secret.
        guard let login: SavedLogin = try? JSONValue(parsing: bytes).decoded(), login.version == formatVersion else {
            throw LaunchError("\(path) is damaged, or from a newer release; run `ringfort login` again")
        }
        return login
    }

    /// Returns the directory of the login's files, which is created if it is missing.
    static func makeDirectory() throws -> String {
        guard let home = configurationHome else { throw LaunchError("HOME is not set, so a login cannot be saved") }
        for path in [home, home + "/ringfort"] where mkdir(path, 0o700) != 0 && errno != EEXIST {
            throw FileError(operation: "create", path: path, code: errno)
        }
        return home + "/ringfort"
    }

    func save() throws {
        let path = try Self.makeDirectory() + "/login.json"
        try AtomicFile.write(ValueEncoder.encode(self).encoded + [10], to: path, mode: 0o600)
    }
}

/// `nil` if the variable is unset or empty.
func environmentVariable(_ name: String) -> String? {
    getenv(name).map { String(cString: $0) }.flatMap { $0.isEmpty ? nil : $0 }
}
