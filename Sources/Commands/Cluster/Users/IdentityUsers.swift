import Access
import ClusterMap
import Diagnostics
import Faults
import Identities
import JSON
import Login

/// The users of the identity service and their key pairs, through a running node.
struct IdentityUsers {
    /// No node with the service responds.
    struct Outage: Error {
        let reason: String
    }

    let node: RunningStoreOptions

    /// Keeps a response well within one call between nodes.
    private static let pageSize = 200

    /// Throws `Outage`, or a `CommandError` with the service's refusal.
    func request(_ request: IdentityRequest) throws -> JSONValue {
        do {
            return try node.ask { cluster in
                let nodes = try cluster.map().nodes.filter { $0.cloudDatabase != nil }
                let calls = try CallClient(cluster.client, in: ClusterDirectory(node.data))
                return try calls.ask(any: nodes, IdentityRequest.call, request)
            }
        } catch let fault as Fault {
            throw CommandError(fault.message.printable)
        } catch let error as CommandError {
            throw Outage(reason: error.description)
        }
    }

    /// Reports an `Outage` as a `CommandError`.
    func run<Result>(_ body: (IdentityUsers) throws -> Result) throws -> Result {
        do { return try body(self) } catch let outage as Outage {
            throw CommandError("the identity service does not respond: \(outage.reason)")
        }
    }

    // MARK: Finding

    /// Without the copies of the store's users.
    func all() throws -> [JSONValue] {
        var users: [JSONValue] = []
        while true {
            var query = ["limit": "\(Self.pageSize)"]
            query["marker"] = users.last?["id"]?.string
            let page = try request(IdentityRequest("GET", ["users"], query: query))["users"]?.array ?? []
            users += page
            if page.count < Self.pageSize { return users.filter { $0["store_user"] == nil } }
        }
    }

    /// A user, project, domain or role by id or name. A name that several domains have means the default domain's.
    func find(_ kind: String, _ name: String) throws -> JSONValue {
        guard !name.isEmpty else { throw CommandError("the name of a \(kind) cannot be empty") }
        do { return try request(IdentityRequest("GET", ["\(kind)s", name]))[kind] ?? .null } catch is CommandError {}
        let found = try request(IdentityRequest("GET", ["\(kind)s"], query: ["name": name]))["\(kind)s"]?.array ?? []
        guard let first = found.first else { throw CommandError("there is no \(kind) \(name.printable)") }
        guard let chosen = found.count == 1 ? first : found.first(where: { $0["domain_id"]?.string == "default" })
        else {
            throw CommandError("\(name.printable) exists in several domains: give its id")
        }
        return chosen
    }

    func id(of kind: String, _ name: String) throws -> String { try Self.text("id", in: find(kind, name)) }

    static func text(_ field: String, in view: JSONValue?) throws -> String {
        guard let text = view?[field]?.string else { throw CommandError("the identity service has sent no \(field)") }
        return text
    }

    // MARK: Changing

    /// - Parameter roles: in `project`; `member` if there are none.
    func add(_ name: String, password: String, domain: String?, project: String?, roles: [String]) throws {
        let projectID = try project.map { try id(of: "project", $0) }
        let roleIDs = try (roles.isEmpty && project != nil ? ["member"] : roles).map { try id(of: "role", $0) }
        let user: JSONValue = [
            "name": .string(name), "password": .string(password), "default_project_id": JSONValue(projectID),
            "domain_id": .string(try domain.map { try id(of: "domain", $0) } ?? "default"),
        ]
        let userID = try Self.text("id", in: request(IdentityRequest("POST", ["users"], body: ["user": user]))["user"])
        guard let projectID else { return }
        do {
            for role in roleIDs {
                _ = try request(IdentityRequest("PUT", ["projects", projectID, "users", userID, "roles", role]))
            }
        } catch {
            _ = try? request(IdentityRequest("DELETE", ["users", userID]))
            throw error
        }
    }

    func update(_ userID: String, _ fields: JSONValue) throws {
        _ = try request(IdentityRequest("PATCH", ["users", userID], body: ["user": fields]))
    }

    // MARK: Key pairs

    static func path(ofKeys userID: String) -> [String] { ["users", userID, "credentials", "OS-EC2"] }

    /// The project of a new key pair: the named one, or else the user's default or only one.
    func project(_ wanted: String?, of user: JSONValue) throws -> String {
        let path = ["users", try Self.text("id", in: user), "projects"]
        let own = (try request(IdentityRequest("GET", path))["projects"]?.array ?? []).compactMap { $0["id"]?.string }
        let usual = own.count == 1 ? own.first : user["default_project_id"]?.string
        guard let chosen = try wanted.map({ try id(of: "project", $0) }) ?? usual, own.contains(chosen) else {
            throw CommandError("choose a --project in which the user has a role")
        }
        return chosen
    }
}
