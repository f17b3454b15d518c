package import Addressing
package import HAProxy
package import HostNetwork
package import Hypervisor
package import PlatformKit
package import ServiceAPI

/// All that a host asks of the OpenStack services, whether they run in its own process or on a control node.
package enum HostCalls {
    /// A request with the host that makes it.
    package struct From<Value: Codable & Sendable>: Codable, Sendable {
        package let host: HostIdentity
        package let value: Value

        package init(host: HostIdentity, value: Value) {
            self.host = host
            self.value = value
        }
    }

    package typealias Call<Request: Codable & Sendable, Response: Codable & Sendable> =
        NodeCall<From<Request>, Response>

    /// A server, with the id or input of an operation, or the name of a host.
    package struct Subject: Codable, Sendable {
        package let server: String
        package var detail: String?

        package init(server: String, detail: String? = nil) {
            self.server = server
            self.detail = detail
        }
    }

    /// What a host has found of a guest.
    package struct Observation: Codable, Sendable {
        package let assignment: GuestAssignment
        package var power: ServerPower?
        package var isRunning = false, hasSameDevices = false
    }

    package struct Piece: Codable, Sendable {
        package let image: String
        package let offset: Int
    }

    package struct Query: Codable, Sendable {
        package let name, network: String
        package let guest: IPAddress

        package init(name: String, network: String, guest: IPAddress) {
            self.name = name
            self.network = network
            self.guest = guest
        }
    }

    package struct Sample: Codable, Sendable {
        package let server: String
        package let statistics: GuestStatistics

        package init(server: String, statistics: GuestStatistics) {
            self.server = server
            self.statistics = statistics
        }
    }

    package struct BoundPort: Codable, Sendable {
        package let id, mac: String
        package let mtu: Int

        package init(id: String, mac: String, mtu: Int) {
            self.id = id
            self.mac = mac
            self.mtu = mtu
        }
    }

    /// A guest waits for these, and the host has a copy to fall back on.
    private static let guestTimeout = Duration.seconds(2)
    private static let longTimeout = Duration.seconds(45)

    // These have the meaning of the methods of `ControlPlane`.
    package static let register = Call<HostResources, Nothing>("compute.register", timeout: longTimeout)
    package static let heartbeat = Call<HostLoad, Bool>("compute.heartbeat", timeout: .seconds(4))
    package static let summaries = Call<Bool, [GuestSummary]>("compute.summaries")
    package static let assignment = Call<Subject, GuestAssignment?>("compute.assignment", timeout: longTimeout)
    package static let specification = Call<GuestAssignment, GuestSpecification>(
        "compute.specification", timeout: longTimeout)
    package static let observe = Call<Observation, Nothing>("compute.observe", timeout: longTimeout)
    package static let volumeSize = Call<String, Int>("compute.volume-size", timeout: longTimeout)
    package static let migrationTarget = Call<String, MigrationTarget>("compute.migration-target", timeout: longTimeout)
    package static let activatePorts = Call<Subject, Nothing>("compute.activate-ports")
    package static let prepareCopy = Call<Subject, Nothing>("compute.prepare-copy", timeout: longTimeout)
    package static let copyDisks = Call<Subject, Nothing>("compute.copy-disks", timeout: longTimeout)

    package static let bootFile = Call<Piece, [UInt8]>("compute.boot-file", timeout: longTimeout)
    /// The id of the `Signal` for a command that has ended.
    package static let commandEnded = Call<String, Nothing>("compute.command-ended")
    package static let markDown = Call<Nothing, Nothing>("compute.mark-down")
    package static let refreshAddresses = Call<Nothing, Nothing>("compute.addresses", timeout: longTimeout)
    package static let metadata = Call<MetadataRequest, MetadataResponse>("compute.metadata", timeout: guestTimeout)
    package static let metadataCopies = Call<[String: String], CopyChanges<DocumentsCopy>>(
        "compute.copies", timeout: longTimeout)

    package static let report = Call<HostReport, HostPlan>("network.report")
    package static let balancers = Call<BalancerReport, BalancerAssignments>("network.balancers")
    package static let identify = Call<MetadataSource, PortIdentity?>("network.identify", timeout: guestTimeout)
    package static let resolve = Call<Query, NameLookup>("network.resolve", timeout: guestTimeout)
    package static let networkCopies = Call<[String: String], CopyChanges<NetworkCopy>>(
        "network.copies", timeout: longTimeout)
    package static let ensurePublic = Call<PublicNetwork, Nothing>("network.ensure-public", timeout: longTimeout)
    /// `server` is the port, and `detail` the host to bind it to.
    package static let bind = Call<Subject, BoundPort>("network.bind", timeout: longTimeout)

    package static let sample = Call<Sample, Nothing>("metering.sample", timeout: longTimeout)
}
