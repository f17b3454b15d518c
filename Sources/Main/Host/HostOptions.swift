import Addressing
import ArgumentParser
import ClusterMap
import Glibc
import HostNetwork
import NetworkAgent

/// The options of `up` and `join` that make a node a compute and network host. All are remembered for later starts;
/// "none" clears a network option.
struct HostOptions: ParsableArguments {
    @Flag(
        inversion: .prefixedNo,
        help: "Also run guests and forward their packets here. Needs root, libvirt, OVN and --cloud-port.")
    var hypervisor: Bool?

    @Option(
        help: ArgumentHelp(
            "kvm, or qemu to emulate guests (default: kvm if the processor supports it).", valueName: "type"))
    var virtType: String?

    @Option(help: ArgumentHelp("The name of this host in the cloud (default: the host name).", valueName: "name"))
    var hostName: String?

    @Option(
        help: ArgumentHelp(
            "Create the external network `public` with this IPv4 range, such as 172.24.4.0/24.",
            discussion: """
                For a cloud on one machine. The machine takes the first address, reaches floating IPs, and gives guests \
                NAT to the outside. Remembered; "none" clears it, like the other network options.
                """, valueName: "cidr"))
    var externalNetwork: String?

    @Option(
        help: ArgumentHelp(
            "Connect a physical network, for flat and VLAN networks; repeat for several.",
            discussion:
                "The interface is put on the bridge br-NAME and must have no address. ADDRESS goes on the bridge.",
            valueName: "name:interface[:address/length]"))
    var physicalNetwork: [String] = []

    @Option(
        help: ArgumentHelp(
            "The address of this host's Geneve and GRE tunnels (default: --advertise).", valueName: "address"))
    var tunnelAddress: String?

    @Option(
        help: ArgumentHelp(
            "Use an existing OVN: its northbound database, as unix:PATH, ssl:HOST:PORT or tcp:HOST:PORT.",
            discussion:
                "Separate a cluster's addresses with commas. By default the first hypervisor runs OVN's databases.",
            valueName: "address"))
    var ovnNorthbound: String?

    @Option(help: ArgumentHelp("The southbound database of that OVN.", valueName: "address"))
    var ovnSouthbound: String?

    @Option(help: ArgumentHelp("For ssl: addresses, a directory with ca.pem, cert.pem and key.pem.", valueName: "path"))
    var ovnCertificates: String?

    func validate() throws {
        try validateNetworks()
        if let virtType, !["kvm", "qemu"].contains(virtType.lowercased()) {
            throw ValidationError("--virt-type is kvm or qemu")
        }
        if let hostName, !MapNode.isName(hostName) {
            throw ValidationError("--host-name has 1 to 64 letters, digits, dots, dashes and underscores")
        }
    }

    /// Records the options in the data directory.
    func settle(in directory: ClusterDirectory, hasCloud: Bool) throws {
        let before = try HostSettings(directory)
        var settings = before
        settings.isHypervisor = hypervisor ?? settings.isHypervisor
        settings.virtType = virtType?.lowercased() ?? settings.virtType
        settings.hostName = hostName ?? settings.hostName
        try applyNetworks(to: &settings)
        guard hasCloud || !settings.isHypervisor else { throw CommandError("--hypervisor requires --cloud-port") }
        // Servers and ports refer to the host by name, so it stays when the machine is renamed.
        if settings.isHypervisor { settings.hostName = settings.name }
        if settings != before { try settings.write(to: directory) }
    }

    private static func given(_ value: String?) -> String? { value?.lowercased() == "none" ? nil : value }

    private func validateNetworks() throws {
        if let text = Self.given(externalNetwork) {
            guard let range = IPPrefix(text), range.version == 4, (8...29).contains(range.length) else {
                throw ValidationError("--external-network is an IPv4 range from /8 to /29, such as 172.24.4.0/24")
            }
        }
        let networks = physicalNetwork.compactMap(Self.given).map { PhysicalNetwork($0) }
        guard Set(networks.compactMap { $0?.name }).count == networks.count else {
            throw ValidationError(
                "--physical-network is NAME:INTERFACE or NAME:INTERFACE:ADDRESS/LENGTH. Each name is unique, has at most 12 "
                    + "letters, digits, dashes and underscores, and is not int or gre")
        }
        if let text = Self.given(tunnelAddress), IPAddress(text) == nil {
            throw ValidationError("--tunnel-address is an IP address")
        }
        for address in [ovnNorthbound, ovnSouthbound].compactMap(Self.given).flatMap({
            $0.split(separator: ",", omittingEmptySubsequences: false)
        }) {
            let isPlain = address.allSatisfy { $0.isASCII && ($0.isLetter || $0.isNumber) || ":/.-_[]".contains($0) }
            let hasPort =
                address.split(separator: ":").count > 2 && UInt16(address.split(separator: ":").last ?? "") != nil
            guard isPlain,
                address.hasPrefix("unix:/") || (address.hasPrefix("ssl:") || address.hasPrefix("tcp:")) && hasPort
            else {
                throw ValidationError(
                    "--ovn-northbound and --ovn-southbound are unix:/PATH, ssl:HOST:PORT or tcp:HOST:PORT")
            }
        }
    }

    private func applyNetworks(to settings: inout HostSettings) throws {
        let options: [(String?, WritableKeyPath<HostSettings, String?>)] = [
            (externalNetwork, \.externalNetwork), (tunnelAddress, \.tunnelAddress), (ovnNorthbound, \.ovnNorthbound),
            (ovnSouthbound, \.ovnSouthbound), (ovnCertificates, \.ovnCertificates),
            (physicalNetwork.isEmpty ? nil : physicalNetwork.joined(separator: ","), \.physicalNetworks),
        ]
        for (value, path) in options where value != nil { settings[keyPath: path] = Self.given(value) }
        guard
            settings.isHypervisor
                || options.prefix(2).allSatisfy({ Self.given($0.0) == nil })
                    && physicalNetwork.compactMap(Self.given).isEmpty
        else { throw CommandError("--external-network, --physical-network and --tunnel-address require --hypervisor") }
        guard (settings.ovnNorthbound == nil) == (settings.ovnSouthbound == nil) else {
            throw CommandError("give both --ovn-northbound and --ovn-southbound")
        }
        let names = (settings.physicalNetworks ?? "").split(separator: ",").map { PhysicalNetwork($0)?.name }
        guard settings.externalNetwork == nil || !names.contains(HostPlan.externalPhysicalNetwork) else {
            throw CommandError(
                "--external-network uses the physical network \(HostPlan.externalPhysicalNetwork): choose another name")
        }
        guard [settings.ovnNorthbound, settings.ovnSouthbound].contains(where: { $0?.contains("ssl:") == true }) else {
            return
        }
        guard let path = settings.ovnCertificates, path.hasPrefix("/"),
            ["ca", "cert", "key"].allSatisfy({ access("\(path)/\($0).pem", R_OK) == 0 })
        else {
            throw CommandError(
                "ssl: addresses need --ovn-certificates, the absolute path of a directory with ca.pem, cert.pem and key.pem"
            )
        }
    }
}
