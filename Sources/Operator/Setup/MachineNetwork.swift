import Addressing
import Daemon
import Glibc

/// What `init` finds out about this machine's network. Nothing here sends a packet.
package enum MachineNetwork {
    /// Ranges for the network `public`. Docker and VPNs often take the first.
    private static let privateRanges = ["172.24.4.0/24", "10.224.4.0/24", "192.168.224.0/24"]

    /// The first of the usual ranges that no route of this machine touches.
    static func freeRange() throws -> String? {
        let text = String(decoding: try AtomicFile.read("/proc/net/route", limit: 16 << 20) ?? [], as: UTF8.self)
        let routes = text.split(separator: "\n").compactMap { line -> IPPrefix? in
            let fields = line.split(separator: "\t")
            guard fields.count > 7, let address = UInt32(fields[1], radix: 16), let mask = UInt32(fields[7], radix: 16)
            else { return nil }
            // A VPN replaces the default route with two halves.
            guard mask.nonzeroBitCount > 1 else { return nil }
            return IPPrefix(
                IPAddress(version: 4, value: UInt128(UInt32(bigEndian: address))), length: mask.nonzeroBitCount)
        }
        return privateRanges.first { range in !routes.contains { IPPrefix(range)?.overlaps($0) == true } }
    }

    /// Why nothing can listen at this address; `nil` if something can.
    static func obstacle(toListeningOn host: String, port: Int) -> String? {
        withSocket(host, port: port, type: SOCK_STREAM) { descriptor, entry in
            var isOn: Int32 = 1
            setsockopt(descriptor, SOL_SOCKET, SO_REUSEADDR, &isOn, socklen_t(MemoryLayout<Int32>.size))
            return bind(descriptor, entry.ai_addr, entry.ai_addrlen) == 0 ? nil : String(cString: strerror(errno))
        } ?? "the address is unknown"
    }

    /// This machine's IPv4 address on its default route. No network has a route of its own to a reserved address.
    package static var mainAddress: String? { ownAddress(towards: "http://240.0.0.1") }

    /// This machine's address on the route to the host of a URL.
    static func ownAddress(towards url: String) -> String? {
        let authority = url.split(separator: "/", omittingEmptySubsequences: false).dropFirst(2).first ?? ""
        let host = authority.first == "[" ? authority.dropFirst().prefix { $0 != "]" } : authority.prefix { $0 != ":" }
        return withSocket(String(host), port: 9, type: SOCK_DGRAM) { descriptor, entry -> String? in
            var length = entry.ai_addrlen
            var text = [CChar](repeating: 0, count: 128)
            guard connect(descriptor, entry.ai_addr, length) == 0, getsockname(descriptor, entry.ai_addr, &length) == 0,
                getnameinfo(entry.ai_addr, length, &text, socklen_t(text.count), nil, 0, NI_NUMERICHOST) == 0
            else { return nil }
            return String(decoding: text.prefix { $0 != 0 }.map { UInt8(bitPattern: $0) }, as: UTF8.self)
        } ?? nil
    }

    /// `nil` if the host is unknown.
    private static func withSocket<Value>(
        _ host: String, port: Int, type: __socket_type, _ body: (Int32, addrinfo) -> Value
    ) -> Value? {
        var hints = addrinfo()
        hints.ai_socktype = Int32(type.rawValue)
        var found: UnsafeMutablePointer<addrinfo>?
        guard getaddrinfo(host, "\(port)", &hints, &found) == 0, let found else { return nil }
        defer { freeaddrinfo(found) }
        let descriptor = socket(found.pointee.ai_family, hints.ai_socktype, 0)
        guard descriptor >= 0 else { return nil }
        defer { close(descriptor) }
        return body(descriptor, found.pointee)
    }
}
