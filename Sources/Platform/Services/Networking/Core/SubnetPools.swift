import Addressing
import JSON
import PlatformKit
import SQL

/// Ranges that subnets are cut from without overlapping.
enum SubnetPools: Resource {
    static let kind = Kind(
        "subnetpool", "subnetpools", title: "SubnetPool",
        [
            .name, .shared, Attribute("prefixes", prefixList, .required),
            Attribute("ip_version", .integer(4...6), .readOnly),
            Attribute("default_prefixlen", .integer(0...128)), Attribute("min_prefixlen", .integer(0...128)),
            Attribute("max_prefixlen", .integer(0...128)),
            Attribute("default_quota", .nullable(.integer(0...Int(Int32.max)))),
            Attribute("is_default", .bool, .admin, default: false), Attribute("address_scope_id", .nullable(.id)),
        ])
    static let quota: String? = "subnetpool"
    static let isShareable = true
    private static let prefixList = ValueType.list(.prefix, maxCount: 200)
    /// Of all pools in one address scope. A change to one pool is compared with all of them.
    private static let maxScopePrefixes = 2000

    static func prepare(_ pool: inout Entity, _ tx: Transaction) throws {
        let first = prefixes(of: pool).first?.first
        pool["ip_version"] = .integer(first?.version ?? 4)
        if pool["min_prefixlen"] == .null { pool["min_prefixlen"] = first?.version == 6 ? 64 : 8 }
        if pool["max_prefixlen"] == .null { pool["max_prefixlen"] = .integer(first?.bitCount ?? 32) }
        if pool["default_prefixlen"] == .null { pool["default_prefixlen"] = pool["min_prefixlen"] }
        try check(&pool, from: Entity(kind), tx)
    }

    static func update(_ pool: inout Entity, from old: Entity, _ tx: Transaction) throws {
        try check(&pool, from: old, tx)
        // The routers on these subnets change with the scope, so none may be added meanwhile.
        if pool.changes("address_scope_id", from: old) { _ = try tx.all(Subnets.self, "subnetpool_id = ?", pool.id) }
        guard prefixes(of: old).allSatisfy(PrefixSet(prefixes(of: pool)).contains) else {
            throw Fault.named(
                400, "IllegalSubnetPoolPrefixUpdate", "Existing prefixes must be a subset of the new prefixes.")
        }
    }

    static func delete(_ pool: Entity, _ tx: Transaction) throws {
        guard try tx.count("subnet", "subnetpool_id = ?", pool.id) > 0 else { return }
        throw Fault.named(400, "SubnetPoolDeleteError", "Unable to delete subnet pool: it has subnets.")
    }

    static func complete(_ view: inout [String: JSONValue], of pool: Entity, _ tx: Transaction) {
        // Neutron sends these as strings.
        for name in ["default_prefixlen", "min_prefixlen", "max_prefixlen"] {
            view[name] = .string("\(pool.number(name))")
        }
    }

    /// Address scopes decide where routers translate addresses.
    static func invalidate(_ pool: Entity, _ tx: Transaction) throws {
        let routers = try tx.texts(
            """
            SELECT DISTINCT device_id FROM port WHERE device_owner IN (?, ?)
            AND network_id IN (SELECT network_id FROM subnet WHERE subnetpool_id = ?)
            """, DeviceOwner.interface, DeviceOwner.gateway, pool.id)
        try tx.markPending(.router, routers)
    }

    /// `add_prefixes` and `remove_prefixes`.
    static func changePrefixes(_ pool: Entity, _ body: JSONValue, isAdding: Bool, _ tx: Transaction) throws -> Reply {
        let named = try prefixList.convert(body["prefixes"] ?? "missing", of: "prefixes").array ?? []
        var changed = pool
        if isAdding {
            changed["prefixes"] = .array(pool.list("prefixes") + named)
        } else {
            let removed = PrefixSet(named.compactMap(\.string).compactMap { IPPrefix($0) })
            if let used = try allocations(from: pool, tx).first(where: { removed.overlaps($0.cidr) }) {
                throw Fault.named(409, "IllegalSubnetPoolPrefixUpdate", "A subnet uses \(used.cidr).")
            }
            changed["prefixes"] = .array(prefixes(of: pool).flatMap(removed.gaps).map(JSONValue.init))
        }
        try check(&changed, from: pool, tx)
        return Reply(200, ["prefixes": try tx.save(Self.self, changed, over: pool)["prefixes"]])
    }

    /// Sets the `cidr` of a new subnet that comes from a pool, or checks the one that it has.
    static func allocate(for subnet: inout Entity, _ tx: Transaction) throws {
        let hasCIDR = subnet["cidr"] != .null
        guard !hasCIDR || subnet["prefixlen"] == .null else {
            throw Fault.badRequest("cidr and prefixlen must not be supplied together")
        }
        if subnet.flag("use_default_subnetpool") {
            let pool = try tx.first(Self.self, "is_default = 1 AND ip_version = \(subnet.number("ip_version"))")
            guard let pool, subnet["subnetpool_id"] == .null else {
                throw Fault.badRequest("use_default_subnetpool needs a default subnet pool, and no subnetpool_id")
            }
            subnet["subnetpool_id"] = pool["id"]
        }
        guard let id = subnet["subnetpool_id"].string else {
            guard hasCIDR else { throw Fault.badRequest("a subnetpool must be specified in the absence of a cidr") }
            return
        }
        let pool = try (subnet.flag("use_default_subnetpool") ? tx.elevated : tx).visible(Self.self, id)
        guard !pool.changes("ip_version", from: subnet) else {
            throw Fault.invalidInput("the subnet pool has another IP version")
        }
        let length = hasCIDR ? subnet.cidr.length : subnet["prefixlen"].integer ?? pool.number("default_prefixlen")
        let (shortest, longest) = (pool.number("min_prefixlen"), pool.number("max_prefixlen"))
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
                prefixes(of: pool).contains { $0.contains(wanted) } && !used.overlaps(wanted)
                    ? wanted : nil
            } else {
                prefixes(of: pool).lazy.compactMap { used.firstGap(length: length, in: $0) }.first
            }
        guard let found else {
            throw Fault.named(
                409, "SubnetAllocationError", "Failed to allocate subnet: the pool has no such free range.")
        }
        // The quota counts IPv4 addresses and IPv6 /64 networks.
        let project = subnet.project
        let units = (others.filter { $0.project == project }.map(\.cidr) + [found]).reduce(0.0) {
            $0 + Double(sign: .plus, exponent: ($1.version == 4 ? 32 : 64) - $1.length, significand: 1)
        }
        if let limit = pool["default_quota"].integer, limit > 0, units > Double(limit) {
            throw Fault.named(409, "SubnetPoolQuotaExceeded", "Per-project subnet pool prefix quota exceeded.")
        }
        subnet["cidr"] = JSONValue(found)
    }

    static func addressScope(of subnet: Entity, _ tx: Transaction) throws -> String? {
        try tx.find(Self.self, subnet.text("subnetpool_id"))?["address_scope_id"].string
    }

    private static func prefixes(of pool: Entity) -> [IPPrefix] { pool.texts("prefixes").compactMap { IPPrefix($0) } }

    /// The ranges of the pool's subnets, and who has them.
    private static func allocations(from pool: Entity, _ tx: Transaction) throws -> [(cidr: IPPrefix, project: String?)]
    {
        let rows = try tx.select("SELECT cidr, project_id FROM subnet WHERE subnetpool_id = ?", [.text(pool.id)])
        tx.workload.add(listEntries: rows.count)
        return rows.compactMap { row in
            row.text("cidr").flatMap { text in IPPrefix(text) }.map { cidr in (cidr, row.text("project_id")) }
        }
    }

    private static func check(_ pool: inout Entity, from old: Entity, _ tx: Transaction) throws {
        let merged = IPPrefix.merged(prefixes(of: pool))
        guard let first = merged.first else {
            throw Fault.named(400, "EmptySubnetPoolPrefixList", "Empty subnet pool prefix list.")
        }
        guard merged.allSatisfy({ $0.version == pool.number("ip_version") }) else {
            throw Fault.named(400, "PrefixVersionMismatch", "Cannot mix IPv4 and IPv6 prefixes in a subnet pool.")
        }
        pool["prefixes"] = try prefixList.convert(.array(merged.map(JSONValue.init)), of: "prefixes")
        let lengths = ["min", "default", "max"].map { pool.number("\($0)_prefixlen") } + [first.first.bitCount]
        guard lengths == lengths.sorted() else {
            throw Fault.named(
                400, "IllegalSubnetPoolPrefixBounds",
                "Prefix lengths must satisfy min_prefixlen <= default_prefixlen <= max_prefixlen <= \(lengths[3]).")
        }
        if pool.flag("is_default") { try tx.locks.requireWholeService() }
        let otherDefault = "is_default = 1 AND ip_version = \(first.version) AND id <> ?"
        guard try !pool.flag("is_default") || tx.count("subnetpool", otherDefault, pool.id) == 0 else {
            throw Fault.invalidInput("A default subnetpool for this IP family has already been set")
        }
        if pool.changes("address_scope_id", "prefixes", from: old) { try checkScope(of: pool, from: old, tx) }
    }

    private static func checkScope(of pool: Entity, from old: Entity, _ tx: Transaction) throws {
        guard let id = pool["address_scope_id"].string else { return }
        let scope = try (pool.given.contains("address_scope_id") ? tx : tx.elevated).visible(AddressScopes.self, id)
        guard !scope.changes("ip_version", from: pool) else {
            throw Fault.invalidInput("the address scope has another IP version")
        }
        let own = PrefixSet(prefixes(of: pool))
        let hasNewAddresses = !own.prefixes.allSatisfy(PrefixSet(prefixes(of: old)).contains)
        guard !hasNewAddresses || pool.changes("address_scope_id", from: old) || tx.owns(scope) else {
            throw Fault.named(
                400, "IllegalSubnetPoolUpdate", "Only the owner of the address scope can add prefixes to this pool.")
        }
        let taken = try tx.all(Self.self, where: ("address_scope_id = ? AND id <> ?", [.text(id), .text(pool.id)]))
            .flatMap(prefixes)
        let isGrowing = pool.changes("address_scope_id", from: old) || own.prefixes.count > old.list("prefixes").count
        guard !isGrowing || taken.count + own.prefixes.count <= maxScopePrefixes else {
            throw Fault.invalidInput("the pools of an address scope have at most \(maxScopePrefixes) prefixes in all")
        }
        guard !taken.contains(where: own.overlaps) else {
            throw Fault.named(
                409, "AddressScopePrefixConflict", "The prefixes overlap another subnet pool in the address scope.")
        }
    }
}

/// Sets of subnet pools whose addresses are unique, so that routers need no NAT between them.
enum AddressScopes: Resource {
    static let kind = Kind(
        "address_scope", "address_scopes", title: "AddressScope",
        [.name, .shared, Attribute("ip_version", .integer(4...6), [.required, .fixed])])
    static let isShareable = true
    /// Neutron has no quota for them.
    private static let maxPerProject = 1000

    static func prepare(_ scope: inout Entity, _ tx: Transaction) throws {
        guard scope.number("ip_version") != 5 else { throw Fault.invalidInput("ip_version is 4 or 6") }
        guard try tx.count(kind.table, "project_id = ?", scope.project) < maxPerProject else {
            throw Fault.named(409, "OverQuota", "A project has at most \(maxPerProject) address scopes.")
        }
    }

    static func delete(_ scope: Entity, _ tx: Transaction) throws {
        guard let pool = try tx.first(SubnetPools.self, "address_scope_id = ?", scope.id) else { return }
        throw kind.inUse(scope.id, by: "subnet pool \(pool.id)")
    }
}
