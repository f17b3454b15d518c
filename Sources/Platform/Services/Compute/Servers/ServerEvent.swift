import Hypervisor
import PlatformKit
import ServiceAPI

/// The payload of `compute.instance.*`.
struct ServerEvent: Document {
    var instanceID = ServerID.blank
    var tenantID = ""
    var userID = ""
    var displayName = ""
    var hostname = ""
    var host, node: String?
    var state = ServerState.building
    /// The task, or empty.
    var stateDescription = ""
    var metadata: [String: String] = [:]
    var imageRefURL: ImageID?
    var message: String?
    /// A `GuestCondition`. Nova does not send it.
    @Field(.omitsNil) var condition: String?
    /// The name of the flavor.
    var instanceType = ""
    var instanceFlavorID = FlavorID.blank
    var vcpus = 0
    var memoryMB = 0
    var rootGB = 0
    var ephemeralGB = 0
    var diskGB = 0
    var createdAt, launchedAt, deletedAt: Moment?
    /// The disks that the server really has, apart from its users' volumes. Nova does not send it.
    var localDiskGB = 0
}

extension ServerEvent {
    init(_ server: Server) {
        self.init()
        instanceID = server.id
        tenantID = server.projectID
        userID = server.userID
        displayName = server.name
        hostname = server.hostname
        host = server.host
        node = server.host
        state = server.vmState
        stateDescription = server.taskState?.rawValue ?? ""
        metadata = server.metadata
        imageRefURL = server.imageID
        message = server.condition?.message ?? server.fault.map(HostDetail.removed)
        condition = server.condition?.rawValue
        instanceType = server.flavor.name
        instanceFlavorID = server.flavorID
        vcpus = server.flavor.vcpus
        memoryMB = server.flavor.ram
        rootGB = server.flavor.disk
        ephemeralGB = server.flavor.ephemeral
        diskGB = rootGB + ephemeralGB
        createdAt = Moment(server.createdAt)
        launchedAt = server.launchedAt.map { Moment($0) }
        deletedAt = server.deletedAt.map { Moment($0) }
        let local = server.disks.filter { $0.isLocal && [.root, .ephemeral, .swap].contains($0.role) }
        localDiskGB = local.filter { $0.state == .attached }.reduce(0) { $0 + $1.size }
    }
}
