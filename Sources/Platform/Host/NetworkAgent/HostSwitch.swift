import Addressing
import Daemon
import Glibc
import HostNetwork
import JSON

/// The bridges and ports of the host's Open vSwitch. What it creates carries the key `ringfort` in `external_ids`.
package struct HostSwitch: Sendable {
    let daemons: Daemons
    /// Without the kernel module, ovs-vswitchd forwards packets itself.
    let isUserspace = access("/sys/module/openvswitch", F_OK) != 0

    static let (integrationBridge, greBridge) = ("br-int", "br-gre")

    /// `directory` holds the node's OVN files.
    package init(directory: String, nodeID: String) { daemons = Daemons(directory: directory, nodeID: nodeID) }

    package var isRunning: Bool { daemons.isSwitchRunning }

    /// Connects a port to the device `device` in a named network namespace, which is created if it does not exist.
    package func plug(port: String, mac: String, mtu: Int, namespace: String, device: String) throws {
        if access("/run/netns/\(namespace)", F_OK) != 0 { try Command.run(["ip", "netns", "add", namespace]) }
        try unplug(port: port)
        try connect(
            Self.deviceName(of: port), to: port, mac: mac, mtu: mtu, namespace: "/run/netns/\(namespace)",
            device: device, role: "port")
    }

    /// Removes a port's device from the bridge and from the host.
    package func unplug(port: String) throws { try remove([Self.deviceName(of: port)]) }

    /// Removes the bridges, devices, firewall rules and processes of a node that is not running.
    package func clean() throws {
        try daemons.stop(["ovn-controller"] + Daemons.centralNames)
        BalancerAgent.removeAll(of: self)
        let wasHypervisor = access(daemons.directory, F_OK) == 0
        try ExternalNetwork(self).remove()
        if wasHypervisor {
            try HostFirewall.remove()
            try MachineFirewall().admit(nil)
            // Only a running switch can delete its bridges and their devices.
            try SystemUnit.openVSwitch.startIfEnabled()
            if daemons.usesSystemSwitch || daemons.hasOwnSwitchDatabase { try daemons.ensureSwitch() }
            try handOverPorts()
        }
        if wasHypervisor, isRunning {
            if daemons.usesSystemSwitch { try releaseSystemController() }
            let interfaces = try marked("interface")
            try remove(interfaces.filter { $0.value != "uplink" }.map(\.key))
            for (name, role) in interfaces where role == "uplink" { try release(uplink: name) }
            for bridge in try marked("bridge").keys { try control("del-br \(bridge)") }
        }
        try daemons.stop(Daemons.hostNames)
        if !daemons.usesSystemSwitch, isUserspace, Command.hasDevice("ovs-netdev"),
            access(daemons.runDirectory, F_OK) == 0
        {
            try Command.run(line: "ip link delete ovs-netdev")
        }
        // SQL has all that these databases had.
        for directory in [daemons.runDirectory, daemons.directory] {
            for name in (try? DirectoryListing.names(in: directory)) ?? [] { unlink("\(directory)/\(name)") }
            rmdir(directory)
        }
    }

    /// Gives a physical network's interface back to the machine.
    func release(uplink name: String) throws {
        try control("del-port \(name)")
        if Command.hasDevice(name) { try Command.run(line: "ip link set \(name) arp on group default") }
    }

    static func deviceName(of port: String) -> String { "tap" + port.prefix(11) }

    /// Runs `ovs-vsctl` with the service's own words.
    @discardableResult
    func control(_ line: String, database: String? = nil) throws -> String {
        try Command.run(
            ["ovs-vsctl", "--db=\(database ?? daemons.switchDatabase)", "--timeout=30"] + Command.words(line))
    }

    /// The bridges or interfaces that Ringfort has created, with their roles.
    func marked(_ table: String) throws -> [String: String] {
        try externalIDs(in: table).compactMapValues { $0["ringfort"] }
    }

    /// Takes all guests off the network. The compute agent reconnects those that belong here.
    package func takeGuestLinksDown() throws {
        guard daemons.isSwitchRunning else { return }
        for (name, role) in try marked("interface") where role == "port" && Command.hasDevice(name) {
            try Command.run(line: "ip link set \(name) down")
        }
    }

    /// `settings` apply to a new bridge.
    func ensureBridge(_ name: String, settings: String = "") throws {
        // The database outlives a reboot, after which the kernel module may have come or gone.
        let datapath = "set bridge \(name) datapath_type=\(isUserspace ? "netdev" : "system")"
        guard (try? control(datapath)) == nil else { return }
        try control("--may-exist add-br \(name) -- \(datapath) external_ids:ringfort=bridge \(settings)")
    }

    func ensureIntegrationBridge() throws {
        try ensureBridge(Self.integrationBridge, settings: "fail-mode=secure other-config:disable-in-band=true")
    }

    /// The userspace datapath of Open vSwitch 3.1.0 aborts when a client reuses the port of a closed connection that had
    /// an all-zero SNAT. OVN uses that only if the database lists it, which each start of ovs-vswitchd does again.
    func avoidZeroSNAT() throws {
        guard isUserspace else { return }
        let version = try Command.run(line: "ovs-vswitchd --version").split(separator: "\n").first
        guard version?.split(separator: " ").last == "3.1.0" else { return }
        var datapath = try control("--if-exists get open . datapaths:netdev")
        if datapath.isEmpty {
            datapath = try control(
                "-- --id=@new create datapath datapath_version=0 -- set open . datapaths:netdev=@new")
        }
        try control("set datapath \(datapath) capabilities:ct_zero_snat=false")
    }

    /// Moves guests' ports from the node's own Open vSwitch to the system's, once that has taken its place.
    ///
    /// The node's database goes last, so an interrupted handover is repeated.
    func handOverPorts() throws {
        guard daemons.usesSystemSwitch, daemons.hasOwnSwitchDatabase else { return }
        let interfaces = try externalIDs(in: "interface", database: daemons.ensureOwnSwitchDatabase())
        try ensureIntegrationBridge()
        for (name, ids) in interfaces where ids["ringfort"] == "port" && Command.hasDevice(name) {
            if let port = ids["iface-id"] { try addPort(name, for: port, role: "port") }
        }
        try daemons.removeOwnSwitchDatabase()
    }

    /// Creates a guest's tap device, unless it exists, and attaches it.
    func plugTap(port: String, mtu: Int, isMultiqueue: Bool) throws -> String {
        let name = Self.deviceName(of: port)
        let flags = isMultiqueue ? "vnet_hdr multi_queue" : "vnet_hdr"
        if !Command.hasDevice(name) { try Command.run(line: "ip tuntap add \(name) mode tap \(flags)") }
        try attach(name, to: port, mtu: mtu, role: "port")
        return name
    }

    /// Creates a veth pair from the integration bridge to `device` in the namespace at a path.
    func connect(
        _ name: String, to port: String, mac: String, mtu: Int, namespace: String, device: String, role: String
    ) throws {
        try Command.run(
            line: "ip link add \(name) type veth peer name \(device) address \(mac) mtu \(mtu) netns \(namespace)")
        // The userspace datapath does not fill in checksums.
        if isUserspace { try Command.run(line: "nsenter --net=\(namespace) ethtool -K \(device) tx off") }
        try Command.run(line: "nsenter --net=\(namespace) ip link set \(device) up")
        try attach(name, to: port, mtu: mtu, role: role)
    }

    /// Removes interfaces from their bridges, and deletes their devices.
    func remove(_ names: [String]) throws {
        for start in stride(from: 0, to: names.count, by: 500) {
            try control(names[start...].prefix(500).map { "-- --if-exists del-port \($0)" }.joined(separator: " "))
        }
        for name in names where Command.hasDevice(name) {
            // A veth device goes by itself with its peer's namespace.
            do { try Command.run(line: "ip link delete \(name)") } catch { if Command.hasDevice(name) { throw error } }
        }
    }

    /// Keeps one tunnel for each GRE network and other host. Protected ports do not forward to each other, so this full
    /// mesh has no loops.
    func updateTunnels(_ plan: HostPlan) throws {
        var wanted: [String: String] = [:]
        for (tag, key) in plan.greKeys {
            for peer in plan.peers.compactMap({ IPAddress($0) }) {
                let name = "gre-\(tag)-\(key)-\(String(peer.value, radix: 16))"
                wanted[name] =
                    "-- --may-exist add-port \(Self.greBridge) \(name) tag=\(tag) protected=true -- set interface \(name) "
                    + "type=\(peer.version == 4 ? "gre" : "ip6gre") options:remote_ip=\"\(peer)\" options:key=\(key) external_ids:ringfort=gre"
            }
        }
        let present = try marked("interface").filter { $0.value == "gre" }
        try remove(present.keys.filter { wanted[$0] == nil })
        let missing = wanted.filter { present[$0.key] == nil }.map(\.value)
        for start in stride(from: 0, to: missing.count, by: 200) {
            try control(missing[start...].prefix(200).joined(separator: " "))
        }
    }

    private func attach(_ name: String, to port: String, mtu: Int, role: String) throws {
        // Or the host itself would get a link-local address on the tenant's network.
        _ = try? Command.run(line: "sysctl -q -w net.ipv6.conf.\(name).disable_ipv6=1")
        try Command.run(line: "ip link set \(name) mtu \(mtu) arp off up")
        if isUserspace { try HostFirewall.isolate(name) }
        try addPort(name, for: port, role: role)
    }

    private func addPort(_ name: String, for port: String, role: String) throws {
        try control(
            "-- --if-exists del-port \(name) -- add-port \(Self.integrationBridge) \(name) "
                + "-- set interface \(name) external_ids:iface-id=\(port) external_ids:ringfort=\(role)")
    }

    /// The `external_ids` of a table's rows, by the rows' names.
    private func externalIDs(in table: String, database: String? = nil) throws -> [String: [String: String]] {
        let listing = try control("--format=json --columns=name,external_ids list \(table)", database: database)
        var rows: [String: [String: String]] = [:]
        for row in try JSONValue(parsing: listing.utf8)["data"]?.array ?? [] {
            guard let name = row.array?.first?.string else { continue }
            for pair in row.array?.last?.array?.last?.array ?? [] {
                if let key = pair.array?.first?.string { rows[name, default: [:]][key] = pair.array?.last?.string }
            }
        }
        return rows
    }

    /// Leaves the system's ovn-controller idle, as its package installs it.
    private func releaseSystemController() throws {
        try control(
            "remove open . external_ids ovn-remote ovn-bridge-mappings ovn-chassis-mac-mappings ovn-encap-type "
                + "ovn-encap-ip ovn-remote-probe-interval ovn-openflow-probe-interval")
        if try control("get-ssl").contains("\(daemons.directory)/key.pem") { try control("del-ssl") }
    }
}
