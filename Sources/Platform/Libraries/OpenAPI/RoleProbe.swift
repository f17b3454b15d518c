import HTTPServer
import NIOCore
import PlatformKit

/// Finds out whom a rule admits. A rule is a function, so it is tried on one caller for each role.
struct RoleProbe {
    private static let project = Caller.Named(id: "own-project", name: "own-project")
    /// Each implies those before it.
    private static let projectRoles = ["reader", "member", "manager"]

    private let head: RequestHead

    init() throws {
        var parser = HTTPRequestParser()
        parser.feed(ByteBuffer(string: "GET / HTTP/1.1\r\nHost: localhost\r\n\r\n"))
        guard case .head(let head)? = parser.next() else { throw Fault(500, "Failed to build a request.") }
        self.head = head
    }

    /// The lowest role on a project that is enough, and then the other roles that are enough without it.
    func roles(admittedBy rule: Rule, parameters names: [String]) -> [String] {
        // The path names the caller's project, and otherwise nothing that exists.
        let values = names.map { ($0, $0 == "project" ? Self.project.id : "unknown") }
        func admits(_ roles: some Sequence<String>, on scope: Caller.Scope) -> Bool {
            let user = Caller.Named(id: "user", name: "user")
            let caller = Caller(user: user, domain: user, scope: scope, roles: Set(roles))
            let call = Call(head: head, parameters: Dictionary(values) { $1 }, caller: caller, base: "")
            return (try? rule.authorize(caller, call)) != nil
        }
        let scope = Caller.Scope.project(Self.project, domain: Self.project)
        if admits([], on: scope) { return ["any"] }
        let lowest = Self.projectRoles.indices.first { admits(Self.projectRoles[...$0], on: scope) }
        var roles = [lowest.map { Self.projectRoles[$0] } ?? "admin"]
        if admits(["service"], on: scope) { roles.append("service") }
        if admits(["reader"], on: .system) { roles.append("system-reader") }
        return roles
    }
}
