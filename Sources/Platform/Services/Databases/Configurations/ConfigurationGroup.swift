import PlatformKit
import SQL
import ServiceAPI

/// Settings of an engine that several instances can share.
struct ConfigurationGroup: Owned {
    static let table = "configuration_group"
    static let kind = "Configuration group"

    let id: DatabaseConfigurationID
    let projectID: String
    var name: String
    var description: String?
    let versionID: DatastoreVersionID
    var settings: EngineSettings
    let createdAt: Int
    var updatedAt: Int

    /// Returns the id if an instance can use that group.
    static func usable(_ id: DatabaseConfigurationID, by instance: Instance, _ rows: SQLConnection) throws
        -> DatabaseConfigurationID
    {
        guard let group = try find(id, in: rows), group.projectID == instance.projectID else {
            throw Fault.notFound(kind, id)
        }
        guard group.versionID == instance.versionID else {
            throw Fault.invalid("The configuration group is for another datastore version than the instance.")
        }
        return group.id
    }

    func instances(in rows: SQLConnection) throws -> [Instance] {
        try Instance.all(where: "project_id = ? AND configuration_id = ?", [.text(projectID), id.sql], in: rows)
    }

    func view(in rows: SQLConnection) throws -> ConfigurationView {
        let version = try DatastoreVersion.require(versionID, in: rows)
        let count = try Instance.count(
            where: "project_id = ? AND configuration_id = ?", [.text(projectID), id.sql], in: rows)
        return ConfigurationView(
            id: id, name: name, description: description, values: settings, created: Moment(milliseconds: createdAt),
            updated: Moment(milliseconds: updatedAt), instanceCount: count, datastoreName: version.datastoreName,
            datastoreVersionID: version.id, datastoreVersionName: version.name, datastoreVersionNumber: version.number)
    }
}

/// A configuration group.
struct ConfigurationView: Document {
    static let envelope: Envelope = "configuration"

    var id = DatabaseConfigurationID.blank
    var name = ""
    var description: String?
    var values = EngineSettings()
    var created = Moment.blank
    var updated = Moment.blank
    var instanceCount = 0
    var datastoreName = ""
    var datastoreVersionID = DatastoreVersionID.blank
    var datastoreVersionName = ""
    var datastoreVersionNumber = ""
}

extension Fence {
    /// Gives a guest the settings that its row calls for, unless it has them.
    ///
    /// Returns the engine's refusal, which the instance shows until its settings change. After any other failure the
    /// monitor tries again.
    @discardableResult
    func applySettings(to id: DatabaseInstanceID, _ requestID: String) throws -> String? {
        try exclusively("settings \(id)") { fence -> String? in
            let (instance, settings) = try context.read { rows in
                let instance = try Instance.require(id, in: rows)
                return (instance, try instance.settings(in: rows))
            }
            guard instance.appliedSettings != settings.text else { return instance.settingsRefusal }
            if instance.appliedSettings != nil {
                try fence.update(id) {
                    $0.appliedSettings = nil
                    $0.settingsRefusal = nil
                }
            }
            do {
                let guest = try Guest(instance, context, requestID)
                let result = try guest.send(Agent.configure, Agent.Settings(settings: settings))
                try fence.update(id) {
                    $0.appliedSettings = settings.text
                    $0.health.needsRestart = result.restartRequired.value == true
                }
                return nil
            } catch {
                guard let fault = error as? Fault, fault.status == 400 else { throw error }
                let refusal = "Instance \(id) has refused the settings and keeps its earlier ones: \(fault.message)"
                try fence.update(id) {
                    $0.appliedSettings = settings.text
                    $0.settingsRefusal = refusal
                }
                return refusal
            }
        }
    }
}
