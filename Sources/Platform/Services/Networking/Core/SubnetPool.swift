import Addressing
import JSON
import PlatformKit
import ServiceAPI

/// Prefixes that subnets are cut from.
struct SubnetPool: NetworkResource {
    static let name = "subnetpool"

    @Field(.assignedID) var id: SubnetPoolID
    @Field(.inline) var common: StandardAttributes
    @Field([.text, .writable]) var name = ""
    @Field([.admin, .writable]) var shared = false
    @Field([PoolPrefixes.limits, .writable]) var prefixes: [IPPrefix]
    @Field(.readOnly) var ipVersion: Int
    @Field(["default_prefixlen", .range(0...128), .derived, .writable]) var defaultLength: PrefixLength
    @Field(["min_prefixlen", .range(0...128), .derived, .writable]) var minLength: PrefixLength
    @Field(["max_prefixlen", .range(0...128), .derived, .writable]) var maxLength: PrefixLength
    @Field([.range(0...Int(Int32.max)), .writable]) var defaultQuota: Int?
    @Field([.admin, .writable]) var isDefault = false
    @Field([.canonicalID, .writable]) var addressScopeID: AddressScopeID?
}

/// The request and the response of `add_prefixes` and `remove_prefixes`.
struct PoolPrefixes: Document {
    static let unknownMembers: UnknownMembers? = .ignored
    static let limits = FieldOption.entries(upTo: 200)

    @Field(PoolPrefixes.limits) var prefixes: [IPPrefix]
}

/// A number that Neutron's responses have as a string.
struct PrefixLength {
    var bits = 0
}

extension PrefixLength: FieldValue {
    static var schema: JSONSchema { .either([.integer, .string]) }
    static var blank: Self { Self() }

    init(json: JSONValue, _ coding: Coding) throws { bits = try Int(json: json, coding) }
    func json(_ coding: Coding) -> JSONValue { coding.use == .response ? .string("\(bits)") : .integer(bits) }
}
