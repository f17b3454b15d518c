/// Keeps guests' packets away from the host's own IP stack.
///
/// The kernel's datapath takes a port's frames for itself. The userspace datapath only gets a copy, and the kernel would
/// also deliver or route them, past all security groups.
enum HostFirewall {
    private static let table = "inet ringfort_ports"
    /// The device group of guests' ports.
    private static let group = 21_062

    static func install() throws {
        let chain = "chain guard { type filter hook prerouting priority raw; iifgroup \(group) drop; }"
        try Command.run(["nft", "table \(table); delete table \(table); table \(table) {\n\(chain)\n}"])
    }

    static func isolate(_ device: String) throws { try Command.run(line: "ip link set \(device) group \(group)") }

    static func remove() throws { try Command.run(["nft", "table \(table); delete table \(table)"]) }
}
