import PlatformKit
import ServiceAPI

/// `os-quota-class-sets`.
enum ClassQuotaScope: ComputeQuotaScope {
    static let envelope: Envelope = "quota_class_set"
    static let lastWithNetworks = 49
}

typealias ProjectQuotas = ComputeQuotaSet<ProjectQuotaScope, Int>
typealias ClassQuotas = ComputeQuotaSet<ClassQuotaScope, Int>

/// Chooses the quotas of one user in the project.
struct QuotaUserQuery: Query {
    static let unknownMembers: UnknownMembers? = .refusedSince(75)

    @Field([.emptyIsNil, .printableName]) var userID: String?
}

/// One quota with its usage.
struct QuotaDetailView: Document {
    var limit = 0
    var inUse = 0
    var reserved = 0
}

/// `GET /limits`.
struct LimitsQuery: Query {
    static let unknownMembers: UnknownMembers? = .refusedSince(75)

    @Field(.emptyIsNil) var tenantID: String?
    var reserved = Ignored()
}

/// The response to `GET /limits`. There are no rate limits.
struct LimitsView: Document {
    static let envelope: Envelope = "limits"

    var rate: [EmptyDocument] = []
    var absolute = AbsoluteLimitsView()
}

/// A project's quotas and usage under their oldest names.
struct AbsoluteLimitsView: Document {
    @Field("maxTotalInstances") var instances: Int
    @Field("totalInstancesUsed") var usedInstances: Int
    @Field("maxTotalCores") var cores: Int
    @Field("totalCoresUsed") var usedCores: Int
    @Field("maxTotalRAMSize") var ram: Int
    @Field("totalRAMUsed") var usedRAM: Int
    @Field("maxServerGroups") var serverGroups: Int
    @Field("totalServerGroupsUsed") var usedServerGroups: Int
    @Field("maxServerGroupMembers") var serverGroupMembers: Int
    @Field("maxTotalKeypairs") var keyPairs: Int
    @Field("maxServerMeta") var serverMetadata: Int
    @Field(["maxImageMeta", .until(38)]) var imageMetadata: Int
    @Field(["maxPersonality", .until(56)]) var injectedFiles: Int
    @Field(["maxPersonalitySize", .until(56)]) var injectedFileBytes: Int
    @Field(["maxTotalFloatingIps", .until(35)]) var floatingIPs: Int
    @Field(["totalFloatingIpsUsed", .until(35)]) var usedFloatingIPs = 0
    @Field(["maxSecurityGroups", .until(35)]) var securityGroups: Int
    @Field(["totalSecurityGroupsUsed", .until(35)]) var usedSecurityGroups = 0
    @Field(["maxSecurityGroupRules", .until(35)]) var securityGroupRules: Int
}

extension AbsoluteLimitsView {
    init(_ limits: ProjectQuotas, used: Usage.Amounts) {
        self.init()
        instances = limits[.instances]
        usedInstances = used[.instances, default: 0]
        cores = limits[.cores]
        usedCores = used[.cores, default: 0]
        ram = limits[.ram]
        usedRAM = used[.ram, default: 0]
        serverGroups = limits[.serverGroups]
        usedServerGroups = used[.serverGroups, default: 0]
        serverGroupMembers = limits[.serverGroupMembers]
        keyPairs = limits[.keyPairs]
        serverMetadata = limits[.metadataItems]
        imageMetadata = limits[.metadataItems]
        injectedFiles = limits[.injectedFiles]
        injectedFileBytes = limits[.injectedFileContentBytes]
        floatingIPs = limits[.floatingIPs]
        securityGroups = limits[.securityGroups]
        securityGroupRules = limits[.securityGroupRules]
    }
}
