import JSON
import Access
package import ClusterMap
package import LocalNode
package import Monitoring
import NIOCore
package import RemoteCalls
import StorageWire

/// What a node with a cloud port or guests says about itself.
package struct NodeHealth: StoredValue {
    package static let call = NodeCall<Nothing, NodeHealth>("node.health", timeout: .seconds(3))

    private let json: JSONValue
    /// Set while it runs the OpenStack services itself.
    package let cloudPort: Int?

    package init(_ report: HealthReport, cloudPort: Int?) {
        json = report.json
        self.cloudPort = cloudPort
    }

    package var report: HealthReport { get throws { try json.read() } }
}

/// Makes `NodeCall`s from the command line.
package struct CallClient {
    /// A node has received a call, and has let it time out or has rejected it.
    package struct NoResponse: Interruption, CustomStringConvertible {
        package let description: String
    }

    private let client: NodeClient
    private let envelope: CallEnvelope

    package init(_ client: NodeClient, in directory: ClusterDirectory) throws {
        self.init(client, identity: try directory.open())
    }

    package init(_ client: NodeClient, identity: ClusterIdentity) {
        self.client = client
        envelope = CallEnvelope(clusterKey: identity.accessKey)
    }

    /// Asks the nodes at once.
    package func ask<Request, Response>(all nodes: [MapNode], _ call: NodeCall<Request, Response>, _ request: Request)
        throws
        -> [Result<Response, any Error>]
    {
        let message = try seal(call.message(request))
        let replies = nodes.map { client.begin(message, to: $0, timeout: TimeAmount(call.timeout)) }
        return zip(nodes, replies).map { node, reply in Result { try call.read(open(reply, from: node.name)) } }
    }

    /// Asks the node on this machine, and returns a function that waits for its response.
    package func begin<Request, Response>(_ call: NodeCall<Request, Response>, _ request: Request, at node: NodeFile)
        throws -> () throws -> Response
    {
        let reply = client.begin(
            try seal(call.message(request)), host: node.host, port: node.storagePort, timeout: TimeAmount(call.timeout),
            isPatient: true)
        return { try call.read(open(reply, from: "the node")) }
    }

    private func seal(_ request: CallRequest) throws -> StorageRequest {
        .nodeCall(ByteBuffer(bytes: try envelope.seal(request)))
    }

    private func open(_ reply: EventLoopFuture<StorageReply>, from name: String) throws -> CallResponse {
        let reply = try reply.wait()
        if case .failed(let failure) = reply, ![.unreachable, .closing, .busy].contains(failure.reason) {
            throw NoResponse(description: "\(name) does not respond")
        }
        guard case .nodeCall(let sealed) = reply,
            let response: CallResponse = envelope.open(Array(sealed.readableBytesView))
        else { return CallResponse(outage: "\(name) does not respond") }
        return response
    }

    /// Asks the nodes in turn until one is able to respond.
    package func ask<Request, Response>(any nodes: [MapNode], _ call: NodeCall<Request, Response>, _ request: Request)
        throws
        -> Response
    {
        var reason = "the cluster has no control node"
        for node in nodes {
            do { return try ask(all: [node], call, request)[0].get() } catch  where error.isInterruption {
                reason = "\(error)"
            }
        }
        throw CommandError(reason)
    }
}
