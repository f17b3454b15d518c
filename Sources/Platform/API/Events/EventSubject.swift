package import JSON
import PlatformKit

/// What metering reads about the resource of any event. Each kind and each release sends only some of it.
package struct EventSubject: EventPart {
    @Lenient var tenantID: String?
    @Lenient var projectID: String?
    @Lenient var owner: String?
    @Lenient package var userID: String?
    /// Compute and databases say `state`, and the others `status`.
    @Lenient package var state: String?
    @Lenient package var status: String?

    // MARK: Storage

    /// In bytes for an image, and otherwise in GiB.
    @Lenient package var size: Int?
    /// Of a snapshot or a database, in GiB.
    @Lenient package var volumeSize: Int?
    /// The id of a volume's type.
    @Lenient package var volumeType: String?
    /// Of a restore point: `snapshot` or `backup`.
    @Lenient package var kind: String?

    // MARK: Servers

    /// The name of the flavor, also of a database.
    @Lenient package var instanceType: String?
    @Lenient package var instanceFlavorID: String?
    @Lenient package var imageRefURL: String?
    /// Empty until the server has run for the first time.
    @Lenient package var launchedAt: String?
    @Lenient package var vcpus: Double?
    @Lenient package var memoryMB: Double?
    @Lenient package var rootGB: Double?
    @Lenient package var ephemeralGB: Double?
    /// The flavor's root and ephemeral disks together.
    @Lenient package var diskGB: Int?
    /// The disks that the server really has, apart from its users' volumes. Nova does not send it.
    @Lenient package var localDiskGB: Int?
    /// As its user has set it.
    package var metadata = JSONValue.null

    package init() {}

    /// The project that owns the resource.
    package var project: String? { tenantID ?? projectID ?? owner }

    /// What an image occupies in the store.
    package var imageBytes: Int { ImageUsage.storedBytes(status: status, size: size) }
}
