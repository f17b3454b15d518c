import Glibc

/// Finds out whether an SSH server is listening.
enum SSHProbe {
    /// Short, because the kernel repeats an unanswered SYN ever more slowly.
    private static let connectMilliseconds: Int32 = 1000
    private static let greetingMilliseconds: Int32 = 10_000

    /// Whether port 22 of an IPv4 address sends an SSH identification string (RFC 4253 4.2).
    static func isGreeted(by address: String) -> Bool {
        var peer = sockaddr_in()
        peer.sin_family = sa_family_t(AF_INET)
        peer.sin_port = UInt16(22).bigEndian
        guard inet_pton(AF_INET, address, &peer.sin_addr) == 1 else { return false }
        let type = SOCK_STREAM.rawValue | SOCK_NONBLOCK.rawValue | SOCK_CLOEXEC.rawValue
        let descriptor = socket(AF_INET, Int32(type), 0)
        guard descriptor >= 0 else { return false }
        defer { close(descriptor) }
        let result = withUnsafePointer(to: peer) { pointer in
            pointer.withMemoryRebound(to: sockaddr.self, capacity: 1) { generic in
                connect(descriptor, generic, socklen_t(MemoryLayout<sockaddr_in>.size))
            }
        }
        func becomes(_ event: Int32, within milliseconds: Int32) -> Bool {
            var request = pollfd(fd: descriptor, events: Int16(event), revents: 0)
            return poll(&request, 1, milliseconds) == 1 && request.revents & Int16(event) != 0
        }
        guard result == 0 || errno == EINPROGRESS, becomes(POLLOUT, within: connectMilliseconds),
            becomes(POLLIN, within: greetingMilliseconds)
        else { return false }
        var greeting = [UInt8](repeating: 0, count: 256)
        let count = recv(descriptor, &greeting, 256, 0)
        return count > 0 && greeting.starts(with: "SSH-".utf8)
    }
}
