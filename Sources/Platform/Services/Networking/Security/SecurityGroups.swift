import PlatformKit
import ServiceAPI

/// Sets of firewall rules for ports: a port group each.
enum SecurityGroups: Resource {
    typealias Item = SecurityGroupView

    static let title = "SecurityGroup"
    static let hasQuota = true
    static var sharing: WritableKeyPath<Item, Bool>? { \.shared }
    static let defaultName = "default"

    /// The project's default group, which is created on first use, whatever the quotas are.
    @discardableResult
    static func defaultGroup(of project: String, _ tx: Transaction) throws -> SecurityGroupView {
        if let group = try tx.first(Self.self, "project_id = ? AND name = ?", project, defaultName) { return group }
        var own = tx.asService
        own.checksQuotas = false
        var group = SecurityGroupView()
        group.projectID = project
        group.name = defaultName
        group.description = "Default security group"
        return try own.create(Self.self, group)
    }

    /// Clients expect the default group in the first list that they ask for, administrators also of another project.
    static func prepareList(of filtered: String?, _ call: Call, _ context: Context) throws {
        let named = call.caller?.isAdmin == true ? filtered : nil
        guard let project = named ?? call.caller?.project?.id, !project.isEmpty,
            (try? FieldOption.plainName.check(project, named: "project_id")) != nil,
            try context.read(
                nil, { try $0.count("security_group", "project_id = ? AND name = ?", project, defaultName) }) == 0
        else { return }
        try context.write { try defaultGroup(of: project, $0) }
    }

    static func prepare(_ group: inout SecurityGroupView, _ tx: Transaction) throws {
        guard !tx.allowsOwnResources else { return }
        guard group.name.lowercased() != defaultName else { throw defaultExists }
        try defaultGroup(of: group.projectID, tx)
    }

    static func created(_ group: SecurityGroupView, _ tx: Transaction) throws {
        for rule in try DefaultSecurityGroupRules.rules(for: group, tx) { try tx.create(SecurityGroupRules.self, rule) }
    }

    static func update(_ group: inout SecurityGroupView, from old: SecurityGroupView, _ tx: Transaction) throws {
        if group.name != old.name {
            guard old.name != defaultName else {
                throw Fault.named(
                    409, "SecurityGroupCannotUpdateDefault", "The default security group cannot be renamed.")
            }
            guard group.name.lowercased() != defaultName else { throw defaultExists }
        }
        if group.stateful != old.stateful { try requireUnused(group, tx) }
    }

    static func delete(_ group: SecurityGroupView, _ tx: Transaction) throws {
        try requireUnused(group, tx)
        guard tx.isAdmin || group.name != defaultName else {
            throw Fault.named(
                409, "SecurityGroupCannotRemoveDefault", "Insufficient rights for removing default security group.")
        }
        try tx.deleteAll(SecurityGroupRules.self, "security_group_id = ?", group.id)
        try tx.deleteAll(SecurityGroupRules.self, "remote_group_id = ?", group.id)
    }

    static func complete(_ group: inout SecurityGroupView, _ tx: Transaction) throws {
        group.securityGroupRules = try tx.views(SecurityGroupRules.self, "security_group_id = ?", group.id)
    }

    static func invalidate(_ group: SecurityGroupView, _ tx: Transaction) throws {
        try tx.markPending(.securityGroup, [group.id])
        try tx.markPending(.rule, tx.texts("SELECT id FROM security_group_rule WHERE security_group_id = ?", group.id))
    }

    private static let defaultExists = Fault.named(
        409, "SecurityGroupDefaultAlreadyExists", "Default security group already exists.")

    private static func requireUnused(_ group: SecurityGroupView, _ tx: Transaction) throws {
        let ports = try tx.texts(
            "SELECT source_id FROM link WHERE relation = 'security_groups' AND target = ? LIMIT 1", group.id)
        guard ports.isEmpty else { throw inUse(group.id, by: "ports") }
    }
}
