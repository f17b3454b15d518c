import Addressing
import Daemon
import Glibc

/// Finds out which addresses of a LAN are in use, by sending ARP requests (RFC 826).
struct ARPProbe {
    private let socket: Descriptor
    /// A `sockaddr_ll` for broadcasts on the interface.
    private let destination: [UInt8]
    /// A request up to the target's IP address.
    private let requestPrefix: [UInt8]
    private let mac: [UInt8]

    private static let rounds = 3
    private static let roundNanoseconds: UInt64 = 400_000_000
    private static let arp: [UInt8] = [8, 6]
    /// Ethernet and IPv4, with the lengths of their addresses.
    private static let header: [UInt8] = [0, 1, 8, 0, 6, 4]

    /// `source` is the machine's address on the interface. A host that answers for others ignores requests without one.
    init(on interface: MachineNetwork.Interface, from source: IPAddress) throws {
        let type = Int32(SOCK_DGRAM.rawValue | SOCK_CLOEXEC.rawValue)
        socket = Descriptor(try FileError.check("open", "a packet socket") { Glibc.socket(AF_PACKET, type, 0) })
        let family = withUnsafeBytes(of: UInt16(AF_PACKET)) { Array($0) }
        let index = withUnsafeBytes(of: if_nametoindex(interface.name)) { Array($0) }
        let broadcast: [UInt8] = [0, 0, 0, 6, 255, 255, 255, 255, 255, 255, 0, 0]
        destination = family + Self.arp + index + broadcast
        mac = interface.mac
        requestPrefix = [Self.header, [0, 1], mac, source.bytes, [UInt8](repeating: 0, count: 6)].flatMap { $0 }
        try FileError.check("listen on", interface.name) { withDestination { bind(socket.number, $0, $1) } }
    }

    /// The addresses that another machine has, with its MAC address. Takes about a second.
    func holders(of addresses: [IPAddress]) throws -> [IPAddress: MACAddress] {
        let wanted = Set(addresses)
        var found: [IPAddress: MACAddress] = [:]
        for _ in 0..<Self.rounds where found.isEmpty {
            for address in addresses {
                let request = requestPrefix + address.bytes
                try FileError.check("send", "an ARP request") {
                    withDestination { sendto(socket.number, request, request.count, 0, $0, $1) }
                }
                receive(wanted, into: &found, milliseconds: 0)
            }
            let deadline = MonotonicClock.system.nanoseconds + Self.roundNanoseconds
            while MonotonicClock.system.nanoseconds < deadline { receive(wanted, into: &found, milliseconds: 50) }
        }
        return found
    }

    /// Reads one packet. A request shows that its sender has an address just as a reply does.
    private func receive(_ wanted: Set<IPAddress>, into found: inout [IPAddress: MACAddress], milliseconds: Int32) {
        var event = socket.event()
        var packet = [UInt8](repeating: 0, count: 28)
        guard poll(&event, 1, milliseconds) > 0,
            recv(socket.number, &packet, packet.count, Int32(MSG_DONTWAIT)) == packet.count,
            packet.starts(with: Self.header), Array(packet[8..<14]) != mac
        else { return }
        let sender = IPAddress(version: 4, value: packet[14..<18].reduce(0) { $0 << 8 | UInt128($1) })
        if wanted.contains(sender) { found[sender] = MACAddress(bytes: Array(packet[8..<14])) }
    }

    private func withDestination<Value>(_ call: (UnsafePointer<sockaddr>?, socklen_t) -> Value) -> Value {
        destination.withUnsafeBytes { bytes in
            call(bytes.baseAddress?.assumingMemoryBound(to: sockaddr.self), socklen_t(bytes.count))
        }
    }
}
