import Daemon
import Glibc

/// Closes a file descriptor with its last reference.
final class Descriptor: Sendable {
    let number: Int32

    init(_ number: Int32) { self.number = number }
    deinit { close(number) }

    /// Connects to a daemon's Unix socket. The timeout applies to each later call too.
    convenience init(connectedTo path: String, timeoutSeconds: Int) throws {
        let type = Int32(SOCK_STREAM.rawValue | SOCK_CLOEXEC.rawValue)
        self.init(try FileError.check("open", path) { socket(AF_UNIX, type, 0) })
        var timeout = timeval(tv_sec: timeoutSeconds, tv_usec: 0)
        for option in [SO_RCVTIMEO, SO_SNDTIMEO] {
            setsockopt(number, SOL_SOCKET, option, &timeout, socklen_t(MemoryLayout<timeval>.size))
        }
        var address = sockaddr_un()
        address.sun_family = sa_family_t(AF_UNIX)
        withUnsafeMutableBytes(of: &address.sun_path) { $0.copyBytes(from: path.utf8.prefix($0.count - 1)) }
        try FileError.check("connect to", path) {
            withUnsafeBytes(of: address) { bytes in
                connect(number, bytes.bindMemory(to: sockaddr.self).baseAddress, socklen_t(bytes.count))
            }
        }
    }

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
