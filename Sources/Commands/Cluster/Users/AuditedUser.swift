package import Access
import JSON

/// The user of the identity service whom a command names, for its audit record.
package struct AuditedUser {
    private let name: String

    /// `nil` for a user of the store, whose name says it all.
    init?(name: String) {
        guard AllUsers.StoreName(name) == nil else { return nil }
        self.name = name
    }

    /// `nil` for any argument but the name of such a user.
    package init?(argument: Any) {
        guard let name = argument as? UserCommand.Name else { return nil }
        self.init(name: name.text)
    }

    /// The user's id and name, with their default or only project. `nil` if they cannot be found now.
    package func find(inNodeAt data: String) -> AuditTarget? { find(on: AdminNode(data: data)) }

    func find(on node: AdminNode) -> AuditTarget? {
        guard let identity = try? AllUsers(node).identityService(for: name),
            let user = try? identity.find("user", name),
            let id = user["id"]?.string
        else { return nil }
        return AuditTarget(
            type: "user", id: id, name: user["name"]?.string, project: try? identity.project(nil, of: user))
    }
}
