import Access
import Daemon

/// A file with certificates or a private key.
package enum PEMFile {
    private static let maxBytes = 1 << 20

    /// Returns its normalized text. Throws if it is missing or is not PEM.
    package static func read(_ path: String) throws -> [UInt8] {
        guard let bytes = try AtomicFile.read(path, limit: maxBytes) else {
            throw CommandError("there is no \(path)")
        }
        do { return try PEMText.normalized(bytes) } catch { throw CommandError("\(path): \(error)") }
    }
}
