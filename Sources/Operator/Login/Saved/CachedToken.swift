import Daemon
import JSON

/// A saved login's last token, in a private file. It only saves time, so no failure here is an error.
struct CachedToken: StoredValue {
    private static let maxFileBytes = 16 << 10

    let credentialID, token: String

    /// `nil` also if the token is of an earlier login, which may have been to another cloud.
    static func read(for login: SavedLogin) -> String? {
        guard let path = LoginFolder.own?.tokenFile(login.name),
            let bytes = try? AtomicFile.read(path, limit: maxFileBytes),
            let cached: CachedToken = try? JSONValue(parsing: bytes).read()
        else { return nil }
        return cached.credentialID == login.credential?.id ? cached.token : nil
    }

    func save(for login: SavedLogin) {
        guard let path = LoginFolder.own?.tokenFile(login.name) else { return }
        try? AtomicFile.write(stored.encoded, to: path, mode: 0o600)
    }
}
