import Glibc

/// Closes a file descriptor with its last reference.
final class Descriptor: Sendable {
    let number: Int32

    init(_ number: Int32) { self.number = number }
    deinit { close(number) }

    /// An entry for `poll`.
    func event(_ kind: Int32 = POLLIN) -> pollfd { pollfd(fd: number, events: Int16(kind), revents: 0) }

    /// Sends a whole response on a TCP socket. Its buffer is made to hold it, so that a peer that does not read blocks
    /// nothing. Returns whether all was sent.
    @discardableResult
    func sendAtOnce(_ bytes: [UInt8]) -> Bool {
        var size = Int32(clamping: 2 * bytes.count + (64 << 10))
        if setsockopt(number, SOL_SOCKET, SO_SNDBUFFORCE, &size, 4) != 0 {
            setsockopt(number, SOL_SOCKET, SO_SNDBUF, &size, 4)
        }
        return send(number, bytes, bytes.count, Int32(MSG_NOSIGNAL)) == bytes.count
    }
}
