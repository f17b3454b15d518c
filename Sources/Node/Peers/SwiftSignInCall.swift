package import Access
import ClusterMap
import JSON
import Membership
package import RemoteCalls

/// Carries a `ProjectSignIn` from a proxy to a node with the identity service.
package enum SwiftSignInCall {
    /// `status` is that of the identity API, or 404 for an unknown project.
    package struct Response: StoredValue {
        var status: Int
        var token, project: String?
        /// The token's expiry, or the time to wait.
        var seconds: Int?

        package init(status: Int, token: String? = nil, project: String? = nil, seconds: Int? = nil) {
            self.status = status
            self.token = token
            self.project = project
            self.seconds = seconds
        }

        var outcome: ProjectSignIn.Outcome {
            if let token, let project { return .token(token, project: project, expiry: UInt64(clamping: seconds ?? 0)) }
            if status == 429 { return .wait(seconds: seconds ?? 1) }
            return status == 404 ? .unknown : status >= 500 ? .unavailable : .refused
        }
    }

    package static let call = NodeCall<ProjectSignIn, Response>("identity.swift-sign-in", timeout: .seconds(10))
    private static let maxNodes = 3

    static func service(map: MapService, calls: NodeCalls) -> ProjectSignIn.Service {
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
}
