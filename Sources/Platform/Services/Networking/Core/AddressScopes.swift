import PlatformKit
import ServiceAPI

/// A set of subnet pools whose addresses are unique, so that routers need no NAT between them.
struct AddressScope: NetworkResource {
    static let name = "address_scope"

    @Field(.assignedID) var id: AddressScopeID
    @Field(.inline) var common: StandardAttributes
    @Field([.text, .writable]) var name = ""
    @Field([.admin, .writable]) var shared = false
    @Field([.range(4...6), .fixed]) var ipVersion: Int
}

/// The rules of address scopes.
enum AddressScopes: Resource {
    typealias Item = AddressScope

    static let title = "AddressScope"
    static var sharing: WritableKeyPath<Item, Bool>? { \.shared }
    /// Neutron has no quota for them.
    private static let maxPerProject = 1000

    static func prepare(_ scope: inout AddressScope, _ tx: Transaction) throws {
        guard scope.ipVersion != 5 else { throw Fault.invalidInput("ip_version is 4 or 6") }
        guard try tx.count(table, "project_id = ?", scope.projectID) < maxPerProject else {
            throw Fault.named(409, "OverQuota", "A project has at most \(maxPerProject) address scopes.")
        }
    }

    static func delete(_ scope: AddressScope, _ tx: Transaction) throws {
        guard let pool = try tx.first(SubnetPools.self, "address_scope_id = ?", scope.id) else { return }
        throw inUse(scope.id, by: "subnet pool \(pool.id)")
    }
}
