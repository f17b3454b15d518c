package import JSON

/// The subject of `compute.instance.*`.
package struct ServerEvent: EventPart {
    /// The name of the flavor.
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
    package let metadata: JSONValue?
}
