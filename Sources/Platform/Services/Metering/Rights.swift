import PlatformKit

/// Whose data a request or an alarm may see and change.
struct Rights: Sendable {
    var user = ""
    var project = ""
    var readsAll = false
    var writesAll = false

    /// The owner of what the service collects. No project has an empty id.
    static let collector = Rights(user: "metering", readsAll: true, writesAll: true)

    /// The scopes of a `Scan` of rows that are visible to the projects in these columns.
    func scopes(_ columns: String...) -> [Page.Filter] {
        readsAll ? [Page.Filter()] : columns.map { Page.Filter($0, is: project) }
    }
}

extension Call {
    var rights: Rights {
        Rights(
            user: caller?.user.id ?? "", project: caller?.project?.id ?? "-", readsAll: caller?.mayRead ?? false,
            writesAll: caller?.isAdmin ?? false)
    }
}

extension Rule {
    static func reader(_ action: String) -> Rule {
        Rule(action) { caller, _ in
            caller.mayRead || caller.project != nil && !caller.roles.isDisjoint(with: ["reader", "member", "manager"])
        }
    }
}
