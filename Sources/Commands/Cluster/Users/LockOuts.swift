import Access
import ClusterMap
import Diagnostics
import Identities
import JSON
import Login

/// The guards of the commands that take somebody's access away.
extension AllUsers {
    /// Asks `LockOutCheck`, and throws if no administrator would be left. `nil` if the identity service cannot say.
    @discardableResult
    func checkLockOut(_ question: JSONValue) throws -> JSONValue? {
        guard hasCloud, isRunning else { return nil }
        let response = try? node.store.ask { cluster -> JSONValue in
            let nodes = try cluster.map().nodes.filter { $0.cloudDatabase != nil }
            return try CallClient(cluster.client, in: directory).ask(any: nodes, LockOutCheck.call, question)
        }
        guard response?["is_last"]?.bool != true else {
            throw CommandError(
                "that would lock out the cloud's last administrator. Add another one first: "
                    + "ringfort user create NAME --project PROJECT --role admin")
        }
        return response
    }

    /// Returns the id of a user of the identity service, unless they are the last administrator.
    func dispensableID(of name: String, in identity: IdentityUsers) throws -> String {
        let id = try identity.id(of: "user", name)
        try checkLockOut(["user": .string(id)])
        return id
    }

    /// Runs `ringfort user COMMAND` for a store user, and names the identity service's users of the same name. They may
    /// be other people, so it leaves them alone.
    ///
    /// - Parameter locksOut: whether the change is refused for the last administrator.
    func change(storeUser name: String, command: String, locksOut: Bool, _ body: () throws -> AdminReport) throws
        -> AdminReport
    {
        let person = try locksOut ? StorePeople(file())[Array(name.utf8)] : nil
        let response = try checkLockOut(["name": .string(name), "user": JSONValue(person?.id)])
        let namesakes = response?["namesakes"]?.array ?? []
        let commands = namesakes.compactMap { $0["id"]?.string }.map { "ringfort user \(command) \($0)" }
        let advice =
            "The identity service has a user of its own called \(name.printable), whom this has not changed. "
            + "Name them by id: \(commands.joined(separator: "; "))"
        var report: AdminReport
        do { report = try body() } catch let error as CommandError where !namesakes.isEmpty {
            throw CommandError("\(error.description). \(advice)")
        }
        if !namesakes.isEmpty {
            report.note = advice
            report.document = report.document.adding(["namesakes": namesakes])
            report.hasProblems = namesakes.contains { $0["enabled"]?.bool == true }
        } else if response == nil, hasCloud {
            report.note = "The identity service could not be asked whether it has a user of its own by this name."
        }
        return report
    }
}

/// What the dashboard asks before it disables or removes something. It is refused if no administrator would be left.
struct CheckLockOut: AdminRequest {
    static let route = AdminRoute("GET", "/v1/lock-out-check", action: "store:check_lock_out")

    /// Ids. Several mean the role or membership that joins them.
    let user, group, project, role, domain: String?

    func run(on node: AdminNode) throws -> AdminReport {
        let response = try AllUsers(node).checkLockOut([
            "user": JSONValue(user), "group": JSONValue(group), "project": JSONValue(project), "role": JSONValue(role),
            "domain": JSONValue(domain),
        ])
        guard response != nil else { throw CommandError("the identity service does not respond") }
        return AdminReport(["allowed": true])
    }
}
