package import Access
import ClusterMap
import Daemon
package import Identity
import JSON
package import Membership
package import Node
package import PlatformKit
import Synchronization

/// Carries a `ProjectSignIn` from a proxy to a node with the identity service.
package final class SwiftSignIn: Sendable {
    /// `status` is that of the identity API, or 404 for an unknown project.
    private struct Response: StoredValue {
        var status: Int
        var token, project: String?
        /// The token's expiry, or the time to wait.
        var seconds: Int?

        var outcome: ProjectSignIn.Outcome {
            if let token, let project { return .token(token, project: project, expiry: UInt64(clamping: seconds ?? 0)) }
            if status == 429 { return .wait(seconds: seconds ?? 1) }
            return status == 404 ? .unknown : status >= 500 ? .unavailable : .refused
        }
    }

    private static let call = NodeCall<ProjectSignIn, Response>("identity.swift-sign-in", timeout: .seconds(10))
    private static let (maxWaiting, maxNodes) = (64, 3)

    private let identity: IdentityService
    private let api: LocalService
    /// Its own, because anybody can send passwords, and each takes long to check.
    private let threads = WorkerPool(named: "swift sign-in", threads: 2)
    private let waiting = Atomic(0)

    // MARK: The proxy's side

    package static func service(map: MapService, calls: NodeCalls) -> ProjectSignIn.Service {
        ProjectSignIn.Service { request, then in
            let nodes = (map.map?.nodes ?? []).filter { $0.cloudDatabase != nil }.map(\.id)
            guard !nodes.isEmpty else { return then(.unknown) }
            let ordered = nodes.filter { $0 == map.nodeID } + nodes.filter { $0 != map.nodeID }
            ask(Array(ordered.prefix(maxNodes)), request, calls, then: then)
        }
    }

    private static func ask(
        _ nodes: [String], _ request: ProjectSignIn, _ calls: NodeCalls,
        then: @escaping @Sendable (ProjectSignIn.Outcome) -> Void
    ) {
        guard let node = nodes.first else { return then(.unavailable) }
        calls.send(call.message(request), toAny: node, timeout: call.timeout) { response in
            guard let response = response.flatMap({ try? call.read($0) }) else {
                return ask(Array(nodes.dropFirst()), request, calls, then: then)
            }
            then(response.outcome)
        }
    }

    // MARK: The identity service's side

    package init(_ identity: IdentityService, api: LocalService, calls: CallTable) throws {
        self.identity = identity
        self.api = api
        try threads.start()
        calls.serveLater(Self.call) { [self] request, respond in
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
