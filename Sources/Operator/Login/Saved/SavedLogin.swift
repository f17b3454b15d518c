import Daemon
import Glibc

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

    /// Signs as a user of the store, in their own account.
    struct StoreSession: Codable {
        let access, secret, token: String
    }

    private enum CodingKeys: String, CodingKey {
        case version, url, user, project, credential, storeURL, keyPair, storeSession, caFile, projects
    }

    private static let formatVersion = 1

    var version = formatVersion
    /// Of the identity service, with `/v3`.
    let url: String
    let user: Reference
    /// For a user of the store who is in no project, their account. Then there is no `credential`.
    let project: Reference
    let credential: ApplicationCredential?
    let storeURL: String?
    var keyPair: KeyPair?
    /// In place of `keyPair`.
    var storeSession: StoreSession?
    /// A PEM file with the certificates to trust instead of the system's.
    package var caFile: String?
    /// Without a `credential`, the names of the projects among which the user could have chosen.
    var projects: [String]?
    /// From the name of its file.
    package internal(set) var name = LoginFolder.defaultName

    var hasKnownFormat: Bool { version == Self.formatVersion }

    /// `nil` if the cloud has no object store, or gives this user no key pair.
    package var s3: (endpoint: String, accessKey: String, secretKey: String, sessionToken: String?)? {
        guard let storeURL else { return nil }
        if let storeSession { return (storeURL, storeSession.access, storeSession.secret, storeSession.token) }
        return keyPair.map { (storeURL, $0.access, $0.secret, nil) }
    }

    /// `XDG_CONFIG_HOME`, or `~/.config`.
    static var configurationHome: String? {
        environmentVariable("XDG_CONFIG_HOME").flatMap { $0.hasPrefix("/") ? $0 : nil }
            ?? environmentVariable("HOME").map { $0 + "/.config" }
    }

    /// The chosen login; `nil` if the user has none.
    package static func current() throws -> SavedLogin? {
        guard let folder = LoginFolder.own, let chosen = try folder.chosenName() else { return nil }
        return try folder.login(named: chosen)
    }

    package static func named(_ name: String) throws -> SavedLogin {
        guard let folder = LoginFolder.own else { throw LaunchError("HOME is not set, so there is no login \(name)") }
        return try folder.login(named: name)
    }

    /// Of all the user's logins.
    package static var names: [String] { LoginFolder.own?.names ?? [] }

    /// Returns the directory of the login's files, which is created if it is missing.
    static func makeDirectory() throws -> String {
        guard let home = configurationHome else { throw LaunchError("HOME is not set, so a login cannot be saved") }
        for path in [home, home + "/ringfort"] where mkdir(path, 0o700) != 0 && errno != EEXIST {
            throw FileError(operation: "create", path: path, code: errno)
        }
        return home + "/ringfort"
    }
}

/// `nil` if the variable is unset or empty.
func environmentVariable(_ name: String) -> String? {
    getenv(name).map { String(cString: $0) }.flatMap { $0.isEmpty ? nil : $0 }
}
