import Daemon
import FoundationEssentials
import Glibc

/// Reads the text files that people give to commands.
///
/// It has a module of its own so that the request path does not depend on Foundation.
package enum TextFile {
    /// A file whose bytes are not text. The message never quotes it, because it can hold a secret.
    package struct NotText: Error, CustomStringConvertible {
        package let description: String
    }

    /// Returns the file's text without a byte order mark; `nil` if there is no such file.
    ///
    /// - Parameter limit: in bytes of the file.
    /// - Throws: `NotText` or `FileError`, whose code is `EFBIG` above the limit.
    package static func read(_ path: String, limit: Int) throws -> String? {
        // Foundation has no limit on the size, and does not open pipes.
        guard let bytes = try AtomicFile.read(path, limit: limit) else { return nil }
        var status = stat()
        try FileError.check("stat", path) { stat(path, &status) }
        let isStream = status.st_mode & S_IFMT != S_IFREG
        var encoding = String.Encoding.utf8
        let text =
            isStream
            ? String(bytes: bytes, encoding: .utf8) : try? String(contentsOfFile: path, usedEncoding: &encoding)
        guard let text, !text.utf8.contains(0) else {
            let accepted = isStream ? "UTF-8 text" : "text in UTF-8, or in UTF-16 with a byte order mark"
            throw NotText(description: "\(path) is not \(accepted); save it as UTF-8")
        }
        return text
    }
}
