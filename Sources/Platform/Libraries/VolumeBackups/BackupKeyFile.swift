import Daemon
import TextFiles

/// The operator's copy of a backup target's key.
package enum BackupKeyFile {
    private static let maxBytes = 4096

    /// Reads the key in a file. If there is none and `mayCreate` agrees, it writes a new one there.
    package static func open(_ path: String, mayCreate: () throws -> Bool) throws -> (key: BackupKey, isNew: Bool) {
        if let text = try TextFile.read(path, limit: maxBytes) {
            guard let key = BackupKey(text: text) else {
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
}
