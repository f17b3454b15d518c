import Access
import Addressing
import CNamespace
import Daemon
import Glibc
import HostNetwork
import Synchronization

/// The guests' name server, over UDP and TCP: it knows the names of ports, and forwards others to the subnet's name
/// servers or the host's.
///
/// One thread serves all networks in turn and never waits for a guest or a resolver. Nothing is cached, so no guest can
/// influence another's answers.
final class NameServer: Sendable {
    typealias Resolver = @Sendable (_ name: String, _ network: String, _ guest: IPAddress) throws -> NameLookup

    /// Port 53 in a network's namespace.
    struct Sockets: Sendable {
        let datagrams, listener, namespace: Descriptor
    }

    private let networks = Mutex<[String: Sockets]>([:])
    private let isClosed = Atomic(false)
    private let thread = Mutex<ServiceThread?>(nil)

    init(resolver: @escaping Resolver) throws {
        let started = try ServiceThread(named: "dns") { [self] in
            var loop = NameServerLoop(resolver: resolver)
            while !isClosed.load(ordering: .relaxed) { loop.step(networks.withLock { Array($0) }) }
        }
        thread.withLock { $0 = started }
    }

    /// Serves exactly these networks, by id.
    func update(_ sockets: [String: Sockets]) { networks.withLock { $0 = sockets } }

    func close() {
        isClosed.store(true, ordering: .relaxed)
        thread.withLock { $0.take() }?.join()
        update([:])
    }
}

/// The state of the name server's thread.
private struct NameServerLoop {
    /// A TCP connection, or a UDP query that waits for a resolver.
    private struct Client {
        let network: String
        let address: UInt32
        let socket: Descriptor
        /// `nil` for TCP.
        let peer: sockaddr?
        let deadline: UInt64
        var stream = DNSStream(maxMessageBytes: maxQueryBytes)
        var forwarded: ForwardedQuery?
        /// Whether `forwarded` goes to the subnet's name servers.
        var asksOwnServers = false
    }

    private let resolver: NameServer.Resolver
    private var clients: [Client] = []
    /// Resolvers that are tried last, and until when.
    private var silentUntil: [String: UInt64] = [:]
    /// Networks whose last unknown name was forwarded. They keep the outside's names while the database is down.
    private var forwardingNetworks: Set<String> = []
    /// What is known of each network's own name servers.
    private var ownServers: [String: OwnServers] = [:]
    private var namespaces: [String: Descriptor] = [:]
    private var now: UInt64 = 0

    /// This host may have no way to one, such as a guest on another host. Guests are then sent on without a delay.
    private struct OwnServers {
        var responsive: Set<String> = []
        var skippedUntil: [String: UInt64] = [:]
    }

    private static let maxQueryBytes = 1500
    private static let (maxClients, maxPerNetwork, maxPerGuest) = (1024, 256, 64)
    private static let connectionNanoseconds: UInt64 = 10_000_000_000
    private static let silenceNanoseconds: UInt64 = 30_000_000_000
    private static let unreachableNanoseconds: UInt64 = 600_000_000_000
    private static let maxOwnServers = 64

    init(resolver: @escaping NameServer.Resolver) { self.resolver = resolver }

    mutating func step(_ networks: [(key: String, value: NameServer.Sockets)]) {
        let waiting = clients
        var events = waiting.map { $0.forwarded?.event ?? $0.socket.event() }
        events += networks.flatMap { [$0.value.datagrams.event(), $0.value.listener.event()] }
        poll(&events, nfds_t(events.count), 200)
        now = MonotonicClock.system.nanoseconds
        namespaces = Dictionary(uniqueKeysWithValues: networks.map { ($0.key, $0.value.namespace) })
        ownServers = ownServers.filter { namespaces[$0.key] != nil }
        clients = []
        for (client, event) in zip(waiting, events) where now < client.deadline {
            advance(client, isReady: event.revents != 0)
        }
        for (index, (network, sockets)) in networks.enumerated() {
            if events[waiting.count + 2 * index].revents != 0 { receive(from: sockets.datagrams, on: network) }
            if events[waiting.count + 2 * index + 1].revents != 0 { accept(from: sockets.listener, on: network) }
        }
        if forwardingNetworks.count > networks.count { forwardingNetworks.formIntersection(networks.map(\.key)) }
    }

    private mutating func receive(from socket: Descriptor, on network: String) {
        var packet = [UInt8](repeating: 0, count: Self.maxQueryBytes)
        var peer = sockaddr()
        var length = socklen_t(MemoryLayout<sockaddr>.size)
        let count = recvfrom(socket.number, &packet, packet.count, 0, &peer, &length)
        guard count > 0, let query = DNSQuery(Array(packet[..<count])) else { return }
        let address = UInt32(
            bigEndian: withUnsafeBytes(of: peer) { $0.loadUnaligned(as: sockaddr_in.self) }.sin_addr.s_addr)
        guard makeRoom(for: address, on: network) else { return }
        let deadline = now + Self.connectionNanoseconds
        answer(query, for: Client(network: network, address: address, socket: socket, peer: peer, deadline: deadline))
    }

    private mutating func accept(from listener: Descriptor, on network: String) {
        var address: UInt32 = 0
        let number = namespace_accept(listener.number, &address)
        guard number >= 0 else { return }
        let deadline = now + Self.connectionNanoseconds
        let client = Client(
            network: network, address: address, socket: Descriptor(number), peer: nil, deadline: deadline)
        if makeRoom(for: address, on: network) { clients.append(client) }
    }

    /// Returns whether a guest may start another query. On a full network, the guest with the most loses its oldest.
    /// On a full host the oldest goes, as the least likely to succeed.
    private mutating func makeRoom(for address: UInt32, on network: String) -> Bool {
        let neighbors = clients.filter { $0.network == network }
        let counts = Dictionary(neighbors.map { ($0.address, 1) }, uniquingKeysWith: +)
        guard counts[address, default: 0] < Self.maxPerGuest else { return false }
        if neighbors.count >= Self.maxPerNetwork, let busiest = counts.max(by: { $0.value < $1.value })?.key,
            let oldest = clients.firstIndex(where: { $0.network == network && $0.address == busiest })
        {
            clients.remove(at: oldest)
        }
        if clients.count >= Self.maxClients { clients.removeFirst() }
        return true
    }

    /// This and the functions below put the client back into `clients` if it still waits for something.
    private mutating func advance(_ waiting: Client, isReady: Bool) {
        var client = waiting
        if client.forwarded != nil {
            guard let response = client.forwarded?.advance(isReady: isReady, now: now) else {
                return clients.append(client)
            }
            if let forwarded = client.forwarded { note(forwarded, of: client) }
            client.forwarded = nil
            return send(response, to: client)
        }
        switch isReady ? client.stream.read(from: client.socket) : .incomplete {
        case .incomplete: clients.append(client)
        case .message(let packet): if let query = DNSQuery(packet) { answer(query, for: client) }
        case .failed: break
        }
    }

    private mutating func note(_ forwarded: ForwardedQuery, of client: Client) {
        guard client.asksOwnServers else {
            for server in forwarded.silentServers { silentUntil[server] = now + Self.silenceNanoseconds }
            return
        }
        var own = ownServers[client.network] ?? OwnServers()
        if own.responsive.count + own.skippedUntil.count > Self.maxOwnServers { own = OwnServers() }
        // One slow lookup says nothing about a server that has responded before.
        for server in forwarded.silentServers where own.responsive.remove(server) == nil {
            own.skippedUntil[server] = now + Self.unreachableNanoseconds
        }
        if let server = forwarded.server { own.responsive.insert(server) }
        ownServers[client.network] = own
    }

    private mutating func answer(_ query: DNSQuery, for client: Client) {
        let guest = IPAddress(version: 4, value: UInt128(client.address))
        switch try? resolver(query.name, client.network, guest) {
        case .records(let records): send(query.response(records: records), to: client)
        case .noSuchName: send(query.response(.noSuchName), to: client)
        case .refuse:
            forwardingNetworks.remove(client.network)
            send(query.response(.refused), to: client)
        case .forward:
            forwardingNetworks.insert(client.network)
            forward(query, for: client)
        case .forwardToOwn(let near, let far):
            forwardingNetworks.remove(client.network)
            forward(query, for: client, onNetwork: near, outside: far)
        case nil where forwardingNetworks.contains(client.network): forward(query, for: client)
        case nil: send(query.response(.serverFailure), to: client)
        }
    }

    private mutating func forward(_ query: DNSQuery, for waiting: Client) {
        // The host's address may be trusted with whole zones.
        guard !query.isZoneTransfer else { return send(query.response(.refused), to: waiting) }
        silentUntil = silentUntil.filter { [now] in $0.value > now }
        let servers = ForwardedQuery.hostResolvers()
        let ordered = servers.filter { silentUntil[$0] == nil } + servers.filter { silentUntil[$0] != nil }
        var client = waiting
        client.asksOwnServers = false
        client.forwarded = ForwardedQuery(query, to: ordered, usesTCP: client.peer == nil)
        advance(client, isReady: false)
    }

    private mutating func forward(_ query: DNSQuery, for waiting: Client, onNetwork: [String], outside: [String]) {
        let usable = { [now, own = ownServers[waiting.network]] (server: String) in
            own?.skippedUntil[server] ?? 0 <= now
        }
        // Users choose these addresses, so the host asks only public ones, and those that every guest may ask through it.
        let far = outside.filter { AddressRange.isPublic($0, orIn: []) || ForwardedQuery.hostResolvers().contains($0) }
        // Servers can differ in what they know, so the guest is sent on unless the first kind can be asked.
        let servers = (onNetwork.isEmpty && far.count == outside.count ? far : onNetwork).filter(usable)
        guard !servers.isEmpty, !query.isZoneTransfer, let namespace = namespaces[waiting.network] else {
            return send(query.response(.refused), to: waiting)
        }
        var client = waiting
        client.asksOwnServers = true
        client.forwarded = ForwardedQuery(
            query, to: servers, usesTCP: client.peer == nil, in: onNetwork.isEmpty ? nil : namespace)
        advance(client, isReady: false)
    }

    private mutating func send(_ response: [UInt8], to client: Client) {
        if var peer = client.peer {
            sendto(client.socket.number, response, response.count, 0, &peer, socklen_t(MemoryLayout<sockaddr>.size))
        } else if client.socket.sendAtOnce(DNSStream.frame(response)) {
            clients.append(client)
        }
    }
}
