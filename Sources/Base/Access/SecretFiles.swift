internal import Daemon
internal import Glibc

/// Reads and writes the files of a data directory that hold a password or a key.
///
/// They are encrypted where the directory is on a data disk and its cluster key is wrapped. See "A wrapped cluster key"
/// in Documentation/formats/node-state.md.
package struct SecretFiles: Sendable {
    /// The cluster key, and whether files are written encrypted; `nil` for a directory without one.
    package typealias Key = @Sendable () throws -> (key: ClusterKey, encrypts: Bool)?

    /// A file that the cluster key does not open.
    package struct Undecryptable: Error, CustomStringConvertible {
        package let description: String
    }

    package static let plain = SecretFiles { nil }

    /// A shell takes all of it for a comment.
    private static let header = Array("# Encrypted, because this store has MINIO_KMS_SECRET_KEY. Version 1: ".utf8)
    private static let purpose = "secret files"
    private static let maxLength = 1 << 16

    private let key: Key

    package init(key: @escaping Key) { self.key = key }

    /// `nil` if there is no such file.
    package func read(_ path: String) throws -> [UInt8]? {
        guard let stored = try AtomicFile.read(path, limit: Self.maxLength) else { return nil }
        guard stored.starts(with: Self.header) else { return stored }
        guard let box = try key()?.key.box(Self.purpose),
            let sealed = ByteText.bytes(base64: stored.dropFirst(Self.header.count).prefix { $0 != 10 }),
            let bytes = try? box.open(sealed, context: [])
        else { throw Undecryptable(description: "\(path) is damaged, or is of another store") }
        return bytes
    }

    /// Leaves a file alone that is as it should be.
    package func write(_ bytes: [UInt8], to path: String) throws {
        guard let (key, encrypts) = try key(), encrypts else {
            return try AtomicFile.update(bytes, at: path, mode: 0o600)
        }
        let isEncrypted = (try? AtomicFile.read(path, limit: Self.maxLength))?.starts(with: Self.header) == true
        guard !isEncrypted || (try? read(path)) != bytes else { return }
        let sealed = try key.box(Self.purpose).seal(bytes, context: [])
        try Self.replace(path, with: Self.header + ByteText.base64(sealed) + [10], erasing: !isEncrypted)
    }

    /// - Parameter erasing: whether the former file is then overwritten, which would otherwise stay in free blocks.
    package static func replace(_ path: String, with bytes: [UInt8], erasing: Bool) throws {
        let former = erasing ? open(path, O_WRONLY | O_CLOEXEC) : -1
        defer { if former >= 0 { close(former) } }
        try AtomicFile.write(bytes, to: path, mode: 0o600, usesReserve: true)
        var facts = stat()
        // Another name of it may be somebody's backup.
        guard former >= 0, fstat(former, &facts) == 0, facts.st_nlink == 0 else { return }
        let zeros = [UInt8](repeating: 0, count: min(facts.st_size, maxLength))
        if Glibc.write(former, zeros, zeros.count) > 0 { fsync(former) }
    }
}
