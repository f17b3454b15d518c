package import ArgumentParser

/// The options of `up` and `join` that make a node a compute and network host. All are remembered for later starts;
/// "none" clears a network option.
package struct HostOptions: ParsableArguments {
    @Flag(
        inversion: .prefixedNo,
        help: "Also run guests and forward their packets here. Needs root, libvirt, OVN and --cloud-port.")
    package var hypervisor: Bool?

    @Option(
        help: ArgumentHelp(
            "kvm, or qemu to emulate guests (default: kvm if the processor supports it).", valueName: "type"))
    package var virtType: String?

    @Option(help: ArgumentHelp("The name of this host in the cloud (default: the host name).", valueName: "name"))
    package var hostName: String?

    @Option(
        help: ArgumentHelp(
            "Create the external network `public` with this IPv4 range, such as 172.24.4.0/24.",
            discussion: """
                For a cloud on one machine. The machine takes the first address, reaches floating IPs, and gives guests \
                NAT to the outside. Remembered; "none" clears it, like the other network options.
                """, valueName: "cidr"))
    package var externalNetwork: String?

    @Option(
        help: ArgumentHelp(
            "Put the external network `public` on this machine's LAN, such as 192.168.1.200-192.168.1.249.",
            discussion: """
                Other machines then reach floating IPs. The addresses must be free and outside the LAN's DHCP range; the \
                machine takes the first. The interface defaults to the one whose subnet has them, and keeps its own \
                address. Takes the place of --external-network.
                """, valueName: "[interface:]first-last"))
    package var lan: String?

    @Option(
        help: ArgumentHelp(
            "Connect a physical network, for flat and VLAN networks; repeat for several.",
            discussion: """
                The interface is put on the bridge br-NAME and must have no address, unless it is a Linux bridge. \
                ADDRESS goes on br-NAME.
                """,
            valueName: "name:interface[:address/length]"))
    package var physicalNetwork: [String] = []

    @Option(
        help: ArgumentHelp(
            "The address of this host's Geneve and GRE tunnels (default: --advertise).", valueName: "address"))
    package var tunnelAddress: String?

    @Option(
        help: ArgumentHelp(
            "The MTU of the network between the hosts, from which new networks get theirs (default: the interface's).",
            valueName: "bytes"))
    package var underlayMtu: String?

    @Option(
        help: ArgumentHelp(
            "Use an existing OVN: its northbound database, as unix:PATH, ssl:HOST:PORT or tcp:HOST:PORT.",
            discussion:
                "Separate a cluster's addresses with commas. By default the first hypervisor runs OVN's databases.",
            valueName: "address"))
    package var ovnNorthbound: String?

    @Option(help: ArgumentHelp("The southbound database of that OVN.", valueName: "address"))
    package var ovnSouthbound: String?

    @Option(help: ArgumentHelp("For ssl: addresses, a directory with ca.pem, cert.pem and key.pem.", valueName: "path"))
    package var ovnCertificates: String?

    package init() {}

    package func validate() throws { try ServiceRegistry.hostRole.validate(self) }
}
