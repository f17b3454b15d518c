package import PlatformKit

/// A resource of the networking service. One document is its row, its view, and the request that creates or updates it.
package protocol NetworkResource: RowDocument {
    associatedtype IDKind

    /// Its member in requests and responses.
    static var name: String { get }
    /// The member that holds a list of them.
    static var collection: String { get }
    var id: ResourceID<IDKind> { get set }
    var common: StandardAttributes { get set }
}

extension NetworkResource {
    package static var collection: String { name + "s" }
    package static var envelope: Envelope { Envelope(name, list: collection) }

    package var projectID: String {
        get { common.projectID }
        set { common.projectID = newValue }
    }

    package var description: String {
        get { common.description }
        set { common.description = newValue }
    }
}

/// The fields that every resource of the networking service has.
package struct StandardAttributes: RowDocument {
    /// Empty for what belongs to the service itself.
    @Field([.plainName, .fixed, .derived]) package var projectID: String
    /// The older name of `projectID`.
    @Field([.plainName, .fixed, .derived, .unstored]) package var tenantID: String
    @Field([.text, .writable]) package var description = ""
    @Field(.readOnly) package var tags: [String] = []
    // The columns hold times as Neutron sends them, so a list need not parse and format them.
    @Field(.readOnly) package var createdAt = ""
    @Field(.readOnly) package var updatedAt = ""
    @Field(.readOnly) package var revisionNumber = 1

    package init() {}

    package mutating func validate(_ coding: Coding) throws {
        guard $tenantID.isGiven else { return }
        guard !$projectID.isGiven || projectID == tenantID else {
            throw InvalidField("'project_id' and 'tenant_id' do not match")
        }
        projectID = tenantID
    }
}

/// Refusals of the networking service.
package enum NetworkFault {
    package static let overQuota = FaultCode("networking.OverQuota")
    package static let ruleExists = FaultCode("networking.SecurityGroupRuleExists")

    /// The code of an error that has this type in Neutron.
    package static func code(of type: String) -> FaultCode { FaultCode("networking.\(type)") }
}

/// New limits for a project's networking or load balancer resources.
package struct NetworkQuotaRequest: Document {
    package static let envelope: Envelope = "quota"

    @Field package var force: Either<Bool, Ignored>?
    @Field package var checkLimit: Either<Bool, Ignored>?
    /// By the names of the quotas. Null restores the default.
    @Field([.others, .each(.range(-1...Int(Int32.max)))]) package var limits: [String: Int?] = [:]

    package init() {}

    /// Whether a limit may be below what is in use.
    package var isForced: Bool { force?.first == true || checkLimit?.first == false }
}

extension ResourceKind {
    package enum SubnetPool {}
    package enum AddressScope {}
    package enum AddressGroup {}
    package enum Trunk {}
    package enum PortForwarding {}
}

package typealias SubnetPoolID = ResourceID<ResourceKind.SubnetPool>
package typealias AddressScopeID = ResourceID<ResourceKind.AddressScope>
package typealias AddressGroupID = ResourceID<ResourceKind.AddressGroup>
package typealias TrunkID = ResourceID<ResourceKind.Trunk>
package typealias PortForwardingID = ResourceID<ResourceKind.PortForwarding>
