import Addressing
import PlatformKit
import ServiceAPI

/// A named set of prefixes for security group rules.
struct AddressGroup: NetworkResource {
    static let name = "address_group"

    @Field(.assignedID) var id: AddressGroupID
    @Field(.inline) var common: StandardAttributes
    @Field([.text, .writable]) var name = ""
    /// As text, since most reads only pass thousands of them on.
    @Field([GroupAddresses.limits, .fixed]) var addresses: [String] = []
    @Field(.readOnly) var shared = false
}

/// The request of `add_addresses` and `remove_addresses`.
struct GroupAddresses: Document {
    static let unknownMembers: UnknownMembers? = .ignored
    fileprivate static let size = FieldOption.entries(upTo: 10_000)
    fileprivate static let limits: FieldOption = [size, .each(.addressOrPrefix)]

    @Field(GroupAddresses.limits) var addresses: [String]
}

/// The rules of address groups: two address sets each.
enum AddressGroups: Resource {
    typealias Item = AddressGroup

    static let title = "AddressGroup"
    static var sharing: WritableKeyPath<Item, Bool>? { \.shared }
    static let hasQuota = true

    static func prepare(_ group: inout AddressGroup, _ tx: Transaction) throws {
        group.addresses = prefixes(group.addresses).sorted().map(\.description)
        try SizeLimits.requireRoom(forAddresses: group.addresses.count, in: group, tx)
    }

    static func delete(_ group: AddressGroup, _ tx: Transaction) throws {
        guard try tx.count("security_group_rule", "remote_address_group_id = ?", group.id) > 0 else { return }
        throw inUse(group.id, by: "security group rules")
    }

    static func invalidate(_ group: AddressGroup, _ tx: Transaction) throws {
        try tx.markPending(.addressGroup, [group.id])
    }
    static func listEntries(of group: AddressGroup) -> Int { group.addresses.count }

    static func addAddresses(_ group: AddressGroup, _ request: GroupAddresses, _ tx: Transaction) throws -> AddressGroup
    {
        let named = prefixes(request.addresses)
        let present = prefixes(group.addresses)
        if let wrong = named.intersection(present).min() {
            throw Fault.named(400, "AddressesAlreadyExist", "Address \(wrong) is already in the address group.")
        }
        try SizeLimits.requireRoom(forAddresses: named.count, in: group, tx)
        return try store(present.union(named), in: group, tx)
    }

    static func removeAddresses(_ group: AddressGroup, _ request: GroupAddresses, _ tx: Transaction) throws
        -> AddressGroup
    {
        let named = prefixes(request.addresses)
        let present = prefixes(group.addresses)
        if let wrong = named.subtracting(present).min() {
            throw Fault.named(404, "AddressesNotFound", "Address \(wrong) is not in the address group.")
        }
        return try store(present.subtracting(named), in: group, tx)
    }

    /// Returns the group's view.
    private static func store(_ prefixes: Set<IPPrefix>, in group: AddressGroup, _ tx: Transaction) throws
        -> AddressGroup
    {
        let addresses = prefixes.sorted().map(\.description)
        try GroupAddresses.size.check(addresses, named: "addresses", in: .neutron)
        return try tx.view(Self.self, tx.set(Self.self, group) { $0.addresses = addresses })
    }

    private static func prefixes(_ texts: [String]) -> Set<IPPrefix> { Set(texts.compactMap { IPPrefix($0) }) }
}
