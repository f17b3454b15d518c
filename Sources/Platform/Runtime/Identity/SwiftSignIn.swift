import Access
import Daemon
package import Identity
import JSON
import Node
package import PlatformKit
import Synchronization

/// The identity service's side of a `SwiftSignInCall`.
package final class SwiftSignIn: Sendable {
    private typealias Response = SwiftSignInCall.Response

    private static let maxWaiting = 64

    private let identity: IdentityService
    private let api: LocalService
    /// Its own, because anybody can send passwords, and each takes long to check.
    private let threads = WorkerPool(named: "swift sign-in", threads: 2)
    private let waiting = Atomic(0)

    package init(_ identity: IdentityService, api: LocalService, calls: CallTable) throws {
        self.identity = identity
        self.api = api
        try threads.start()
        calls.serveLater(SwiftSignInCall.call) { [self] request, respond in
            guard waiting.add(1, ordering: .relaxed).newValue <= Self.maxWaiting else {
                waiting.subtract(1, ordering: .relaxed)
                return respond(.failure(Fault.ending))
            }
            threads.submit { [self] activity in
                defer { waiting.subtract(1, ordering: .relaxed) }
                guard activity == .active else { return respond(.failure(Fault.ending)) }
                respond(Result { try signIn(request) })
            }
        }
    }

    package func close() { threads.close() }

    /// A name that several domains have means the default domain's.
    private func signIn(_ request: ProjectSignIn) throws -> Response {
        func reference(_ name: String, _ ids: [String]) -> JSONValue {
            ids.count == 1 ? ["id": .string(ids[0])] : ["name": .string(name), "domain": ["id": "default"]]
        }
        let projects = try identity.projectIDs(named: request.project)
        guard !projects.isEmpty else { return Response(status: 404) }
        let user = reference(request.user, try identity.userIDs(named: request.user))
            .with([JSONMember("password", .string(request.password))])
        let proof: JSONValue = ["methods": ["password"], "password": ["user": user]]
        let scope: JSONValue = ["project": reference(request.project, projects)]
        let reply: Reply
        do {
            reply = try api.sendWithoutToken(
                "POST", ["v3", "auth", "tokens"], body: ["auth": ["identity": proof, "scope": scope]],
                from: request.address)
        } catch let fault as Fault where fault.status < 500 {
            return Response(status: 401)
        }
        func header(_ name: String) -> String? { reply.headers.first { $0.name == name }?.value }
        guard let token = header("X-Subject-Token"), let view = reply.body?["token"] else {
            return Response(status: Int(reply.status), seconds: header("Retry-After").flatMap { Int($0) })
        }
        let expiry = view["expires_at"]?.string.flatMap { Moment.seconds($0) }
        return Response(
            status: 201, token: token, project: view["project"]?["id"]?.string, seconds: expiry.map { Int($0) })
    }
}
