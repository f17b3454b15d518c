import JSON
package import PlatformKit

/// What the compute service has a quota for.
package enum ComputeQuota: String, CaseIterable, Sendable {
    case instances, cores, ram
    case metadataItems = "metadata_items"
    case keyPairs = "key_pairs"
    case serverGroups = "server_groups"
    case serverGroupMembers = "server_group_members"
    // Old microversions show the others. The networking service has taken them over, or their feature does not exist.
    case fixedIPs = "fixed_ips"
    case floatingIPs = "floating_ips"
    case securityGroups = "security_groups"
    case securityGroupRules = "security_group_rules"
    case injectedFiles = "injected_files"
    case injectedFileContentBytes = "injected_file_content_bytes"
    case injectedFilePathBytes = "injected_file_path_bytes"
}

/// How the quotas of a project and those of a class differ in the API.
package protocol ComputeQuotaScope: Sendable {
    static var envelope: Envelope { get }
    /// The last microversion with the quotas of networks.
    static var lastWithNetworks: Int { get }
}

/// `os-quota-sets`.
package enum ProjectQuotaScope: ComputeQuotaScope {
    package static let envelope: Envelope = "quota_set"
    package static let lastWithNetworks = 35
}

/// A value for each quota: its limit, or its limit with its usage.
package struct ComputeQuotaSet<Scope: ComputeQuotaScope, Value: FieldValue>: Document {
    package static var envelope: Envelope { Scope.envelope }

    @Field([.omitsNil, .readOnly]) package var id: String?
    @Field(.computeQuota) private var instances: Value
    @Field(.computeQuota) private var cores: Value
    @Field(.computeQuota) private var ram: Value
    @Field(.computeQuota) private var metadataItems: Value
    @Field(.computeQuota) private var keyPairs: Value
    @Field(.computeQuota) private var serverGroups: Value
    @Field(.computeQuota) private var serverGroupMembers: Value
    @Field([.computeQuota, .until(Scope.lastWithNetworks)]) private var fixedIPs: Value
    @Field([.computeQuota, .until(Scope.lastWithNetworks)]) private var floatingIPs: Value
    @Field([.computeQuota, .until(Scope.lastWithNetworks)]) private var securityGroups: Value
    @Field([.computeQuota, .until(Scope.lastWithNetworks)]) private var securityGroupRules: Value
    @Field([.computeQuota, .until(56)]) private var injectedFiles: Value
    @Field([.computeQuota, .until(56)]) private var injectedFileContentBytes: Value
    @Field([.computeQuota, .until(56)]) private var injectedFilePathBytes: Value

    package init() {}

    package init(_ values: [ComputeQuota: Value], id: String? = nil) {
        self.id = id
        for (quota, value) in values { self[quota] = value }
    }

    package subscript(quota: ComputeQuota) -> Value {
        get { self[keyPath: Self.field(of: quota)].wrappedValue }
        set { self[keyPath: Self.field(of: quota)].wrappedValue = newValue }
    }

    /// Those that a request names.
    package var given: [ComputeQuota: Value] {
        let named = ComputeQuota.allCases.filter { self[keyPath: Self.field(of: $0)].isGiven }
        return Dictionary(uniqueKeysWithValues: named.map { ($0, self[$0]) })
    }

    private static func field(of quota: ComputeQuota) -> WritableKeyPath<Self, Field<Value>> {
        switch quota {
        case .instances: \._instances
        case .cores: \._cores
        case .ram: \._ram
        case .metadataItems: \._metadataItems
        case .keyPairs: \._keyPairs
        case .serverGroups: \._serverGroups
        case .serverGroupMembers: \._serverGroupMembers
        case .fixedIPs: \._fixedIPs
        case .floatingIPs: \._floatingIPs
        case .securityGroups: \._securityGroups
        case .securityGroupRules: \._securityGroupRules
        case .injectedFiles: \._injectedFiles
        case .injectedFileContentBytes: \._injectedFileContentBytes
        case .injectedFilePathBytes: \._injectedFilePathBytes
        }
    }
}

extension FieldOption {
    fileprivate static let computeQuota = int32(min: Quotas.unlimited)
}

/// `PUT /os-quota-sets/{id}`, as an `Update`.
package struct ComputeQuotaRequest: Document {
    package static let envelope: Envelope = ProjectQuotaScope.envelope

    @Field(.inline) package var limits: ComputeQuotaSet<ProjectQuotaScope, Int>
    /// Accepts limits below what is in use.
    @Field package var force = false

    package init() {}
}

extension ComputeClient {
    /// Lets a project have any number of servers and server groups.
    package func liftQuotas(of project: String) throws {
        var request = ComputeQuotaRequest()
        for quota: ComputeQuota in [.instances, .cores, .ram, .serverGroups, .serverGroupMembers] {
            request.limits[quota] = Quotas.unlimited
        }
        try send("PUT", ["os-quota-sets", project], body: Update(request).requestBody())
    }
}
