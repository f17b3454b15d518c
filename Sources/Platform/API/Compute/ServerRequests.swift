import JSON
package import PlatformKit

/// The whole body of `POST /servers`.
package struct CreateServerBody: Document {
    @Field package var server: CreateServerRequest
    @Field(.inline) package var scheduling = ServerScheduling()

    package init() {}

    package init(_ server: CreateServerRequest, in group: ServerGroupID? = nil) {
        self.server = server
        if let group { scheduling.hints = SchedulerHints { $0.group = .first(group) } }
    }
}

/// The same for a server from a snapshot or a backup, which supplies what the request leaves out.
package struct RestoreServerBody: Document {
    @Field("server") private var given: Update<CreateServerRequest>
    @Field(.inline) package var scheduling = ServerScheduling()
    /// The new server's project. Defaults to the one that owns the snapshot or backup.
    @Field([.omitsNil, .emptyIsNil]) package var projectID: String?
    /// The devices, or `all`, that get a copy although their volume still exists.
    @Field([.omitsNil, .maxCount(64)]) package var copyVolumes: [String]?

    package init() {}

    package var server: CreateServerRequest {
        get { given.fields }
        set { given.fields = newValue }
    }

    /// For use once `server` has its name and flavor.
    package var completed: CreateServerBody {
        var body = CreateServerBody(server)
        body.scheduling = scheduling
        return body
    }
}

/// The members of the body beside `server`.
package struct ServerScheduling: Document {
    @Field("os:scheduler_hints") package var hints: SchedulerHints?
    @Field("OS-SCH-HNT:scheduler_hints") package var extensionHints: SchedulerHints?
    /// Includes `scheduler_hints` without a prefix, as in Nova.
    @Field(.others) private var ignored: [String: Ignored] = [:]

    package init() {}
}

/// Where a server is to be placed. Each hint is one id or a list.
package struct SchedulerHints: Document {
    @Field(.hint(max: 1)) package var group: Either<ServerGroupID, [ServerGroupID]>?
    @Field(.hint(max: ServerLimits.maxHints)) package var sameHost: Either<ServerID, [ServerID]>?
    @Field(.hint(max: ServerLimits.maxHints)) package var differentHost: Either<ServerID, [ServerID]>?

    package init() {}
}

extension Either where Second == [First] {
    /// The list, or the one value as a list.
    package var all: [First] {
        switch self {
        case .first(let value): [value]
        case .second(let values): values
        }
    }
}

extension FieldOption {
    fileprivate static func hint(max: Int) -> Self {
        let asList = convert(Either<String, [String]>.self) { .second($0.all) }
        return [.notNull, asList, .maxCount(max), .each([.uuid, .lowercased])]
    }
}

/// A new server. The members of `settings` and `guest` can be used as its own.
@dynamicMemberLookup
package struct CreateServerRequest: Document {
    /// An existing port, or the network of a new one.
    package struct Network: Document {
        package var uuid: NetworkID?
        package var port: PortID?
        @Field(.computeAddress()) package var fixedIP: String?
        @Field([.since(32), .serverTag]) package var tag: String?

        package init() {}
        package init(uuid: NetworkID) { self.uuid = uuid }
        package init(port: PortID) { self.port = port }
    }

    /// Takes the place of the list of networks, from 2.37 on.
    package enum NetworkChoice: String, FieldChoice {
        case auto
        case unconnected = "none"
    }

    package static let envelope: Envelope = "server"

    @Field(.printableName) package var name: String
    /// An id, or a URL that ends with one.
    @Field(["flavorRef", .textOrNumber]) package var flavorRef: String
    @Field(["imageRef", .emptyIsNil]) package var imageRef: ImageID?
    @Field(.blockDeviceMappings) package var blockDeviceMapping: [BlockDeviceMapping]?
    @Field(.blockDeviceMappings) package var blockDeviceMappingV2: [BlockDeviceMapping]?
    @Field([.required(since: 37), .during(37...Coding.latest, .notNull), .maxCount(ServerLimits.maxInterfaces)])
    package var networks: Either<[Network], NetworkChoice>?
    @Field(.maxCount(ServerLimits.maxSecurityGroups)) package var securityGroups: [GroupName]?
    /// An administrator may append `:HOST`.
    package var availabilityZone: String?
    @Field(.since(74)) package var host: String?
    @Field(.since(74)) package var hypervisorHostname: String?
    @Field(.int32(min: 1)) package var minCount: Int?
    @Field(.int32(min: 1)) package var maxCount: Int?
    package var returnReservationID: Bool?
    @Field package var configDrive: Bool?
    @Field package var keyName: String?
    @Field(.serverUserData) package var userData: String?
    @Field([.since(52), .serverTags]) package var tags: [String]?
    /// Not in Nova.
    @Field("ringfort:hardware") package var hardware: ServerHardwareRequest?
    @Field(.inline) package var settings = ServerSettings()
    @Field(.inline) package var guest = GuestSettings()

    package init() {}

    package subscript<Value>(dynamicMember member: WritableKeyPath<ServerSettings, Value>) -> Value {
        get { settings[keyPath: member] }
        set { settings[keyPath: member] = newValue }
    }

    package subscript<Value>(dynamicMember member: WritableKeyPath<GuestSettings, Value>) -> Value {
        get { guest[keyPath: member] }
        set { guest[keyPath: member] = newValue }
    }

    /// How many servers to create.
    package var counts: ClosedRange<Int> { (minCount ?? 1)...max(minCount ?? 1, maxCount ?? 1) }

    /// In whichever syntax the request uses.
    package var mappings: [BlockDeviceMapping] { (blockDeviceMappingV2 ?? []) + (blockDeviceMapping ?? []) }

    package func validate(_ coding: Coding) throws {
        if let minCount, let maxCount, minCount > maxCount { throw InvalidField("max_count is below min_count.") }
        if counts.upperBound > 1, settings.hostname != nil {
            throw Fault.invalid("Several servers cannot share a hostname.")
        }
        if blockDeviceMapping?.isEmpty == false, blockDeviceMappingV2?.isEmpty == false {
            throw Fault.invalid("Using different block_device_mapping syntaxes is not allowed in the same request.")
        }
        if coding.minor < 37, networks?.second != nil { throw InvalidField("Before 2.37, networks must be a list.") }
    }
}

/// `PUT /servers/{id}`.
package struct UpdateServerRequest: Document {
    package static let envelope: Envelope = "server"

    @Field(.printableName) package var name: String?
    @Field(.inline) package var settings = ServerSettings()

    package init() {}
}

/// What creating, updating and rebuilding a server can all set.
package struct ServerSettings: Document {
    @Field([.since(90), .serverHostname]) package var hostname: String?
    /// Null clears it.
    @Field([.since(19), .text, .sendsNull]) package var description: String?
    @Field(["accessIPv4", .computeAddress(version: 4)]) package var accessV4: String?
    @Field(["accessIPv6", .computeAddress(version: 6)]) package var accessV6: String?
    @Field("OS-DCF:diskConfig") package var diskConfig: ServerDiskConfig?

    package init() {}
}

/// What creating and rebuilding a server can both set for its guest.
package struct GuestSettings: Document {
    @Field(["adminPass", .text]) package var adminPass: String?
    @Field(.serverMetadata) package var metadata: [String: String]?
    @Field([.until(56), .only([], "File injection is not supported. Use user_data.")])
    private var personality: [Ignored]?
    @Field([.since(63), .only([], "Image signatures are not supported.")])
    private var trustedImageCertificates: [String]?

    package init() {}
}

/// One disk that a request or an image asks for, in either of Nova's syntaxes.
package struct BlockDeviceMapping: Document {
    package enum Source: String, FieldChoice {
        case volume, image, snapshot
        case empty = "blank"
    }

    package enum Destination: String, FieldChoice { case volume, local }

    package var sourceType: Source?
    package var destinationType: Destination?
    /// Of the kind that `sourceType` names.
    package var uuid: String?
    package var volumeID: VolumeID?
    package var snapshotID: SnapshotID?
    package var imageID: ImageID?
    package var deviceName, deviceType, diskBus, guestFormat: String?
    @Field(.since(67)) package var volumeType: String?
    @Field([.since(32), .serverTag]) package var tag: String?
    package var bootIndex, volumeSize: Int?
    package var deleteOnTermination, noDevice: Bool?

    package init() {}

    /// A new root volume of `size` GiB, which is deleted with the server.
    package init(rootFrom image: ImageID, size: Int) {
        sourceType = .image
        destinationType = .volume
        uuid = image.text
        bootIndex = 0
        volumeSize = size
        deleteOnTermination = true
    }

    /// An existing volume, which outlives the server.
    package init(volume: VolumeID) {
        sourceType = .volume
        destinationType = .volume
        uuid = volume.text
    }
}
