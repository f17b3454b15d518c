import Daemon
import Encoding
import Glibc
import TextFiles

/// The environment of this process.
package enum ProcessEnvironment {
    private static let maxFileSize = 1 << 16

    /// All variables of this process, as `NAME=VALUE`.
    package static var all: [String] {
        var entries: [String] = []
        while let entry = environ[entries.count] { entries.append(String(cString: entry)) }
        return entries
    }

    /// The same by name.
    package static var values: [String: String] {
        let pairs = all.map { entry -> (String, String) in
            let name = entry.utf8.prefix { $0 != UInt8(ascii: "=") }
            let value = entry.utf8.dropFirst(name.count + 1)
            return (String(decoding: name, as: UTF8.self), String(decoding: value, as: UTF8.self))
        }
        return Dictionary(pairs) { first, _ in first }
    }

    /// Reads a one-line file, such as a secret, without a byte order mark or its final line break.
    package static func contents(ofFile path: String) throws -> String {
        var bytes = Array(try text(ofFile: path, limit: maxFileSize).utf8)
        while bytes.last == 10 || bytes.last == 13 { bytes.removeLast() }
        guard !bytes.isEmpty else { throw CommandError("\(path) is empty") }
        return String(decoding: bytes, as: UTF8.self)
    }

    /// Reads a secret from a file, or from standard input for `-`. Spaces can belong to it, so they only get a warning.
    package static func secret(inFile path: String) throws -> String {
        let secret = try contents(ofFile: path == "-" ? "/dev/stdin" : path)
        if secret.trimmed != secret {
            Terminal.say("Warning: \(path) begins or ends with white space, which counts as part of the secret")
        }
        return secret
    }

    /// Reads a text file with the rights of the user who runs the command.
    package static func text(ofFile path: String, limit: Int) throws -> String {
        guard let text = try FileOwner.asCaller({ try TextFile.read(path, limit: limit) }) else {
            throw CommandError("\(path) does not exist")
        }
        return text
    }

    package static func contentsIfPresent(ofFile path: String) throws -> String? {
        access(path, F_OK) == 0 ? try contents(ofFile: path) : nil
    }

    /// Overwrites the values of these options in the process list. `CommandLine.arguments` keeps them.
    package static func hideValues(of options: Set<String>) {
        let arguments = CommandLine.arguments
        for (index, argument) in arguments.enumerated().dropFirst() {
            let name = argument.prefix { $0 != "=" }
            let kept =
                options.contains(arguments[index - 1]) ? 0 : options.contains(String(name)) ? name.utf8.count + 1 : nil
            guard let kept, kept < argument.utf8.count, let bytes = CommandLine.unsafeArgv[index] else { continue }
            memset(bytes + kept, Int32(UInt8(ascii: "x")), strlen(bytes + kept))
        }
    }
}

extension Substring {
    /// Without white space at either end.
    package var withoutSpaces: String { String(trimmed) }
}
