/// The user of the store whom `ringfort minio` makes of `MINIO_ROOT_USER`.
///
/// Its name is fixed, so its policies and further keys outlast a change of that variable. Its path records which of its
/// access keys is the root's.
package enum MinIORootUser {
    package static let account = Array("admin".utf8)
    package static let name = Array("minio-root".utf8)

    package static let standardSecret = "minioadmin"
    /// As commands name it.
    package static let qualifiedName = account + [UInt8(ascii: ":")] + name

    package static func path(forKey id: [UInt8]) -> [UInt8] { UserFile.User.root + id + UserFile.User.root }

    package static func keyID(inPath path: [UInt8]) -> [UInt8] { Array(path.dropFirst().dropLast()) }
}

extension UserFile {
    /// Whether the store has that user, or has had it.
    package var hasHadMinIORoot: Bool { entries[MinIORootUser.qualifiedName] != nil }

    /// The users who have MinIO's default as their password, or as the secret of a key.
    package var withMinIOsPassword: [String] {
        let secret = Array(MinIORootUser.standardSecret.utf8)
        return list.filter { $0.key == secret || $0.accessKeys.contains { $0.secret == secret } }
            .map { String(decoding: $0.qualifiedName, as: UTF8.self) }
    }
}
