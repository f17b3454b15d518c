package import Cryptography
import Faults
package import JSON
import Monitoring
import SQL

/// A request that one node of a cluster makes of another, or a command of a node.
///
/// Nodes of different releases exchange these, so a later release may only add optional members to the types.
package struct NodeCall<Request: Codable & Sendable, Response: Codable & Sendable>: Sendable {
    package let name: String
    /// How long the caller waits for one node.
    package let timeout: Duration

    package init(_ name: String, timeout: Duration = .seconds(5)) {
        self.name = name
        self.timeout = timeout
    }

    package func message(_ request: Request, known: Int? = nil) -> CallRequest {
        CallRequest(name: name, body: ValueEncoder.encode(request), known: known)
    }

    /// Throws what the handler has thrown.
    package func read(_ response: CallResponse) throws -> Response {
        if let outage = response.outage { throw SQLFailure(kind: .unreachable, message: outage) }
        if let status = response.status {
            throw Fault(UInt16(clamping: status), response.message ?? "", detail: response.detail)
        }
        return try ValueDecoder.decode(Response.self, from: response.body ?? .null, named: name, source: .stored)
    }
}

/// The request or the response of a call that needs none.
package struct Nothing: StoredValue {
    package init() {}
}

/// A `NodeCall` as it is sent.
package struct CallRequest: StoredValue {
    package let name: String
    let body: JSONValue?
    /// The generation of the response that the caller has already.
    let known: Int?
}

/// The response to a `CallRequest`.
package struct CallResponse: StoredValue {
    package var body: JSONValue?
    /// Of a response that may be asked for again. If it is the known one, the body is left out.
    package var generation: Int?
    /// Why this node cannot respond now. Another one may.
    package var outage: String?
    var status: Int?
    var message, detail: String?

    package init(outage: String) { self.outage = outage }

    init(body: JSONValue?, generation: Int? = nil) {
        self.body = body
        self.generation = generation
    }

    init(_ error: any Error) {
        if error.isInterruption {
            outage = Finding.reason(error)
        } else {
            let known = error as? Fault ?? Fault.fullDatabase(error)
            let fault = known ?? Fault(500, "An unexpected error occurred.", detail: "\(error)")
            status = Int(fault.status)
            (message, detail) = (fault.message, fault.detail)
        }
    }
}

/// Encrypts calls with the cluster's key, because the links between nodes may not be.
package struct CallEnvelope: Sendable {
    private let box: SealedBox

    package init(clusterKey: ClusterKey) { box = SealedBox(key: clusterKey.derive("node calls")) }

    package func seal<Message: StoredValue>(_ message: Message) throws -> [UInt8] {
        try box.seal(ValueEncoder.encode(message, omittingNil: true).encoded, context: Self.context(Message.self))
    }

    /// `nil` for what no node of the cluster has sent.
    package func open<Message: StoredValue>(_ sealed: [UInt8]) -> Message? {
        guard let bytes = try? box.open(sealed, context: Self.context(Message.self)) else { return nil }
        return try? JSONValue(parsing: bytes).read()
    }

    private static func context(_ type: Any.Type) -> [UInt8] {
        Array((type == CallRequest.self ? "request" : "response").utf8)
    }
}
