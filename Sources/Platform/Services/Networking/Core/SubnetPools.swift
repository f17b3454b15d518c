import Addressing
import PlatformKit
import SQL
import ServiceAPI

/// Ranges that subnets are cut from without overlapping.
enum SubnetPools: Resource {
    typealias Item = SubnetPool

    static let title = "SubnetPool"
    static let hasQuota = true
    static var sharing: WritableKeyPath<Item, Bool>? { \.shared }
    /// Of all pools in one address scope. A change to one pool is compared with all of them.
    private static let maxScopePrefixes = 2000

    static func prepare(_ pool: inout SubnetPool, _ tx: Transaction) throws {
        let first = pool.prefixes.first?.first
        pool.ipVersion = first?.version ?? 4
        if !pool.$minLength.isGiven { pool.minLength.bits = first?.version == 6 ? 64 : 8 }
        if !pool.$maxLength.isGiven { pool.maxLength.bits = first?.bitCount ?? 32 }
        if !pool.$defaultLength.isGiven { pool.defaultLength = pool.minLength }
        try check(&pool, from: SubnetPool(), tx)
    }

    static func update(_ pool: inout SubnetPool, from old: SubnetPool, _ tx: Transaction) throws {
        try check(&pool, from: old, tx)
        // The routers on these subnets change with the scope, so none may be added meanwhile.
        if pool.addressScopeID != old.addressScopeID { _ = try tx.all(Subnets.self, "subnetpool_id = ?", pool.id) }
        guard old.prefixes.allSatisfy(PrefixSet(pool.prefixes).contains) else {
            throw Fault.named(
                400, "IllegalSubnetPoolPrefixUpdate", "Existing prefixes must be a subset of the new prefixes.")
        }
    }

    static func delete(_ pool: SubnetPool, _ tx: Transaction) throws {
        guard try tx.count("subnet", "subnetpool_id = ?", pool.id) > 0 else { return }
        throw Fault.named(400, "SubnetPoolDeleteError", "Unable to delete subnet pool: it has subnets.")
    }

    static func listEntries(of pool: SubnetPool) -> Int { pool.prefixes.count }

    /// Address scopes decide where routers translate addresses.
    static func invalidate(_ pool: SubnetPool, _ tx: Transaction) throws {
        let routers = try tx.texts(
            """
            SELECT DISTINCT device_id FROM port WHERE device_owner IN (?, ?)
            AND network_id IN (SELECT network_id FROM subnet WHERE subnetpool_id = ?)
            """, DeviceOwner.interface, DeviceOwner.gateway, pool.id)
        try tx.markPending(.router, routers)
    }

    static func addPrefixes(_ pool: SubnetPool, _ request: PoolPrefixes, _ tx: Transaction) throws -> PoolPrefixes {
        try store(pool.prefixes + request.prefixes, in: pool, tx)
    }

    static func removePrefixes(_ pool: SubnetPool, _ request: PoolPrefixes, _ tx: Transaction) throws -> PoolPrefixes {
        let removed = PrefixSet(request.prefixes)
        if let used = try allocations(from: pool, tx).first(where: { removed.overlaps($0.cidr) }) {
            throw Fault.named(409, "IllegalSubnetPoolPrefixUpdate", "A subnet uses \(used.cidr).")
        }
        return try store(pool.prefixes.flatMap(removed.gaps), in: pool, tx)
    }

    /// Sets the `cidr` of a new subnet that comes from a pool, or checks the one that it has.
    static func allocate(for subnet: inout SubnetView, _ tx: Transaction) throws {
        let hasCIDR = subnet.$cidr.isGiven
        guard !hasCIDR || subnet.prefixlen == nil else {
            throw Fault.badRequest("cidr and prefixlen must not be supplied together")
        }
        if subnet.useDefaultSubnetpool {
            let pool = try tx.first(Self.self, "is_default = 1 AND ip_version = \(subnet.ipVersion)")
            guard let pool, subnet.subnetpoolID == nil else {
                throw Fault.badRequest("use_default_subnetpool needs a default subnet pool, and no subnetpool_id")
            }
            subnet.subnetpoolID = pool.id
        }
        guard let id = subnet.subnetpoolID else {
            guard hasCIDR else { throw Fault.badRequest("a subnetpool must be specified in the absence of a cidr") }
            return
        }
        let pool = try (subnet.useDefaultSubnetpool ? tx.elevated : tx).visible(Self.self, id)
        guard pool.ipVersion == subnet.ipVersion else {
            throw Fault.invalidInput("the subnet pool has another IP version")
        }
        let length = hasCIDR ? subnet.cidr.length : subnet.prefixlen ?? pool.defaultLength.bits
        let shortest = pool.minLength.bits
        let longest = pool.maxLength.bits
        guard shortest <= length, length <= longest else {
            throw Fault.named(
                400, "\(length < shortest ? "Min" : "Max")PrefixSubnetAllocationError",
                "Unable to allocate subnet with prefix length \(length); the pool allows \(shortest) to \(longest).")
        }
        let others = try allocations(from: pool, tx)
        let used = PrefixSet(others.map(\.cidr))
        let wanted = subnet.cidr
        let found: IPPrefix? =
            if hasCIDR {
                pool.prefixes.contains { $0.contains(wanted) } && !used.overlaps(wanted)
                    ? wanted : nil
            } else {
                pool.prefixes.lazy.compactMap { used.firstGap(length: length, in: $0) }.first
            }
        guard let found else {
            throw Fault.named(
                409, "SubnetAllocationError", "Failed to allocate subnet: the pool has no such free range.")
        }
        // The quota counts IPv4 addresses and IPv6 /64 networks.
        let project = subnet.projectID
        let units = (others.filter { $0.project == project }.map(\.cidr) + [found]).reduce(0.0) {
            $0 + Double(sign: .plus, exponent: ($1.version == 4 ? 32 : 64) - $1.length, significand: 1)
        }
        if let limit = pool.defaultQuota, limit > 0, units > Double(limit) {
            throw Fault.named(409, "SubnetPoolQuotaExceeded", "Per-project subnet pool prefix quota exceeded.")
        }
        subnet.cidr = found
    }

    static func addressScope(of subnet: SubnetView, _ tx: Transaction) throws -> AddressScopeID? {
        try tx.find(Self.self, subnet.subnetpoolID)?.addressScopeID
    }

    private static func store(_ prefixes: [IPPrefix], in old: SubnetPool, _ tx: Transaction) throws -> PoolPrefixes {
        let stored = try tx.set(Self.self, old) { pool in
            pool.prefixes = prefixes
            try check(&pool, from: old, tx)
        }
        return PoolPrefixes { $0.prefixes = stored.prefixes }
    }

    /// The ranges of the pool's subnets, and who has them.
    private static func allocations(from pool: SubnetPool, _ tx: Transaction) throws -> [(
        cidr: IPPrefix, project: String?
    )] {
        let rows = try tx.select("SELECT cidr, project_id FROM subnet WHERE subnetpool_id = ?", [pool.id.sql])
        tx.workload.add(listEntries: rows.count)
        return rows.compactMap { row in
            row.text("cidr").flatMap { text in IPPrefix(text) }.map { cidr in (cidr, row.text("project_id")) }
        }
    }

    private static func check(_ pool: inout SubnetPool, from old: SubnetPool, _ tx: Transaction) throws {
        let merged = IPPrefix.merged(pool.prefixes)
        guard let first = merged.first else {
            throw Fault.named(400, "EmptySubnetPoolPrefixList", "Empty subnet pool prefix list.")
        }
        guard merged.allSatisfy({ $0.version == pool.ipVersion }) else {
            throw Fault.named(400, "PrefixVersionMismatch", "Cannot mix IPv4 and IPv6 prefixes in a subnet pool.")
        }
        pool.prefixes = try PoolPrefixes.limits.check(merged, named: "prefixes", in: .neutron)
        let lengths = [pool.minLength.bits, pool.defaultLength.bits, pool.maxLength.bits, first.first.bitCount]
        guard lengths == lengths.sorted() else {
            throw Fault.named(
                400, "IllegalSubnetPoolPrefixBounds",
                "Prefix lengths must satisfy min_prefixlen <= default_prefixlen <= max_prefixlen <= \(lengths[3]).")
        }
        if pool.isDefault { try tx.locks.requireWholeService() }
        let otherDefault = "is_default = 1 AND ip_version = \(first.version) AND id <> ?"
        guard try !pool.isDefault || tx.count("subnetpool", otherDefault, pool.id) == 0 else {
            throw Fault.invalidInput("A default subnetpool for this IP family has already been set")
        }
        if pool.addressScopeID != old.addressScopeID || pool.prefixes != old.prefixes {
            try checkScope(of: pool, from: old, tx)
        }
    }

    private static func checkScope(of pool: SubnetPool, from old: SubnetPool, _ tx: Transaction) throws {
        guard let id = pool.addressScopeID else { return }
        let scope = try (pool.$addressScopeID.isGiven ? tx : tx.elevated).visible(AddressScopes.self, id)
        guard scope.ipVersion == pool.ipVersion else {
            throw Fault.invalidInput("the address scope has another IP version")
        }
        let own = PrefixSet(pool.prefixes)
        let hasNewAddresses = !own.prefixes.allSatisfy(PrefixSet(old.prefixes).contains)
        guard !hasNewAddresses || pool.addressScopeID != old.addressScopeID || tx.owns(scope) else {
            throw Fault.named(
                400, "IllegalSubnetPoolUpdate", "Only the owner of the address scope can add prefixes to this pool.")
        }
        let taken = try tx.all(Self.self, where: ("address_scope_id = ? AND id <> ?", [id.sql, pool.id.sql]))
            .flatMap(\.prefixes)
        let isGrowing = pool.addressScopeID != old.addressScopeID || own.prefixes.count > old.prefixes.count
        guard !isGrowing || taken.count + own.prefixes.count <= maxScopePrefixes else {
            throw Fault.invalidInput("the pools of an address scope have at most \(maxScopePrefixes) prefixes in all")
        }
        guard !taken.contains(where: own.overlaps) else {
            throw Fault.named(
                409, "AddressScopePrefixConflict", "The prefixes overlap another subnet pool in the address scope.")
        }
    }
}
