import Daemon

/// The operator's copy of a backup target's key.
package enum BackupKeyFile {
    private static let maxBytes = 4096

    /// Reads the key in a file. If there is none and `mayCreate` agrees, it writes a new one there.
    package static func open(_ path: String, mayCreate: () throws -> Bool) throws -> (key: BackupKey, isNew: Bool) {
        if let bytes = try AtomicFile.read(path, limit: maxBytes) {
            guard let key = BackupKey(text: text(of: bytes)) else {
                throw BackupError.refused("\(path) is not a backup key, which has 64 hexadecimal digits.")
            }
            return (key, false)
        }
        guard try mayCreate() else {
            throw BackupError.refused(
                "\(path) does not exist, and the bucket already has a key. Name the file with that key.")
        }
        let key = try BackupKey()
        try AtomicFile.write("\(key.text)\n".utf8, to: path, mode: 0o600)
        return (key, true)
    }

    /// A key is ASCII, so UTF-16 only adds a byte order mark and zeros.
    private static func text(of bytes: [UInt8]) -> Substring {
        let isUTF16 = bytes.starts(with: [0xFF, 0xFE]) || bytes.starts(with: [0xFE, 0xFF])
        return String(decoding: isUTF16 ? bytes.dropFirst(2).filter { $0 != 0 } : bytes, as: UTF8.self).trimmingPrefix(
            "\u{FEFF}")
    }
}
