import ComputeHost
import Daemon
import Glibc
import Hypervisor
import Logging
import ServiceAPI
import Synchronization

/// Connects the driver of a compute host to the node.
enum HypervisorAssembly {
    /// With this variable set to 1, the node is a compute host on libvirt's test driver.
    private static let testVariable = "RINGFORT_TEST_HYPERVISOR"

    static var isSimulated: Bool { getenv(testVariable).map { String(cString: $0) } == "1" }

    /// The caller closes the driver.
    static func makeDriver(for host: HostAssembly) throws -> LibvirtDriver {
        let (data, address) = (try resolved(host.member.directory.path), host.link.host.address)
        let chosen = host.settings.virtType.flatMap(HostConfiguration.VirtType.init)
        let configuration = HostConfiguration(
            directory: directory(in: data), virtType: isSimulated ? .test : chosen ?? .detected,
            exportCommand: [try resolved(OwnProgram.path), "volume", "export", "--data", data],
            network: isSimulated ? nil : host.state.withLock { $0.network },
            credentials: try host.member.identity.wireCredentials(),
            listen: try MemberFile.openOrCreate(host.member.directory).listen ?? address, advertise: address)
        return try LibvirtDriver(configuration, logger: host.logger)
    }

    /// Throws, with the command that helps, if this machine cannot run guests.
    static func checkRequirements() throws { try LibvirtDriver.checkRequirements() }

    /// Ends the guests and the private libvirt of a node that is not running. Returns the number of guests.
    static func clean(_ data: ClusterDirectory) throws -> Int {
        try LibvirtDriver.clean(directory: directory(in: try resolved(data.path)))
    }

    static func shutdown(of data: ClusterDirectory) throws -> HostShutdown {
        HostShutdown(directory: directory(in: try resolved(data.path)))
    }

    private static func directory(in data: String) -> String { "\(data)/hypervisor" }

    private static func resolved(_ path: String) throws -> String {
        guard let text = realpath(path, nil) else { throw FileError(operation: "resolve", path: path, code: errno) }
        defer { free(text) }
        return String(cString: text)
    }
}
