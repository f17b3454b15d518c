package import PlatformKit

/// The query of one of the block storage service's lists.
///
/// Every value of every filter must match. A text filter with a `.column` selects by substring as `name~`.
package protocol VolumeListQuery: Query {
    var list: VolumeListOptions { get }
}

/// The parameters that all of these lists have.
package struct VolumeListOptions: Query {
    @Field(.inline) package var page: PageQuery
    @Field(.inline) package var order: SortQuery
    @Field(.range(0...Int(Int32.max))) package var offset = 0
    @Field(.volumeFlag) package var allTenants = false
    @Field([.since(45), .volumeFlag]) package var withCount = false
    @Field(["with_count", .until(44)]) private var earlyCount: Ignored
    /// The filters whose names end in `~`, and unknown ones.
    @Field(.others) package var substrings: [String: [String]] = [:]

    package init() {}
}

/// Selects volumes.
package struct VolumeQuery: VolumeListQuery {
    @Field(.inline) package var list: VolumeListOptions
    @Field(.column("name")) package var name: [String] = []
    @Field(.column("name")) package var displayName: [String] = []
    @Field(.column("description")) package var description: [String] = []
    @Field(.column("status")) package var status: [String] = []
    @Field(.column("size")) package var size: [Int] = []
    @Field(.column("bootable")) package var bootable: [Bool] = []
    @Field(.column("project_id")) package var projectID: [String] = []
    @Field(.column("user_id")) package var userID: [String] = []
    @Field(.column("type_id")) package var volumeTypeID: [VolumeTypeID] = []
    @Field(.column("snapshot_id")) package var snapshotID: [SnapshotID] = []
    @Field(.column("source_volid")) package var sourceVolid: [VolumeID] = []
    @Field(.column("migration_status")) package var migrationStatus: [String] = []
    @Field(.column("zone")) package var availabilityZone: [String] = []
    @Field(.column("1")) package var consumesQuota: [Bool] = []
    /// Dictionaries, as JSON or as Python prints them.
    package var metadata: [String] = []
    package var glanceMetadata: [String] = []
    /// Comparisons such as `gt:2030-01-01T00:00:00`, separated by commas.
    package var createdAt: [String] = []
    package var updatedAt: [String] = []
    package var groupID: [String] = []

    package init() {}
}

/// Selects backups of volumes.
package struct VolumeBackupQuery: VolumeListQuery {
    @Field(.inline) package var list: VolumeListOptions
    @Field(.column("name")) package var name: [String] = []
    @Field(.column("status")) package var status: [String] = []
    @Field(.column("volume_id")) package var volumeID: [VolumeID] = []
    @Field(.column("project_id")) package var projectID: [String] = []

    package init() {}
}

/// Selects volume types. Unless `isPublic` says otherwise, the private ones are among them.
package struct VolumeTypeQuery: VolumeListQuery {
    @Field(.inline) package var list: VolumeListOptions
    @Field(.column("name")) package var name: [String] = []
    @Field([.column("is_public"), .withoutNone]) package var isPublic: [Bool] = []
    package var extraSpecs: [String] = []

    package init() {}
}

/// Selects messages.
package struct VolumeMessageQuery: VolumeListQuery {
    @Field(.inline) package var list: VolumeListOptions
    @Field(.column("request_id")) package var requestID: [String] = []
    @Field(.column("event_id")) package var eventID: [String] = []
    @Field(.column("resource_type")) package var resourceType: [String] = []
    @Field(.column("resource_uuid")) package var resourceUUID: [String] = []
    @Field(.column("project_id")) package var projectID: [String] = []
    package var messageLevel: [String] = []

    package init() {}
}

/// Selects restore points.
package struct RestorePointQuery: VolumeListQuery {
    @Field(.inline) package var list: VolumeListOptions
    @Field(.column("name")) package var name: [String] = []
    @Field(.column("kind")) package var kind: [RestorePointKind] = []
    @Field(.column("server_id")) package var serverID: [ServerID] = []
    @Field(.column("server_name")) package var serverName: [String] = []
    @Field(.column("status")) package var status: [String] = []
    @Field(.column("is_temporary")) package var isTemporary: [Bool] = []

    package init() {}
}

/// How a volume is deleted.
package struct DeleteVolumeQuery: Query {
    @Field([.since(23), .volumeFlag]) package var force = false
    @Field(.volumeFlag) package var cascade = false

    package init() {}
}

extension FieldOption {
    /// Python's clients send `None` for no filter.
    fileprivate static let withoutNone = convert([String].self) { $0.filter { $0.lowercased() != "none" } }
}
