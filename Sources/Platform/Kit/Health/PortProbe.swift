import Glibc

/// What a TCP connection to a port shows about its machine.
package enum PortProbe: Sendable {
    case accepted
    /// The machine is up, and nothing listens there.
    case refused
    case silent

    /// Blocks.
    package init(_ host: String, port: Int, seconds: Int) {
        self = .silent
        var hints = addrinfo()
        hints.ai_socktype = Int32(SOCK_STREAM.rawValue)
        var found: UnsafeMutablePointer<addrinfo>?
        guard getaddrinfo(host, "\(port)", &hints, &found) == 0, let address = found?.pointee else { return }
        defer { freeaddrinfo(found) }
        let descriptor = socket(address.ai_family, address.ai_socktype | Int32(SOCK_CLOEXEC.rawValue), 0)
        defer { close(descriptor) }
        var timeout = timeval(tv_sec: seconds, tv_usec: 0)
        setsockopt(descriptor, SOL_SOCKET, SO_SNDTIMEO, &timeout, socklen_t(MemoryLayout<timeval>.size))
        let isConnected = connect(descriptor, address.ai_addr, address.ai_addrlen) == 0
        self = isConnected ? .accepted : errno == ECONNREFUSED ? .refused : .silent
    }
}
