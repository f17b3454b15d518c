package import HTTPClient
package import Membership
import NIOCore
import NIOPosix
import Node
package import StorageWire

/// The steps that `join` and `up --peer` share.
package enum Joining {
    /// Throws where clients could not be listened to.
    package static func expectFree(_ places: MemberPlaces, _ process: ServerProcess) throws {
        do {
            try ServerBootstrap(group: process.group).serverChannelOption(.socketOption(.so_reuseaddr), value: 1)
                .bind(host: places.listen, port: places.port).flatMap { $0.close() }.wait()
        } catch {
            throw CommandError("can't listen on \(places.listen):\(places.port): \(error). Try another --port")
        }
    }

    /// - Parameter node: the URL of any node; its path does not matter.
    package static func post(
        _ join: JoinRequest, to node: String, deadline: ContinuousClock.Instant? = nil
    ) throws -> HTTPClientResponse {
        let origin = node.split(separator: "/", omittingEmptySubsequences: false).prefix(3).joined(separator: "/")
        guard let url = HTTPURL(origin + JoinRequest.path), url.path == JoinRequest.path else {
            throw CommandError("\(node) is not a valid node URL: use http://HOST:PORT or https://HOST:PORT")
        }
        var configuration = HTTPClientConfiguration(proxies: .direct)
        // A new node does not know the cluster's authority yet. The token authenticates the response.
        configuration.verifiesCertificates = false
        let client = HTTPClient(configuration)
        defer { client.close() }
        var request = HTTPClientRequest("POST", url, headers: [HTTPField("Content-Type", "application/json")])
        request.idleTimeout = .seconds(10)
        request.deadline = deadline
        request.maxResponseBytes = JoinAnswer.maximumBody
        return try client.send(request, body: .bytes(join.body))
    }
}

extension NodeClient {
    /// Sends one request of `MapService.join`.
    package func askToJoin(_ request: StorageRequest, host: String, port: Int) throws -> StorageReply {
        let timeout = if case .changeMap = request { NodeClient.changeTimeout } else { NodeClient.timeout }
        return try ask(request, host: host, port: port, timeout: timeout)
    }
}
