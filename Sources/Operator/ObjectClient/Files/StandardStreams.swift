import Daemon
import Glibc

/// Unbuffered bytes on standard input and output.
enum StandardStreams {
    /// Returns fewer than `size` bytes only at the end of the input.
    static func read(_ size: Int) throws -> [UInt8] {
        try [UInt8](unsafeUninitializedCapacity: size) { buffer, count in
            while count < size, let start = buffer.baseAddress {
                let added = try FileError.check("read", "standard input") {
                    Glibc.read(STDIN_FILENO, start + count, size - count)
                }
                if added == 0 { return }
                count += added
            }
        }
    }

    static func write(_ bytes: [UInt8]) throws {
        var done = 0
        while done < bytes.count {
            done += try FileError.check("write", "standard output") {
                bytes[done...].withUnsafeBytes { Glibc.write(STDOUT_FILENO, $0.baseAddress, $0.count) }
            }
        }
    }
}
