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
        let message = StorageRequest.nodeCall(ByteBuffer(bytes: try envelope.seal(call.message(request))))
        let replies = nodes.map {
            client.begin(message, to: $0, timeout: TimeAmount(call.timeout))
        }
        return zip(nodes, replies).map { node, reply in
            Result {
                guard case .nodeCall(let sealed) = try reply.wait(),
                    let response: CallResponse = envelope.open(Array(sealed.readableBytesView))
                else {
                    return try call.read(
                        CallResponse(outage: "\(node.name) does not respond"))
                }
                return try call.read(response)
            }
        }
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

    /// The problems of the other nodes that are not among `known`.
    package func problems(of nodes: [MapNode], besides known: [Finding]) throws -> [Finding] {
        let known = known.filter(\.isProblem)
        var seen = Set(known.map(\.message))
        return try zip(nodes, ask(all: nodes, NodeHealth.call, Nothing())).flatMap { node, result in
            ((try? result.get().report.findings) ?? []).filter {
                $0.isProblem && !known.map(\.check).contains($0.check)
            }
            .filter { seen.insert($0.message).inserted }
            .map { Finding.problem($0.check, "On \(node.name): \($0.message)", fix: $0.fix) }
        }
    }
}
