import CNamespace
import Daemon
import Glibc

/// A guest's query on its way through some resolvers, which are tried in turn. Nothing here blocks.
///
/// Without a namespace the sockets belong to the host's own, so a resolver on a loopback address works too.
struct ForwardedQuery {
    /// The resolvers that did not respond.
    private(set) var silentServers: [String] = []
    private let query: DNSQuery
    private let usesTCP: Bool
    private let namespace: Descriptor?
    /// The first is the one that `socket` is connected to.
    private var servers: ArraySlice<String>
    private var socket: Descriptor?
    private var isSent = false
    private var deadline: UInt64 = 0
    private var stream = DNSStream(maxMessageBytes: maxResponseBytes)

    private static let maxResponseBytes = 65_535
    /// Resolvers in guests wait five seconds. The last server gets longer, because nothing else could answer.
    private static let timeoutNanoseconds: UInt64 = 2_000_000_000
    private static let lastTimeoutNanoseconds: UInt64 = 5_000_000_000
    /// As in glibc.
    private static let maxServers = 3

    /// The name servers of `/etc/resolv.conf`. Without any, it is this machine (resolv.conf(5)).
    static func hostResolvers() -> [String] {
        let bytes = (try? AtomicFile.read("/etc/resolv.conf", limit: 64 << 10)) ?? []
        let servers = String(decoding: bytes, as: UTF8.self).split(whereSeparator: \.isNewline).compactMap { line in
            let words = line.split(whereSeparator: \.isWhitespace)
            return words.count > 1 && words[0] == "nameserver" ? String(words[1]) : nil
        }
        return servers.isEmpty ? ["127.0.0.1"] : Array(servers.prefix(maxServers))
    }

    /// Call `advance` next.
    init(_ query: DNSQuery, to servers: [String], usesTCP: Bool, in namespace: Descriptor? = nil) {
        self.namespace = namespace
        self.query = query
        self.servers = servers[...]
        self.usesTCP = usesTCP
    }

    /// The resolver that is being asked, or that has responded.
    var server: String? { servers.first }

    /// What to wait for before the next call of `advance`.
    var event: pollfd { socket?.event(isSent ? POLLIN : POLLOUT) ?? pollfd(fd: -1, events: 0, revents: 0) }

    /// Returns the response for the guest, once there is one.
    mutating func advance(isReady: Bool, now: UInt64) -> [UInt8]? {
        if let socket {
            switch isReady ? exchange(on: socket) : .incomplete {
            case .incomplete where now < deadline: return nil
            case .message(let response) where servers.count == 1 || !DNSQuery.isFailure(response): return response
            case .message: break
            case .incomplete, .failed: silentServers += servers.prefix(1)
            }
            servers = servers.dropFirst()
        }
        while let server = servers.first {
            socket = connect(to: server)
            isSent = false
            stream = DNSStream(maxMessageBytes: Self.maxResponseBytes)
            deadline =
                now + (servers.count == 1 && namespace == nil ? Self.lastTimeoutNanoseconds : Self.timeoutNanoseconds)
            if socket != nil { return nil }
            servers = servers.dropFirst()
        }
        return query.response(.serverFailure)
    }

    private mutating func exchange(on socket: Descriptor) -> DNSStream.Progress {
        guard isSent else {
            isSent = true
            let bytes = usesTCP ? DNSStream.frame(query.packet) : query.packet
            return send(socket.number, bytes, bytes.count, Int32(MSG_NOSIGNAL)) == bytes.count ? .incomplete : .failed
        }
        let progress = usesTCP ? stream.read(from: socket) : Self.readDatagram(from: socket)
        if case .message(let response) = progress, !query.isAnswered(by: response) { return .incomplete }
        return progress
    }

    private static func readDatagram(from socket: Descriptor) -> DNSStream.Progress {
        var bytes = [UInt8](repeating: 0, count: maxResponseBytes)
        let count = recv(socket.number, &bytes, bytes.count, 0)
        guard count >= 0 else { return errno == EAGAIN ? .incomplete : .failed }
        return .message(Array(bytes[..<count]))
    }

    private func connect(to server: String) -> Descriptor? {
        var hints = addrinfo()
        hints.ai_flags = AI_NUMERICHOST | AI_NUMERICSERV
        var found: UnsafeMutablePointer<addrinfo>?
        guard getaddrinfo(server, "53", &hints, &found) == 0, let found else { return nil }
        defer { freeaddrinfo(found) }
        let type = (usesTCP ? SOCK_STREAM : SOCK_DGRAM).rawValue | SOCK_NONBLOCK.rawValue | SOCK_CLOEXEC.rawValue
        let family = found.pointee.ai_family
        let number =
            namespace.map { namespace_socket($0.number, family, Int32(type)) } ?? Glibc.socket(family, Int32(type), 0)
        guard number >= 0 else { return nil }
        let socket = Descriptor(number)
        let result = Glibc.connect(number, found.pointee.ai_addr, found.pointee.ai_addrlen)
        return result == 0 || errno == EINPROGRESS ? socket : nil
    }
}
