import JSON
import PlatformKit
import SQL

extension ResourceType {
    /// Deleting one returns the project to the service's default quotas.
    static let quotas = [
        quota(
            "Nova", .computeQuotas,
            "cores instances ram key_pairs metadata_items server_groups server_group_members"),
        quota("Cinder", .volumeQuotas, "gigabytes volumes snapshots backups backup_gigabytes"),
        quota(
            "Neutron", .networkQuotas,
            "network subnet subnetpool port router floatingip security_group security_group_rule rbac_policy"),
    ]

    private static func quota(_ service: String, _ collection: APICollection, _ names: String) -> ResourceType {
        let limits = names.split(separator: " ").map {
            Property.integer(String($0)).within(-1...Int(Int32.max)).updatable
        }
        return ResourceType(
            "OS::\(service)::Quota", "The quotas of a project.", [.reference("project", .projects).required] + limits
        ).with { type in
            type.service = collection.service
            // The new resource overwrites the quotas, and the old one sets them again if it returns.
            type.claims = { [try $0.key("project")] }
            type.yielding = { _, _ in .setAside }
            type.create = { try $0.reference("project", in: .projects) ?? "" }
            type.converge = { quota in
                let body = JSONValue(pairs: [
                    (collection.singular, try Property.apiBody(quota.properties, limits, quota.session))
                ])
                try quota.session.send("PUT", collection, [quota.id], body: body)
                quota.data[given: "is_set"] = true
                return true
            }
            type.delete = { quota in
                // A resource that has taken over, as after a change of name, keeps its quotas.
                let key: [SQLValue] = [.text(quota.id), .text(quota.row.kind), .text(quota.row.stackID)]
                let condition = "physical_id = ? AND kind = ? AND stack_id = ? AND action <> 'DELETE'"
                let others = try quota.context.store.database.read {
                    try Resource.Row.count(where: condition, key, in: $0)
                }
                guard others == 0 else { return true }
                // Quotas that the stack was not allowed to set are not the stack's to reset.
                if quota.data["is_set"] == true { try quota.session.sendUnlessGone("DELETE", collection, [quota.id]) }
                return true
            }
            type.show = { try $0.session.show($0.id, in: collection) }
        }
    }
}
