import Faults
import JSON
package import Login

/// Has a cluster carry out administrators' requests.
package enum AdminClient {
    /// In this process, on the node with this data directory.
    case node(data: String)
    /// Through the cloud port.
    case cloud(CloudSession)

    package func send<Request: AdminRequest>(_ request: Request) throws -> Request.Response {
        switch self {
        case .node(let data): return try request.run(on: AdminNode(data: data))
        case .cloud(let session):
            let message = try AdminMessage(request)
            session.idleTimeout = Request.route.timeout
            let body = try session.administer(
                Request.route.method, message.path, query: message.query, body: message.body)
            do {
                return try ValueDecoder.decode(
                    Request.Response.self, from: body, named: "body", source: .lenientRequest)
            } catch let fault as Fault {
                throw CommandError("the cloud sent an unexpected response: \(fault.message.printable)")
            }
        }
    }
}
