import Addressing
import CNamespace
import Daemon
import Glibc
import HTTPServer
import HostNetwork
import NIOCore
import Synchronization

/// Serves HTTP and DNS at 169.254.169.254 on each network that has ports on this host.
///
/// A network gets a namespace without a name, which holds only those sockets and ends with this process. One thread
/// reads requests without blocking, so a slow guest holds up no other.
final class MetadataProxy: Sendable {
    typealias Handler =
        @Sendable (_ network: String, _ address: IPAddress, _ mac: MACAddress, RequestHead, _ body: [UInt8]) ->
        MetadataResponse

    private struct Endpoint {
        let namespace, listener: Descriptor
        let names: NameServer.Sockets
        let mtu: Int
    }

    private struct Connection {
        let socket: Descriptor
        let network: String
        let address: UInt32
        let deadline: UInt64
        var parser = HTTPRequestParser()
        var head: RequestHead?
        var body: [UInt8] = []
        var received = 0
    }

    private let endpoints = Mutex<[String: Endpoint]>([:])
    private let isClosed = Atomic(false)
    /// Requests that are being handled, by network and address.
    private let busy = Mutex<[String: Int]>([:])
    private let workers = WorkerPool(named: "metadata", threads: 4)
    private let thread = Mutex<ServiceThread?>(nil)
    private let hostSwitch: HostSwitch
    private let handler: Handler
    private let nameServer: NameServer

    private static let device = "eth0"
    private static let (maxRequestBytes, maxConnections, maxPerNetwork, maxPerGuest) = (32 << 10, 512, 64, 4)
    private static let timeoutNanoseconds: UInt64 = 10_000_000_000
    /// OVN answers guests' ARP requests itself, so the namespace never sees that an address has passed to another port.
    /// It therefore asks again, by broadcast, whenever it uses an entry that is a second old.
    private static let neighborSettings = [
        "base_reachable_time_ms=1000", "delay_first_probe_time=0", "ucast_solicit=0", "mcast_resolicit=3",
    ]

    init(_ hostSwitch: HostSwitch, resolver: @escaping NameServer.Resolver, handler: @escaping Handler) throws {
        nameServer = try NameServer(resolver: resolver)
        self.hostSwitch = hostSwitch
        self.handler = handler
        try workers.start()
        let started = try ServiceThread(named: "metadata") { [self] in serve() }
        thread.withLock { $0 = started }
    }

    /// Serves exactly these networks, given with their MTU. For one thread.
    func update(_ networks: [String: Int]) throws {
        let present = try hostSwitch.marked("interface").filter { $0.value == "metadata" }
        let kept = endpoints.withLock { all in
            all = all.filter { networks[$0.key] == $0.value.mtu && present[Self.deviceName(of: $0.key)] != nil }
            return Set(all.keys)
        }
        defer { nameServer.update(endpoints.withLock { $0.mapValues(\.names) }) }
        let missing = networks.filter { !kept.contains($0.key) }
        try hostSwitch.remove(
            Array(Set(present.keys).subtracting(kept.map(Self.deviceName)).union(missing.keys.map(Self.deviceName))))
        for (network, mtu) in missing {
            var sockets = namespace_sockets()
            let namespace = try FileError.check("create", "a network namespace") { namespace_create(&sockets) }
            let names = NameServer.Sockets(
                datagrams: Descriptor(sockets.dns_udp), listener: Descriptor(sockets.dns_tcp),
                namespace: Descriptor(namespace))
            let endpoint = Endpoint(
                namespace: names.namespace, listener: Descriptor(sockets.http), names: names, mtu: mtu)
            let path = "/proc/\(getpid())/fd/\(namespace)"
            try hostSwitch.connect(
                Self.deviceName(of: network), to: HostPlan.metadataPort(of: network), mac: HostPlan.metadataMAC,
                mtu: mtu, namespace: path,
                device: Self.device, role: "metadata")
            // Before the address: a neighbor that is learned earlier keeps the default timer of up to 45 seconds.
            try Command.run(
                ["nsenter", "--net=\(path)", "sysctl", "-q"]
                    + Self.neighborSettings.map { "net.ipv4.neigh.\(Self.device).\($0)" })
            try Command.run(
                line: "nsenter --net=\(path) ip address add \(HostPlan.metadataAddress)/32 dev \(Self.device)")
            try Command.run(line: "nsenter --net=\(path) ip route add default dev \(Self.device)")
            endpoints.withLock { $0[network] = endpoint }
        }
    }

    func close() {
        isClosed.store(true, ordering: .relaxed)
        thread.withLock { $0.take() }?.join()
        workers.close()
        nameServer.close()
        endpoints.withLock { $0 = [:] }
    }

    private static func deviceName(of network: String) -> String { "meta" + network.prefix(11) }

    private func serve() {
        var connections: [Connection] = []
        while !isClosed.load(ordering: .relaxed) {
            let networks = endpoints.withLock { Array($0) }
            let sockets = connections.map(\.socket) + networks.map(\.value.listener)
            var events = sockets.map { $0.event() }
            poll(&events, nfds_t(events.count), 200)
            let (now, count) = (MonotonicClock.system.nanoseconds, connections.count)
            connections = zip(connections, events).compactMap {
                $0.deadline < now ? nil : $1.revents == 0 ? $0 : read($0)
            }
            for (index, (network, endpoint)) in networks.enumerated() where events[count + index].revents != 0 {
                accept(from: endpoint.listener, on: network, into: &connections)
            }
        }
    }

    private func accept(from listener: Descriptor, on network: String, into connections: inout [Connection]) {
        var address: UInt32 = 0
        let number = namespace_accept(listener.number, &address)
        guard number >= 0 else { return }
        let deadline = MonotonicClock.system.nanoseconds + Self.timeoutNanoseconds
        let new = Connection(socket: Descriptor(number), network: network, address: address, deadline: deadline)
        let neighbors = connections.filter { $0.network == network }
        let own = neighbors.count { $0.address == address } + busy.withLock { $0["\(network) \(address)"] ?? 0 }
        guard neighbors.count < Self.maxPerNetwork, own < Self.maxPerGuest else { return }
        // The oldest is the most likely to be idle. Guests send their request right after connecting.
        if connections.count >= Self.maxConnections { connections.removeFirst() }
        connections.append(new)
    }

    /// Runs work on a worker thread, and counts it in `busy` meanwhile.
    private func perform(for key: String, _ work: @escaping @Sendable () -> Void) {
        busy.withLock { $0[key, default: 0] += 1 }
        workers.submit { [self] activity in
            if case .active = activity { work() }
            busy.withLock { $0[key] = $0[key] == 1 ? nil : $0[key].map { $0 - 1 } }
        }
    }

    /// Returns the connection if its request is still incomplete.
    private func read(_ waiting: Connection) -> Connection? {
        var (connection, bytes) = (waiting, [UInt8](repeating: 0, count: 8192))
        let count = recv(connection.socket.number, &bytes, bytes.count, 0)
        guard count > 0 else { return count < 0 && errno == EAGAIN ? connection : nil }
        connection.received += count
        connection.parser.feed(ByteBuffer(bytes: bytes[..<count]))
        while connection.received <= Self.maxRequestBytes {
            switch connection.parser.next() {
            case nil: return connection
            case .head(let head): connection.head = head
            case .body(let piece): connection.body += piece.readableBytesView
            case .end:
                submit(connection)
                return nil
            case .failure:
                Self.send(MetadataResponse(status: 400), on: connection.socket)
                return nil
            }
        }
        Self.send(MetadataResponse(status: 413), on: connection.socket)
        return nil
    }

    private func submit(_ connection: Connection) {
        var mac = [UInt8](repeating: 0, count: 6)
        guard let head = connection.head,
            namespace_neighbor(connection.socket.number, Self.device, connection.address, &mac) == 0
        else { return }
        perform(for: "\(connection.network) \(connection.address)") { [self, mac] in
            let address = IPAddress(version: 4, value: UInt128(connection.address))
            Self.send(
                handler(connection.network, address, MACAddress(bytes: mac), head, connection.body),
                on: connection.socket)
        }
    }

    private static func send(_ response: MetadataResponse, on socket: Descriptor) {
        let head =
            "HTTP/1.1 \(response.status) \(response.status < 300 ? "OK" : "Error")\r\nContent-Type: \(response.contentType)\r\n"
            + "Content-Length: \(response.body.count)\r\nConnection: close\r\n\r\n"
        socket.sendAtOnce(Array(head.utf8) + response.body)
    }
}
