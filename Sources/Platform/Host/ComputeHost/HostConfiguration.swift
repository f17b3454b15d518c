package import HostNetwork
package import StorageWire

/// What `LibvirtDriver` needs from the node that it runs on.
package struct HostConfiguration: Sendable {
    /// How guests run.
    package enum VirtType: String, Sendable {
        case kvm, qemu
        /// libvirt's test driver, for tests of the API and of scale. No process, volume or tap is touched.
        case test

        /// `kvm` only if the processor supports it: `/dev/kvm` can open and still be useless.
        package static var detected: VirtType {
            let flags = Files.text("/proc/cpuinfo").split(separator: "\n").first { $0.hasPrefix("flags") } ?? ""
            let hasSupport = flags.split(separator: " ").contains { $0 == "vmx" || $0 == "svm" }
            return hasSupport && Files.exists("/dev/kvm") ? .kvm : .qemu
        }
    }

    /// An absolute path, for the private libvirt and the guests' files.
    var directory: String
    var virtType: VirtType
    /// `ringfort volume export --data DIR`, with absolute paths.
    var exportCommand: [String]
    var network: (any HostNetworking)?
    var credentials: WireCredentials
    /// Where the tunnel listens, and the address at which other nodes reach it.
    var listen, advertise: String

    package init(
        directory: String, virtType: VirtType, exportCommand: [String], network: (any HostNetworking)?,
        credentials: WireCredentials, listen: String, advertise: String
    ) {
        self.directory = directory
        self.virtType = virtType
        self.exportCommand = exportCommand
        self.network = network
        self.credentials = credentials
        self.listen = listen
        self.advertise = advertise
    }

    var isSimulated: Bool { virtType == .test }
}
