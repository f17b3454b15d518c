import PlatformKit

extension Rule {
    /// Anyone with a role that may look at the project.
    static func reader(_ action: String) -> Rule {
        Rule("os_compute_api:\(action)") { caller, _ in
            caller.project != nil && !caller.roles.isDisjoint(with: ["reader", "member", "manager"])
        }
    }

    /// Those who work in the project.
    static func writer(_ action: String) -> Rule { .member("os_compute_api:\(action)") }

    /// Administrators of the cloud.
    static func admin(_ action: String) -> Rule { Rule("os_compute_api:\(action)") }
}

extension Fault {
    static func notFound(_ kind: String, _ id: some RecordID) -> Fault {
        Fault(404, "\(kind) \(id.description.prefix(255)) could not be found.")
    }

    static func invalid(_ field: String, _ reason: String) -> Fault {
        .invalid("Invalid input for field/attribute \(field.prefix(100)). \(reason)")
    }
}
