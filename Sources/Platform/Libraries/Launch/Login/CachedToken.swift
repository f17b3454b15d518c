import Daemon
import Glibc
import JSON
import PlatformKit

/// The saved login's last token, in a private file. It only saves time, so no failure here is an error.
struct CachedToken: StoredValue {
    private static let maxFileBytes = 16 << 10
    private static var path: String? { SavedLogin.configurationHome.map { $0 + "/ringfort/token.json" } }

    let credentialID, token: String

    /// `nil` also if the token is of an earlier login, which may have been to another cloud.
    static func read(for login: SavedLogin) -> String? {
        guard let path, let bytes = try? AtomicFile.read(path, limit: maxFileBytes),
            let cached: CachedToken = try? JSONValue(parsing: bytes).decoded()
        else { return nil }
        return cached.credentialID == login.credential.id ? cached.token : nil
    }

    func save() {
        if let path = Self.path { try? AtomicFile.write(stored.encoded, to: path, mode: 0o600) }
    }

    static func remove() {
        if let path { unlink(path) }
    }
}
