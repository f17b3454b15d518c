import PlatformKit
import SQL
import ServiceAPI

/// A user's public key. The private key is never stored.
struct KeyPair: Record {
    typealias Kind = KeyPairKind

    static let table = "key_pair"

    let id: ResourceID<KeyPair>
    let number: Int
    let userID, name: String
    let kind: Kind
    let publicKey, fingerprint: String
    let createdAt: Int64

    static func find(named name: String, of user: String, in rows: SQLConnection) throws -> KeyPair? {
        try all(where: "user_id = ? AND name = ?", [.text(user), .text(name)], in: rows).first
    }
}
