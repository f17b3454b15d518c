package import Hypervisor
package import PlatformKit

/// A server in detail. The members of its two parts can be read as its own.
@dynamicMemberLookup
package struct ServerView: Document {
    package static let envelope: Envelope = "server"

    @Field(.inline) package var basics = Basics()
    @Field(.inline) package var extensions = Extensions()
    @Field(["OS-EXT-SRV-ATTR:user_data", .since(3), .adminView]) package var userData: String?

    package init() {}

    package subscript<Value>(dynamicMember member: KeyPath<Basics, Value>) -> Value { basics[keyPath: member] }
    package subscript<Value>(dynamicMember member: KeyPath<Extensions, Value>) -> Value { extensions[keyPath: member] }

    /// What its local root disk was made from.
    package var imageID: ImageID? { basics.image.first?.id }
    /// Whether an operation is at work on it.
    package var isBusy: Bool { extensions.task != nil || extensions.state == .building }
    package var bootsFromVolume: Bool { imageID == nil }
    /// Why its guest does not work, or may not, although its status says so.
    package var condition: GuestCondition? { basics.fault?.details.flatMap(GuestCondition.init(rawValue:)) }

    /// Uses only members that Nova has. The status stays, or clients such as OpenTofu would replace the server.
    package mutating func show(_ condition: GuestCondition, since time: Moment) {
        var fault = Failure()
        fault.code = 503
        fault.message = condition.message
        fault.details = condition.rawValue
        fault.created = time
        basics.fault = fault
        extensions.power =
            switch condition {
            case .outOfSpace: .paused
            case .panicked, .crashed: .crashed
            case .queued: .shutDown
            case .unresponsive, .hypervisorUnavailable, .hostUnreachable: .unknown
            }
    }
}

extension ServerView {
    /// What every response with a whole server has.
    package struct Basics: Document {
        package static let envelope: Envelope = "server"

        @Field package var id: ServerID
        package var name = ""
        package var links: [LinkView] = []
        /// What users see, such as `VERIFY_RESIZE`. It follows from `state` and `task`.
        package var status = ""
        @Field("tenant_id") package var projectID = ""
        package var userID = ""
        package var metadata: [String: String] = [:]
        @Field("hostId") package var hostID = ""
        /// An empty string without a local root disk.
        package var image = Either<Image, String>.second("")
        @Field(["flavor", .until(46)]) package var flavorLink = FlavorLink()
        @Field(.since(47)) package var flavor = Flavor()
        @Field(.time(.secondsWithZone)) package var created = Moment(0)
        @Field(.time(.secondsWithZone)) package var updated = Moment(0)
        package var addresses = AddressList()
        @Field("accessIPv4") package var accessV4 = ""
        @Field("accessIPv6") package var accessV6 = ""
        @Field("OS-DCF:diskConfig") package var diskConfig = ServerDiskConfig.manual
        @Field(.omitsNil) package var progress: Int?
        @Field(.omitsNil) package var fault: Failure?
        @Field(.since(9)) package var locked = false
        @Field(.since(19)) package var description: String?
        @Field(.since(26)) package var tags: [String] = []
        @Field(.since(63)) package var trustedImageCertificates: Null
        @Field(.since(73)) package var lockedReason: String?
        /// Lists leave them out.
        @Field([.since(71), .omitsNil]) package var serverGroups: [ServerGroupID]?

        package init() {}
    }

    /// What the responses to an update and a rebuild lack before 2.75.
    package struct Extensions: Document {
        package var keyName: String?
        /// `True` or empty.
        package var configDrive = ""
        @Field("OS-EXT-AZ:availability_zone") package var zone = ""
        @Field("OS-EXT-STS:vm_state") package var state: ServerState
        @Field("OS-EXT-STS:task_state") package var task: ServerTask?
        @Field("OS-EXT-STS:power_state") package var power: ServerPower
        @Field("OS-SRV-USG:launched_at") package var launchedAt: Moment?
        @Field("OS-SRV-USG:terminated_at") package var terminatedAt: Moment?
        @Field(.omitsNil) package var securityGroups: [GroupName]?
        @Field("os-extended-volumes:volumes_attached") package var volumes: [Volume] = []
        @Field(.since(96)) package var pinnedAvailabilityZone: String?
        @Field(["OS-EXT-SRV-ATTR:hostname", .since(3), .visible { $0.isAdmin || $0.minor >= 90 }])
        package var hostname: String?
        @Field(["OS-EXT-SRV-ATTR:host", .adminView]) package var host: String?
        @Field(["OS-EXT-SRV-ATTR:hypervisor_hostname", .adminView]) package var hypervisorHostname: String?
        @Field(["OS-EXT-SRV-ATTR:instance_name", .adminView]) package var instanceName: String?
        @Field(["OS-EXT-SRV-ATTR:reservation_id", .since(3), .adminView]) package var reservationID: String?
        @Field(["OS-EXT-SRV-ATTR:launch_index", .since(3), .adminView]) package var launchIndex: Int?
        @Field(["OS-EXT-SRV-ATTR:kernel_id", .since(3), .adminView]) package var kernelID: ImageID?
        @Field(["OS-EXT-SRV-ATTR:ramdisk_id", .since(3), .adminView]) package var ramdiskID: ImageID?
        @Field(["OS-EXT-SRV-ATTR:root_device_name", .since(3), .adminView]) package var rootDeviceName: String?
        @Field([.since(16), .adminView]) package var hostStatus: String?

        package init() {}
    }

    /// Why it is in `ERROR`, or its `condition`.
    package struct Failure: Document {
        package var code = 500
        package var message = ""
        /// The name of a condition.
        @Field(.omitsNil) package var details: String?
        @Field(.time(.secondsWithZone)) package var created = Moment(0)

        package init() {}
    }

    /// One of the user's volumes that it has, or is about to get.
    package struct Volume: Document {
        @Field package var id: VolumeID
        @Field(.since(3)) package var deleteOnTermination = false

        package init() {}
    }

    /// Its size, as the flavor was when the server got it. `ram` and `swap` are in MiB, and the other disks in GiB.
    package struct Flavor: Document, Equatable {
        package var vcpus = 0
        package var ram = 0
        package var disk = 0
        package var ephemeral = 0
        package var swap = 0
        package var originalName = ""
        package var extraSpecs: [String: String] = [:]

        package init() {}
    }

    /// Its flavor, which may have been deleted.
    package struct FlavorLink: Document {
        package var id = FlavorID.blank
        package var links: [LinkView] = []

        package init() {}
    }

    /// What its local root disk was made from.
    package struct Image: Document {
        @Field package var id: ImageID
        package var links: [LinkView] = []

        package init() {}
    }
}

/// A server in `GET /servers`.
package struct ServerSummary: Document {
    package static let envelope: Envelope = "server"

    @Field package var id: ServerID
    package var name = ""
    package var links: [LinkView] = []

    package init() {}
}

/// A server whose building has begun.
package struct CreatedServerView: Document {
    package static let envelope: Envelope = "server"

    @Field package var id: ServerID
    package var links: [LinkView] = []
    @Field("adminPass") package var adminPass = ""
    @Field("OS-DCF:diskConfig") package var diskConfig = ServerDiskConfig.manual
    package var securityGroups: [GroupName] = []
    /// Only for a server from a snapshot or a backup.
    @Field(.omitsNil) package var restore: ServerRestoreView?

    package init() {}
}

/// One of a server's security groups. A request may give its id instead.
package struct GroupName: Document {
    @Field package var name: String

    package init() {}
    package init(name: String) { self.name = name }
}
