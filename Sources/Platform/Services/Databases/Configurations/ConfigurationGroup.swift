import JSON
import PlatformKit
import SQL

/// Settings of an engine that several instances can share.
struct ConfigurationGroup: Owned {
    static let table = "configuration_group"
    static let kind = "Configuration group"

    let id, projectID: String
    var name: String
    var description: String?
    let versionID: String
    var settings: JSONValue
    let createdAt: Int
    var updatedAt: Int

    /// Returns the id if an instance can use that group.
    static func usable(_ id: String, by instance: Instance, _ rows: SQLConnection) throws -> String {
        guard let group = try find(id, in: rows), group.projectID == instance.projectID else {
            throw Fault.notFound(kind, id)
        }
        guard group.versionID == instance.versionID else {
            throw Fault.invalid("The configuration group is for another datastore version than the instance.")
        }
        return group.id
    }

    func instances(in rows: SQLConnection) throws -> [Instance] {
        try Instance.all(where: "project_id = ? AND configuration_id = ?", [.text(projectID), .text(id)], in: rows)
    }

    func view(in rows: SQLConnection) throws -> JSONValue {
        let version = try DatastoreVersion.require(versionID, in: rows)
        let count = try Instance.count(
            where: "project_id = ? AND configuration_id = ?", [.text(projectID), .text(id)], in: rows)
        var view: JSONValue = [
            "id": id.stored, "name": name.stored, "description": description.stored, "values": settings,
            "created": Time.view(createdAt), "updated": Time.view(updatedAt),
            "instance_count": count.stored,
        ]
        view += [
            "datastore_name": version.datastoreName.stored, "datastore_version_id": version.id.stored,
            "datastore_version_name": version.name.stored, "datastore_version_number": version.number.stored,
        ]
        return view
    }
}

extension Fence {
    /// Gives a guest the settings that its row calls for, unless it has them.
    ///
    /// Returns the engine's refusal, which the instance shows until its settings change. After any other failure the
    /// monitor tries again.
    @discardableResult
    func applySettings(to id: String, _ requestID: String) throws -> String? {
        try exclusively("settings \(id)") { fence -> String? in
            let (instance, settings) = try context.read { rows in
                let instance = try Instance.require(id, in: rows)
                return (instance, try instance.settings(in: rows))
            }
            guard instance.appliedSettings != settings.text else { return instance.settingsRefusal }
            if instance.appliedSettings != nil {
                try fence.update(id) { ($0.appliedSettings, $0.settingsRefusal) = (nil, nil) }
            }
            do {
                let result = try Guest(instance, context, requestID).send("configure", ["settings": settings])
                try fence.update(id) {
                    ($0.appliedSettings, $0.health.needsRestart) = (settings.text, result["restart_required"] == true)
                }
                return nil
            } catch {
                guard let fault = error as? Fault, fault.status == 400 else { throw error }
                let refusal = "Instance \(id) has refused the settings and keeps its earlier ones: \(fault.message)"
                try fence.update(id) { ($0.appliedSettings, $0.settingsRefusal) = (settings.text, refusal) }
                return refusal
            }
        }
    }
}
