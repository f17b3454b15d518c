import ClusterMap
import JSON
import Membership
import RemoteCalls
import Storage

extension Settler {
    private struct Partial: StoredValue {
        let version: Int
        let absent: [Int]
    }

    private struct Progress: StoredValue {
        let hasCaughtUp: Bool
    }

    private static let call = NodeCall<Partial, Progress>("rings.caught-up")

    /// A node's settler. It also responds to those of the other nodes.
    static func serving(_ map: MapService, calls: NodeCalls, handler: NodeHandler) -> Settler {
        calls.own.serve(call) { request in
            guard let known = map.map, known.version == request.version else { return Progress(hasCaughtUp: false) }
            let settling = PartialSettling(known, without: request.absent)
            return Progress(hasCaughtUp: handler.hasCaughtUp(with: settling, as: map.nodeID))
        }
        let ask: Confirm = { node, settling, then in
            let request = call.message(Partial(version: Int(clamping: settling.map.version), absent: settling.absent))
            let respond: @Sendable (CallResponse?) -> Void = { response in
                then(response.flatMap { try? call.read($0) }?.hasCaughtUp == true)
            }
            guard node != map.nodeID else { return calls.own.receive(request, respond: respond) }
            calls.send(request, to: node, timeout: call.timeout, then: respond)
        }
        return Settler(map, confirm: ask) { handler.status() }
    }
}
