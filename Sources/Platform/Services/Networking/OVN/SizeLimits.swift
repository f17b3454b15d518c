import PlatformKit
import SQL
import ServiceAPI

/// Limits on what takes room in OVN and is no resource with a quota. All projects share OVN's processes, so one
/// project's share of their memory and time has a bound.
///
/// Each is checked only when something grows: what is already beyond a limit keeps working, and can shrink.
enum SizeLimits {
    /// In all address groups of a project.
    static let maxGroupAddresses = 100_000
    /// In the address groups that a project's rules name, once for each rule: a host has a flow for each.
    static let maxRuleAddresses = 100_000
    /// The members behind a load balancer's listeners, once for each listener.
    static let maxBackends = 10_000

    /// Throws unless an address group, stored or new, may get so many more addresses.
    static func requireRoom(forAddresses added: Int, in group: AddressGroup, _ tx: Transaction) throws {
        guard added > 0 else { return }
        let stored = try countAddresses(in: "address_group WHERE project_id = ?", group.projectID, tx)
        guard stored + added <= maxGroupAddresses else {
            throw exceeded("A project's address groups have at most \(maxGroupAddresses) addresses in all.")
        }
        let users = try tx.select(
            "SELECT project_id, count(*) AS n FROM security_group_rule WHERE remote_address_group_id = ? GROUP BY project_id",
            [group.id.sql])
        for user in users {
            // No project's rules can keep an administrator from adding to a shared group.
            guard let project = user.text("project_id"), let rules = user.integer("n"),
                project == group.projectID || !tx.isAdmin
            else { continue }
            try requireRoom(forRuleAddresses: Int(rules) * added, in: project, tx)
        }
    }

    /// Throws unless a new security group rule fits.
    static func requireRoom(forRule rule: SecurityGroupRuleView, _ tx: Transaction) throws {
        guard let group = rule.remoteAddressGroupID else { return }
        let added = try countAddresses(in: "address_group WHERE id = ?", group, tx)
        try requireRoom(forRuleAddresses: added, in: rule.projectID, tx)
    }

    /// Throws unless a load balancer may get so many more backends.
    static func requireRoom(forBackends added: Int, in balancer: LoadBalancer.ID, _ tx: Transaction) throws {
        guard added > 0 else { return }
        let stored = try tx.count(
            "listener JOIN member ON member.pool_id = listener.default_pool_id", "listener.loadbalancer_id = ?",
            balancer)
        guard stored + added > maxBackends else { return }
        throw tooManyBackends
    }

    static let tooManyBackends = Fault.conflict(
        "A load balancer has at most \(maxBackends) members, counted once for each listener that uses their pool.")

    private static func requireRoom(forRuleAddresses added: Int, in project: String, _ tx: Transaction) throws {
        guard added > 0 else { return }
        try tx.locks.require(Lock.project(project))
        let named = """
            security_group_rule JOIN address_group ON address_group.id = remote_address_group_id
            WHERE security_group_rule.project_id = ?
            """
        guard try countAddresses(in: named, project, tx) + added > maxRuleAddresses else { return }
        throw exceeded(
            "A project's security group rules refer to at most \(maxRuleAddresses) addresses of address groups, "
                + "counted once for each rule.")
    }

    /// The database counts much faster than the lists are decoded. In PostgreSQL, `json()` is a cast.
    private static func countAddresses(in source: String, _ value: some RecordID, _ tx: Transaction) throws -> Int {
        let rows = try tx.select(
            "SELECT sum(json_array_length(json(addresses))) AS n FROM \(source)", [value.sql])
        return Int(rows.first?.integer("n") ?? 0)
    }

    private static func exceeded(_ message: String) -> Fault { .named(409, "OverQuota", message) }
}
