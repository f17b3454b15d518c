import Glibc

/// Starting over with an empty database, after every control node has lost its copy.
extension ControlDirectory {
    private static let request = "create-database"

    /// Whether this node is to create the database although the cloud has had one.
    package var isAskedToFound: Bool { exists(Self.request) }

    /// Throws if this or another control node may still have the old database: two would lose changes.
    package func askToFound(beside others: [ControlMember]) throws {
        guard !isAskedToFound else { return }
        let advice = "On every control node, stop the node, move `control` out of its data directory, and start it"
        guard !exists("postgresql/data"), !exists("etcd/data") else {
            throw ControlError("this node still has a database. \(advice)")
        }
        for member in others where !Self.refusesConnections(member.host, member.etcdPeerPort) {
            throw ControlError(
                "the control node \(member.name) may still have a database. \(advice). Remove one that is gone for good"
            )
        }
        try prepare()
        try write(Self.request, "")
    }

    /// To be called once the database exists.
    package func endFounding() { unlink("\(path)/\(Self.request)") }

    /// Whether the machine is up, and nothing listens on the port.
    private static func refusesConnections(_ host: String, _ port: Int) -> Bool {
        var hints = addrinfo()
        hints.ai_socktype = Int32(SOCK_STREAM.rawValue)
        var found: UnsafeMutablePointer<addrinfo>?
        guard getaddrinfo(host, "\(port)", &hints, &found) == 0, let address = found?.pointee else { return false }
        defer { freeaddrinfo(found) }
        let descriptor = socket(address.ai_family, address.ai_socktype, 0)
        defer { close(descriptor) }
        var timeout = timeval(tv_sec: 3, tv_usec: 0)
        setsockopt(descriptor, SOL_SOCKET, SO_SNDTIMEO, &timeout, socklen_t(MemoryLayout<timeval>.size))
        return connect(descriptor, address.ai_addr, address.ai_addrlen) != 0 && errno == ECONNREFUSED
    }
}
