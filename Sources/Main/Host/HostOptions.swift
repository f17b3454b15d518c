import ArgumentParser
import ClusterMap

/// The options of `up` and `join` that make a node a compute and network host. All are remembered for later starts.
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

    func validate() throws {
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
        guard hasCloud || !settings.isHypervisor else { throw CommandError("--hypervisor requires --cloud-port") }
        // Servers and ports refer to the host by name, so it stays when the machine is renamed.
        if settings.isHypervisor { settings.hostName = settings.name }
        if settings != before { try settings.write(to: directory) }
    }
}
