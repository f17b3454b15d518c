import Glibc

/// Reads what a daemon has added to its log.
struct LogFollower: Sendable {
    private static let maxBytes: off_t = 16 << 10

    private var offset: off_t?

    /// The end of what is new since the last call. The first call only notes the file's size.
    mutating func newText(in path: String) -> String {
        let number = open(path, O_RDONLY | O_CLOEXEC)
        guard number >= 0 else { return "" }
        defer { close(number) }
        let size = max(0, lseek(number, 0, SEEK_END))
        defer { offset = size }
        guard let offset else { return "" }
        // A file that has become shorter was rotated.
        let start = max(offset <= size ? offset : 0, size - Self.maxBytes)
        var bytes = [UInt8](repeating: 0, count: Int(size - start))
        let count = pread(number, &bytes, bytes.count, start)
        return String(decoding: bytes.prefix(max(0, count)), as: UTF8.self)
    }
}
