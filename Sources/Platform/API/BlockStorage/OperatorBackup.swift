package import PlatformKit

/// A backup that the operator has made of a project's server, volume or database.
///
/// The project sees and restores it, but cannot change or delete it, so it does not count against the project's quota.
package enum OperatorBackup {
    /// The user that such a backup records, and as whom a schedule for all projects makes and prunes them.
    package static let user = "ringfort-operator"

    /// The user that a new backup in this project records.
    package static func user(for call: Call, in project: String) -> String {
        guard let caller = call.caller else { return "" }
        return caller.isAdmin && caller.project?.id != project ? user : caller.user.id
    }

    /// Throws unless the caller may change or delete a backup that records `owner` as its user.
    package static func requireAccess(_ call: Call, toBackupOf owner: String) throws {
        guard owner == user, call.caller?.isAdmin != true, call.caller?.user.id != user else { return }
        throw Fault(403, "This backup is the operator's. Only an administrator can change or delete it.")
    }
}
