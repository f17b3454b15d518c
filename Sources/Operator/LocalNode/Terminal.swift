import Glibc

/// Standard output.
package enum Terminal {
    /// Makes what was printed visible to who waits for it: into a pipe it would stay in a buffer.
    package static func flush() { fflush(nil) }

    /// Writes to standard error, so that standard output has only the result.
    package static func say(_ text: String, terminator: String = "\n") {
        _ = write(STDERR_FILENO, text + terminator, (text + terminator).utf8.count)
    }

    /// Bytes for people.
    package static func size(_ bytes: Int64) -> String {
        var value = Double(bytes)
        for unit in ["B", "KiB", "MiB", "GiB", "TiB"] {
            if value < 1024 { return "\((value * 10).rounded() / 10) \(unit)" }
            value /= 1024
        }
        return "\((value * 10).rounded() / 10) PiB"
    }

    /// Seconds as whole seconds, minutes, hours or days.
    package static func duration(_ seconds: Int64) -> String {
        switch seconds {
        case ..<120: "\(seconds) s"
        case ..<7200: "\(seconds / 60) min"
        case ..<172_800: "\(seconds / 3600) h"
        default: "\(seconds / 86_400) d"
        }
    }
}

extension String {
    /// At least `width` characters, filled with blanks.
    package func padded(_ width: Int) -> String {
        self + String(repeating: " ", count: max(0, width - count))
    }
}
