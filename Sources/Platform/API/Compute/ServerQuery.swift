package import PlatformKit

/// `GET /servers` and `GET /servers/detail`. As in Nova, a filter that the caller may not use is ignored.
package struct ServerQuery: Query {
    package static let unknownMembers: UnknownMembers? = .refusedSince(75)

    private static let statuses = """
        ACTIVE BUILD DELETED ERROR HARD_REBOOT MIGRATING PASSWORD PAUSED REBOOT REBUILD RESCUE RESIZE REVERT_RESIZE \
        SHELVED SHELVED_OFFLOADED SHUTOFF SOFT_DELETED SUSPENDED VERIFY_RESIZE
        """.split(separator: " ").map(String.init)

    @Field(.inline) package var page = PageQuery()
    @Field(.inline) package var order = SortQuery()
    @Field(.inline) package var changes = ServerChangesQuery()
    @Field(.computeFlag) package var allTenants = false
    /// Only with `allTenants`.
    @Field(["tenant_id", .alias("project_id")]) package var projectID: String?
    /// Any of them.
    package var status: [String] = []
    @Field(.column("flavor_id")) package var flavor: FlavorID?
    @Field(.column("image_id")) package var image: ImageID?
    @Field(.column("image_id")) package var imageRef: ImageID?
    @Field(.column("reservation_id")) package var reservationID: String?
    @Field([.since(73), .computeFlag]) package var locked: Bool?
    @Field([.column("hostname"), .ignored(unless: { $0.isAdmin || $0.minor >= 90 })]) package var hostname: String?
    private var softDeleted = Ignored()

    /// Regular expressions. Of these and the tags the last value counts, which also bounds the patterns to compile.
    package var name, displayName, ip, ip6: [String]?
    /// Separated by commas.
    @Field(.since(26)) package var tags: [String]?
    @Field(["tags-any", .since(26)]) package var tagsAny: [String]?
    @Field(["not-tags", .since(26)]) package var notTags: [String]?
    @Field(["not-tags-any", .since(26)]) package var notTagsAny: [String]?

    @Field([.inline, .ignored(unless: { $0.isAdmin || $0.minor >= 83 })]) package var extended = ExtendedFilters()
    @Field([.inline, .ignored(unless: { $0.isAdmin })]) package var admin = AdminFilters()

    package init() {}

    package mutating func validate(_ coding: Coding) throws {
        if coding.minor >= 75, order.$sort.isGiven { throw InvalidField(.unknown(["sort"])) }
        status = status.map { $0.uppercased() }
        guard coding.minor < 38 || status.isEmpty || status.contains(where: Self.statuses.contains) else {
            throw Fault.invalid("Invalid status value")
        }
    }

    /// For administrators, and for everybody from 2.83 on.
    package struct ExtendedFilters: Query {
        @Field(.column("user_id")) package var userID: String?
        @Field(.column("key_name")) package var keyName: String?
        @Field(.column("vm_state")) package var vmState: String?
        @Field(.column("task_state")) package var taskState: String?
        @Field([.column("power_state"), .atLeast(0)]) package var powerState: Int?
        @Field([.column("has_config_drive"), .computeFlag]) package var configDrive: Bool?
        @Field(.atLeast(0)) package var progress: Int?
        package var createdAt, launchedAt, terminatedAt: Moment?
        /// The last value counts.
        package var availabilityZone: [String]?

        package init() {}
    }

    /// For administrators.
    package struct AdminFilters: Query {
        @Field(.column("host")) package var host: String?
        @Field(.column("host")) package var node: String?
        @Field(.column("id")) package var uuid: ServerID?
        @Field(["access_ip_v4", .column("access_v4")]) package var accessV4: String?
        @Field(["access_ip_v6", .column("access_v6")]) package var accessV6: String?
        @Field(.column("description")) package var description: String?
        @Field(.column("locked_by")) package var lockedBy: String?
        @Field([.column("launch_index"), .atLeast(0)]) package var launchIndex: Int?
        /// What is no boolean counts as false.
        package var deleted: Either<Bool, String>?

        package init() {}
    }
}

/// Selects servers, their actions or their migrations by the time of the last change.
package struct ServerChangesQuery: Query {
    @Field("changes-since") package var since: Moment?
    @Field(["changes-before", .since(66)]) package var before: Moment?

    package init() {}

    package func validate(_ coding: Coding) throws {
        if let since, let before, since > before { throw Fault.invalid("changes-since is after changes-before.") }
    }
}
