import Daemon
package import HostNetwork
import JSON
package import LocalNode
import NetworkAgent
import Node
import PlatformKit

/// How a node takes part in networking and compute: `DIR/host.json`.
package struct HostSettings: StoredValue, Equatable {
    package var version = 1
    package var isHypervisor = false
    /// `kvm` or `qemu`; `nil`: decided by the processor.
    package var virtType: String?
    package var hostName: String?
    /// The address range of the network `public`, which this machine routes.
    package var externalNetwork: String?
    /// The value of `--lan`, which takes the place of `externalNetwork`.
    package var lan: String?
    /// The `PublicNetwork` that `lan` was found to mean, so that a start does not depend on the LAN being up.
    package var lanNetwork: String?
    /// The MTU of the network that carries the tunnels; `nil`: that of its interface.
    package var underlayMtu: Int?
    package var ovnNorthbound: String?
    package var ovnSouthbound: String?
    package var ovnCertificates: String?
    /// The address of this host's tunnels; `nil`: the advertised address.
    package var tunnelAddress: String?
    /// `NAME:INTERFACE[:ADDRESS/LENGTH]` for each, separated by commas.
    package var physicalNetworks: String?

    private static let maxFileSize = 1 << 16

    /// The name of this host in the compute and networking APIs.
    package var name: String { hostName ?? MachineAddresses.machineName }

    /// The network `public`, if this host routes it.
    package var publicNetwork: PublicNetwork? {
        guard lan == nil else { return lanNetwork.flatMap { PublicNetwork($0) } }
        return externalNetwork.flatMap { try? PublicNetwork.parse(externalNetwork: $0) }
    }

    /// The site's own OVN, if it has one.
    package var siteDatabases: OVNDatabases? {
        guard let ovnNorthbound, let ovnSouthbound else { return nil }
        return OVNDatabases(northbound: ovnNorthbound, southbound: ovnSouthbound, certificates: ovnCertificates)
    }

    /// Reads the file, if there is one.
    package init(_ directory: ClusterDirectory) throws {
        let file = JSONFile(directory.file("host.json"), version: version)
        if let stored = try file.read(Self.self, limit: Self.maxFileSize) { self = stored }
    }

    package func write(to directory: ClusterDirectory) throws {
        try AtomicFile.update(stored.encoded, at: directory.file("host.json"), mode: 0o600)
    }
}
