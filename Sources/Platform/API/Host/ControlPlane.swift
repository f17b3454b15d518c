package import Hypervisor
import PlatformKit

/// All that the agent of one host may ask of the compute service. The agent has no other access to the cloud. Calls block.
package protocol ControlPlane: Sendable {
    /// Records what the host offers, and that it is up.
    func register(_ resources: HostResources) throws
    /// Returns false if the host has to register again.
    func heartbeat(_ load: HostLoad) throws -> Bool

    /// The servers that are on this host, or are moving to or from it.
    ///
    /// - Parameter mustBeCurrent: otherwise they may lack the changes of the last moments.
    func summaries(mustBeCurrent: Bool) throws -> [GuestSummary]
    /// `nil` if there is no such server, or the operation has ended: a command can arrive after it has given up.
    func assignment(of server: String, for operation: String?) throws -> GuestAssignment?
    /// What to boot. Throws `Fault.cancelled` if the assignment is out of date.
    func specification(of assignment: GuestAssignment) throws -> GuestSpecification
    /// Records what a guest is doing, unless the assignment is out of date.
    func report(_ power: ServerPower, of assignment: GuestAssignment) throws
    /// Records that the guest of an unconfirmed server is on this host, and whether it has that server's devices.
    func confirm(_ assignment: GuestAssignment, isRunning: Bool, hasSameDevices: Bool) throws

    /// In bytes.
    func size(ofVolume id: String) throws -> Int
    /// Where the server's live migration leads.
    func migrationTarget(of server: String) throws -> MigrationTarget
    /// Switches the server's ports to the host that its guest has just reached.
    func activatePorts(of server: String, on host: String) throws
    /// Makes ready to copy the server's disks for the operation with this input. The returned work does it.
    func prepareCopy(of server: String, input: String) throws -> @Sendable () throws -> Void
}

/// A compute host, as it names itself to the services.
package struct HostIdentity: StoredValue {
    package let name, nodeID: String
    /// Where other nodes reach it.
    package let address: String

    package init(name: String, nodeID: String, address: String) {
        self.name = name
        self.nodeID = nodeID
        self.address = address
    }
}

/// Enough of a server to see whether its guest needs a closer look.
package struct GuestSummary: StoredValue {
    package let id: String
    /// False on the other host of a move.
    package var isHere = false
    /// A server with an operation is left to it.
    package var hasOperation = false
    package var isBeingEvacuated = false
    package var isUnconfirmed = false
    /// False if its owner has opted out of restarts on other hosts.
    package var restartsElsewhere = true
    package var state = ServerState.building
    package var power = ServerPower.unknown
    package var portIDs: [String] = []
    /// Those that a running guest must have.
    package var volumeIDs: [String] = []
    /// Release 1.0 sends none.
    package var startOrder: StartOrder?

    package init(id: String) { self.id = id }
}

/// A server's place among those of its project that a host starts together, as it does after a reboot.
package struct StartOrder: StoredValue {
    /// For a database, its owner.
    package let project: String
    /// The lowest starts first.
    package let rank: Int
    /// For so long after its start, those of higher ranks wait.
    package let delaySeconds: Int

    package init(project: String, rank: Int, delaySeconds: Int) {
        self.project = project
        self.rank = rank
        self.delaySeconds = delaySeconds
    }
}

/// What a server's guest should be.
package struct GuestAssignment: Sendable, Codable {
    /// Whether the server belongs on the agent's host.
    package enum Place: String, Sendable, Codable {
        case here, elsewhere
        /// An operation is working on it here, or moving it to or from here.
        case busy
        /// Its row is from a backup, and may be wrong about the guest.
        case unconfirmed
    }

    package let id: String
    /// Grows with every change to the server.
    package let generation: Int64
    /// The one that it was read for. It is then valid for as long as that runs, whatever its generation.
    package let operation: String?
    package var place = Place.elsewhere
    package var state = ServerState.building
    /// As last recorded.
    package var power = ServerPower.unknown
    /// All of them, also those that are being attached or detached.
    package var disks: [GuestDisk] = []
    package var interfaces: [GuestInterface] = []
    /// The ids of the volumes and ports that the guest should have now.
    package var plugged: [String] = []
    /// For the guest to shut down by itself.
    package var shutdownSeconds = 0
    package var adminUser = ""
    /// Whether its disks may only be copied while its file systems are frozen.
    package var requiresFreeze = false

    package init(id: String, generation: Int64, operation: String?) {
        self.id = id
        self.generation = generation
        self.operation = operation
    }
}

/// The destination of a live migration.
package struct MigrationTarget: StoredValue {
    package let host, address: String
    /// False once it is being cancelled.
    package let isWanted: Bool

    package init(host: String, address: String, isWanted: Bool) {
        self.host = host
        self.address = address
        self.isWanted = isWanted
    }
}
