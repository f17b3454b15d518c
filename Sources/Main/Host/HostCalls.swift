import Addressing
import HAProxy
import HostNetwork
import Hypervisor
import PlatformKit
import ServiceAPI
import VolumeExport

/// All that a host asks of the OpenStack services, whether they run in its own process or on a control node.
enum HostCalls {
    /// A request with the host that makes it.
    struct From<Value: Codable & Sendable>: Codable, Sendable {
        let host: HostIdentity
        let value: Value
    }

    typealias Call<Request: Codable & Sendable, Response: Codable & Sendable> = NodeCall<From<Request>, Response>

    /// A server, with the id or input of an operation, or the name of a host.
    struct Subject: Codable, Sendable {
        let server: String
        var detail: String?
    }

    /// What a host has found of a guest.
    struct Observation: Codable, Sendable {
        let assignment: GuestAssignment
        var power: ServerPower?
        var isRunning = false, hasSameDevices = false
    }

    struct Piece: Codable, Sendable {
        let image: String
        let offset: Int
    }

    struct Query: Codable, Sendable {
        let name, network: String
        let guest: IPAddress
    }

    struct Sample: Codable, Sendable {
        let server: String
        let statistics: GuestStatistics
    }

    struct BoundPort: Codable, Sendable {
        let id, mac: String
        let mtu: Int
    }

    /// A guest waits for these, and the host has a copy to fall back on.
    private static let guestTimeout = Duration.seconds(2)
    private static let longTimeout = Duration.seconds(45)

    // These have the meaning of the methods of `ControlPlane`.
    static let register = Call<HostResources, Nothing>("compute.register", timeout: longTimeout)
    static let heartbeat = Call<HostLoad, Bool>("compute.heartbeat", timeout: .seconds(4))
    static let summaries = Call<Bool, [GuestSummary]>("compute.summaries")
    static let assignment = Call<Subject, GuestAssignment?>("compute.assignment", timeout: longTimeout)
    static let specification = Call<GuestAssignment, GuestSpecification>("compute.specification", timeout: longTimeout)
    static let observe = Call<Observation, Nothing>("compute.observe", timeout: longTimeout)
    static let volumeSize = Call<String, Int>("compute.volume-size", timeout: longTimeout)
    static let migrationTarget = Call<String, MigrationTarget>("compute.migration-target", timeout: longTimeout)
    static let activatePorts = Call<Subject, Nothing>("compute.activate-ports")
    static let prepareCopy = Call<Subject, Nothing>("compute.prepare-copy", timeout: longTimeout)
    static let copyDisks = Call<Subject, Nothing>("compute.copy-disks", timeout: longTimeout)

    static let bootFile = Call<Piece, [UInt8]>("compute.boot-file", timeout: longTimeout)
    /// The id of the `Signal` for a command that has ended.
    static let commandEnded = Call<String, Nothing>("compute.command-ended")
    static let markDown = Call<Nothing, Nothing>("compute.mark-down")
    static let refreshAddresses = Call<Nothing, Nothing>("compute.addresses", timeout: longTimeout)
    static let metadata = Call<MetadataRequest, MetadataResponse>("compute.metadata", timeout: guestTimeout)
    static let metadataCopies = Call<[String: String], CopyChanges<DocumentsCopy>>(
        "compute.copies", timeout: longTimeout)

    static let report = Call<HostReport, HostPlan>("network.report")
    static let balancers = Call<BalancerReport, BalancerAssignments>("network.balancers")
    static let identify = Call<MetadataSource, PortIdentity?>("network.identify", timeout: guestTimeout)
    static let resolve = Call<Query, NameLookup>("network.resolve", timeout: guestTimeout)
    static let networkCopies = Call<[String: String], CopyChanges<NetworkCopy>>("network.copies", timeout: longTimeout)
    static let ensurePublic = Call<PublicNetwork, Nothing>("network.ensure-public", timeout: longTimeout)
    /// `server` is the port, and `detail` the host to bind it to.
    static let bind = Call<Subject, BoundPort>("network.bind", timeout: longTimeout)

    static let export = Call<ExportRequest, ExportResponse>("volume.export", timeout: .seconds(20))
    static let sample = Call<Sample, Nothing>("metering.sample", timeout: longTimeout)
}
