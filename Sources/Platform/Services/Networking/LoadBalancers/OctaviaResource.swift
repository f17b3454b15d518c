import PlatformKit
import ServiceAPI

/// A load balancer or one of its parts: a document that has its own rules.
protocol OctaviaResource: NetworkResource, Resource where Item == Self, View == Self, IDKind == Self {
    var basics: OctaviaAttributes { get set }
    /// Those that a request names, also in the requests that are nested in it.
    var requestedCertificates: [CertificateReference] { get }
}

extension OctaviaResource {
    static var hasQuota: Bool { true }
    static var listsOldestFirst: Bool { true }

    var requestedCertificates: [CertificateReference] { [] }
    var isEnabled: Bool { basics.adminStateUp }

    var common: StandardAttributes {
        get { basics.standard }
        set { basics.standard = newValue }
    }

    static func certificates(for requests: [Self], _ call: Call, _ context: Context) throws -> [String: String] {
        try context.certificates.copies(of: requests.flatMap(\.requestedCertificates), for: call)
    }

    /// Octavia's times are in UTC without saying so, and gophercloud parses no other form.
    static func view(of item: Self, _ tx: Transaction) throws -> Self {
        var view = item
        view.basics.createdAt = String(item.basics.createdAt.prefix { $0 != "Z" })
        view.basics.updatedAt = String(item.basics.updatedAt.prefix { $0 != "Z" })
        return view
    }

    /// References to those that have the id of their parent in a column.
    static func children(by column: String, _ parent: some RecordID, _ tx: Transaction) throws -> [Child<Self>] {
        try tx.texts("SELECT id FROM \(table) WHERE \(column) = ? ORDER BY created_at, id", parent).map {
            .first(PartReference(id: ResourceID($0)))
        }
    }
}

/// A listener, pool, member, health monitor, L7 policy or rule.
protocol LoadBalancerPart: OctaviaResource {
    var loadbalancerID: ResourceID<LoadBalancer> { get set }
}

extension LoadBalancerPart {
    static func invalidate(_ part: Self, _ tx: Transaction) throws {
        try LoadBalancer.markChanged(part.loadbalancerID, tx)
    }

    /// Makes a new part belong to a load balancer of the caller's.
    @discardableResult
    mutating func join(_ id: ResourceID<LoadBalancer>, _ tx: Transaction) throws -> LoadBalancer {
        let balancer = try tx.owned(LoadBalancer.self, id)
        loadbalancerID = balancer.id
        basics.projectID = balancer.projectID
        return balancer
    }
}

extension LoadBalancerPart where Filters == PartFilters {
    static func conditions(_ filters: PartFilters, _ tx: Transaction) -> [Condition?] { filters.conditions }
}

/// What a load balancer and all its parts have. Unlike in Neutron, null resets a value, and tags are set directly.
struct OctaviaAttributes: RowDocument {
    @Field([.plainName, .ignoresNull, .derived, .writable]) var projectID: String
    @Field([.plainName, .ignoresNull, .derived, .unstored, .writable]) var tenantID: String
    @Field([.resettableText, .writable]) var name = ""
    @Field([.resettableText, .writable]) var description = ""
    /// Null is false, not the default.
    @Field([.nullIsFalse, .writable]) var adminStateUp = true
    @Field([.entries(upTo: 100), .each(.text), .writable]) var tags: [String] = []
    @Field(.readOnly) var provisioningStatus = ProvisioningStatus.pendingCreate
    @Field(.readOnly) var operatingStatus = OperatingStatus.offline
    @Field(.readOnly) var createdAt = ""
    @Field(.readOnly) var updatedAt = ""
    @Field(.readOnly) var revisionNumber = 1

    /// The project is not `.fixed`, because an update may name it with null.
    mutating func validate(_ coding: Coding) throws {
        guard let project = $projectID.ifGiven ?? $tenantID.ifGiven else { return }
        guard coding.use != .update else { throw InvalidField(.readOnly("project_id")) }
        guard project == $tenantID.ifGiven ?? project else {
            throw InvalidField("'project_id' and 'tenant_id' do not match")
        }
        projectID = project
    }

    /// The part that every resource of the service has.
    fileprivate var standard: StandardAttributes {
        get {
            var standard = StandardAttributes()
            if $projectID.isGiven || !projectID.isEmpty { standard.projectID = projectID }
            standard.tenantID = tenantID
            standard.description = description
            standard.tags = tags
            standard.createdAt = createdAt
            standard.updatedAt = updatedAt
            standard.revisionNumber = revisionNumber
            return standard
        }
        set {
            projectID = newValue.projectID
            tenantID = newValue.tenantID
            description = newValue.description
            tags = newValue.tags
            createdAt = newValue.createdAt
            updatedAt = newValue.updatedAt
            revisionNumber = newValue.revisionNumber
        }
    }
}

/// Filters by times in any form of ISO 8601.
struct TimeFilters: Query {
    var createdAt: [String] = []
    var updatedAt: [String] = []

    var conditions: [Condition?] {
        func stored(_ text: String) -> String { Moment.seconds(text).map { Moment.text($0) } ?? text }
        return [
            matching("created_at IN (?)", createdAt.map(stored)), matching("updated_at IN (?)", updatedAt.map(stored)),
        ]
    }
}

/// The filters that every part of a load balancer has.
struct PartFilters: Query {
    @Field(.inline) var times: TimeFilters
    var loadbalancerID: [ResourceID<LoadBalancer>] = []
    var loadBalancerID: [ResourceID<LoadBalancer>] = []

    var conditions: [Condition?] {
        times.conditions + [loadbalancerID, loadBalancerID].map { matching("loadbalancer_id IN (?)", $0) }
    }
}

/// The condition of a filter by a field that has the same value in all resources.
func matching(constant: String?, _ values: [String]) -> Condition? {
    values.isEmpty || values.contains { $0 == constant } ? nil : ("1 = 0", [])
}
