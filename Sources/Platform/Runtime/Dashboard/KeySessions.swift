import Access
import Cryptography
import Dashboard
import Encoding
import PlatformKit

/// The dashboard's sessions of those who sign in with an access key, as MinIO's users do.
///
/// Such a session signs every request with that key. Its token has no secret. It names the key, and holds a login
/// that signs nothing, but ends with a sign-out or when the user is disabled or deleted.
struct KeySessions: Sendable {
    let users: UserDirectory
    /// In 10-microsecond ticks since 1970.
    let ticks: @Sendable () -> UInt64

    private static let tag = "key"
    private static let lifetime: UInt64 = 86_400

    private var now: UInt64 { ticks() / UserFile.ticksPerSecond }

    /// Only a store of `minio server` lets keys sign in, and only those of its own users.
    func signer(_ name: [UInt8]) -> Signer? {
        guard users.users(now: now, \.hasHadMinIORoot), let signer = try? users.signer(name, now: now),
            !signer.isOfProject, signer.user?.kind == .user
        else { return nil }
        return signer
    }

    /// The token of a new session. The caller has checked the secret.
    func begin(_ signer: Signer) throws -> String {
        guard let user = signer.user,
            let login = try users.beginSession(
                of: user.qualifiedName, name: [], policy: [], lifetime: Self.lifetime, now: now)
        else { throw Fault.unauthorized }
        let fields = [
            Array(Self.tag.utf8), signer.accessKey, login.accessKey, login.token, Self.digest(signer, login.secret),
        ]
        return String(decoding: Array(fields.joined(separator: [32])), as: UTF8.self)
    }

    /// The session's key; `nil` for another kind of token, and once the session has ended.
    ///
    /// A session whose key is disabled or has changed is ended here, so that it stays so if that is undone.
    func resume(_ token: String) -> Signer? {
        guard let (name, login, digest) = parts(of: token) else { return nil }
        if let key = signer(name), key.identity.user == login.identity.user, Self.digest(key, login.secret) == digest {
            return key
        }
        // The request is refused in any case, and the next one tries again.
        try? end(token)
        return nil
    }

    func end(_ token: String) throws(UserStore.Failure) {
        guard let login = parts(of: token)?.login else { return }
        _ = try users.endLogin(accessKey: login.accessKey, secret: login.secret, token: login.token ?? [], now: ticks())
    }

    private func parts(of token: String) -> (key: [UInt8], login: Signer, digest: [UInt8])? {
        let fields = token.utf8.split(separator: 32).map(Array.init)
        guard fields.count == 5, fields[0].elementsEqual(Self.tag.utf8),
            let login = try? users.signer(fields[2], token: fields[3], now: now)
        else { return nil }
        return (fields[1], login, fields[4])
    }

    /// What signs a share link. A signature by a password would let every reader of the link guess it offline, so this
    /// is a session of the key, which ends with it. A key with a policy or an expiry can have none, and signs itself.
    func linkKeys(of signer: Signer, seconds: Int) throws -> StoreAccess.LinkKeys {
        guard signer.keyTerms?.isRestrictive != true else { return (signer.accessKey, signer.secret, nil) }
        let session = try users.beginSession(
            as: signer, name: [], policy: [], lifetime: UInt64(clamping: seconds), now: now)
        return (session.accessKey, session.secret, String(decoding: session.token, as: UTF8.self))
    }

    /// Nothing records that a further key was once disabled, so its sessions end with every change of its user.
    private static func digest(_ signer: Signer, _ key: [UInt8]) -> [UInt8] {
        var text = signer.secret
        if let user = signer.user {
            let name = EscapedName.decode(user.name, avoiding: [user.account, MinIORootUser.name])
            let ownKeys = [EscapedName.encode(name), user.qualifiedName, MinIORootUser.keyID(inPath: user.path)]
            if !ownKeys.contains(signer.accessKey) { text += " \(user.changed)".utf8 }
        }
        return ByteText.hex(Array(KeyedDigest.sha256.code(of: text, key: key).prefix(16)))
    }
}
