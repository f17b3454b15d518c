import Addressing
import Glibc
import HostNetwork

/// Learns the addresses of this host's guests on networks with an external DHCP server.
struct AddressWatch {
    private var ports: [String: (listener: TapListener, observed: ObservedAddress)] = [:]

    /// Listens on the devices of exactly these ports, as far as they exist.
    mutating func watch(_ macs: [String: MACAddress]) throws {
        func index(of port: String) -> UInt32 { if_nametoindex(HostSwitch.deviceName(of: port)) }
        ports = ports.filter { macs[$0.key] == $0.value.observed.mac && index(of: $0.key) == $0.value.listener.index }
        for (port, mac) in macs where ports[port] == nil {
            // The index 0 would mean all devices.
            guard case let device = index(of: port), device != 0 else { continue }
            ports[port] = (try TapListener(onDevice: device, guest: mac), ObservedAddress(of: mac))
        }
    }

    /// Reads what has passed since the last call. The order is stable, so an unchanged report is seen as such.
    mutating func addresses(now: Int64) -> [HostReport.PortAddress] {
        for (port, entry) in ports {
            for frame in entry.listener.frames() { ports[port]?.observed.receive(frame, now: now) }
        }
        return ports.keys.sorted().compactMap { port in
            ports[port]?.observed.address.map { HostReport.PortAddress(port: port, address: $0.description) }
        }
    }
}
